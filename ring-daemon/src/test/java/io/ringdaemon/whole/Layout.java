package io.ringdaemon.whole;

import java.util.List;
import java.util.stream.IntStream;

/** The shape of a cluster. Its first {@code voters} hosts vote. */
public record Layout(String name, int hosts, int voters, int patience) {
  public static final Layout ONE_HOST = new Layout("One host", 1, 0, 1);
  public static final Layout ONE_VOTER = new Layout("One voter", 1, 1, 1);
  public static final Layout TWO_HOSTS = new Layout("Two hosts", 2, 0, 1);
  public static final Layout FIVE_HOSTS = new Layout("Five hosts without voters", 5, 0, 1);
  public static final Layout THREE_VOTERS = new Layout("Three voters", 3, 3, 1);
  public static final Layout PATIENT_VOTERS =
      new Layout("Three voters with `patience: 3`", 3, 3, 3);

  public static final List<Layout> USUAL =
      List.of(TWO_HOSTS, FIVE_HOSTS, THREE_VOTERS, PATIENT_VOTERS);

  static String ip(int number) {
    return "192.0.2." + number;
  }

  /** The defaults, with the features that the workload uses, and a webhook for problems. */
  String yaml(int number) {
    String election =
        voters == 0 ? "" : "voters: %s, patience: %d".formatted(ips(voters), patience);
    return """
    node_name: host-%d
    data_dir: /var/lib/ring-daemon
    memberlist: {bind_addr: %s, cluster_label: whole, allow_insecure: true, join_members: %s}
    pools: {workers_may_create: true}
    locks: {enabled: true}
    rings:
      default:
        leader_election: {%s}
    on_problem:
      - webhook: http://192.0.2.99/chat
    """
        .formatted(number, ip(number), hosts == 1 ? List.of() : ips(hosts), election);
  }

  private static List<String> ips(int count) {
    return IntStream.rangeClosed(1, count).mapToObj(Layout::ip).toList();
  }

  @Override
  public String toString() {
    return name;
  }
}
