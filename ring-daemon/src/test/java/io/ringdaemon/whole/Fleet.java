package io.ringdaemon.whole;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A cluster with work, in which a {@link HostLife} is played. Its rules: no two hosts lead for more
 * than 10 s, no turn or lease is granted twice, two clusters don't merge, and all is healthy once
 * the operator has forgotten the hosts that are gone.
 */
final class Fleet {
  private static final String RING = "/api/v1/rings/default";
  private static final String DAILY = "/api/v1/jobs/invoices";
  private static final Duration WATCH = Duration.ofMillis(250);
  private static final Duration MAX_TWO_LEADERS = ofSeconds(10);

  /** How the hosts find each other, as seen from the host whose life is played. */
  enum Seeds {
    /** It has no seeds, and the others have its address. */
    ONLY_SEED,
    /** It has no seeds, and the others have a name that follows it. */
    NAMED_SEED,
    /** All hosts have the addresses of all. */
    ONE_OF_THE_SEEDS,
    /** Its seed is the first host, which has none. */
    NO_SEED,
    /** Nobody has seeds: an operator has run {@code ring-daemon join}. */
    JOINED,
    /** All have a name that stands for all, like the pods behind a headless service. */
    POD
  }

  final WholeCluster cluster;
  final SimHost subject;

  /** The subject's disk, before the daily job has run. */
  final SimDisk backup;

  private final Seeds seeds;
  private final SimHost first;
  private final List<String> firstIps;
  private Workload work;
  private Duration twoLeaders = Duration.ZERO;
  private int dailyRuns;

  private Fleet(WholeCluster cluster, Seeds seeds) {
    this.cluster = cluster;
    this.seeds = seeds;
    this.first = cluster.hosts.getFirst();
    this.firstIps = cluster.hosts.stream().map(Fleet::ip).toList();
    this.subject = seeds == Seeds.NO_SEED ? cluster.hosts.getLast() : first;
    this.backup = new SimDisk(cluster.time::now, cluster.chance.split());
  }

  /** Fails at the first rule that is broken. */
  static void play(HostLife life, Seeds seeds, Layout layout, long seed) {
    try (WholeCluster cluster = new WholeCluster(seed, layout)) {
      Fleet fleet = new Fleet(cluster, seeds);
      fleet.begin();
      life.script.accept(fleet);
      cluster.runFor(ofSeconds(75)); // longer than rejoin_interval, and than a turn of cron
      fleet.tidyUp();
      fleet.work.awaitAll();
    }
  }

  private void begin() {
    cluster.hosts.forEach(host -> setSeeds(host, seedsOf(host)));
    updateNames();
    if (seeds == Seeds.JOINED) {
      cluster.time.after(ofSeconds(3), () -> cluster.others(first).forEach(this::join));
    }
    work = Workload.start(cluster);
    cluster.runFor(ofSeconds(6)); // until the peers are saved
    backup.copyFrom(subject.disk);
    watchLeaders();
    askForDailyJob();
    cluster.until("the daily job runs", () -> dailyRuns > 0);
    cluster.runFor(cluster.between(2_000, 7_000));
  }

  private void join(SimHost host) {
    String body = "{'addresses': ['%s']}".formatted(first.address());
    var _ = host.send("POST", "/api/v1/members/join", body, ofSeconds(5));
  }

  private List<String> seedsOf(SimHost host) {
    return switch (seeds) {
      case ONLY_SEED, NO_SEED -> host == first ? List.of() : List.of(firstIps.getFirst());
      case NAMED_SEED -> host == first ? List.of() : List.of("first.test");
      case ONE_OF_THE_SEEDS -> firstIps;
      case JOINED -> List.of();
      case POD -> List.of("dns+pods.test");
    };
  }

  private static void setSeeds(SimHost host, List<String> seeds) {
    host.file = host.file.replaceAll("join_members: \\[.*?]", "join_members: " + seeds);
  }

  private void updateNames() {
    cluster.network.name(
        "first.test", cluster.hosts.contains(first) ? List.of(ip(first)) : List.of());
    cluster.network.name("pods.test", cluster.hosts.stream().map(Fleet::ip).toList());
  }

  private void watchLeaders() {
    twoLeaders = twoLeaders.plus(cluster.leaders().size() > 1 ? WATCH : Duration.ZERO);
    assertThat(twoLeaders).as("the time with two leaders").isLessThanOrEqualTo(MAX_TWO_LEADERS);
    assertThat(dailyRuns).as("the runs of the daily job").isLessThanOrEqualTo(1);
    cluster.time.after(WATCH, this::watchLeaders);
  }

  /** Every second, on every host. */
  private void askForDailyJob() {
    for (SimHost host : cluster.hosts) {
      String query = "?every=24h&holder=" + Long.toHexString(cluster.chance.nextLong());
      var _ =
          host.send("POST", DAILY + "/begin" + query, "", ofSeconds(10))
              .thenAccept(answer -> {
                if (answer.status() == 200) {
                  dailyRuns++;
                  var _ =
                      host.send("POST", DAILY + "/end" + query + "&exit_code=0", "", ofSeconds(10));
                }
              });
    }
    cluster.time.after(ofSeconds(1), this::askForDailyJob);
  }

  /**
   * What the guides tell an operator: move the vote of a host that is gone, drop it as a seed, and
   * forget it.
   */
  private void tidyUp() {
    SimHost host = cluster.others(subject).getFirst();
    Set<String> ips = cluster.hosts.stream().map(Fleet::ip).collect(Collectors.toSet());
    if (cluster.layout.voters() > 0 && !ips.containsAll(firstIps)) {
      String old = firstIps.stream().filter(it -> !ips.contains(it)).findFirst().orElseThrow();
      String change =
          "{'remove': ['%s'], 'add': [%s]}"
              .formatted(old, cluster.hosts.contains(subject) ? "'" + ip(subject) + "'" : "");
      cluster.until(
          "the vote has moved",
          () -> host.change("POST", RING + "/voters", change).body().contains("\"done\""));
    }
    if (!cluster.hosts.contains(subject) && seeds == Seeds.NAMED_SEED) {
      cluster.hosts.forEach(it -> setSeeds(it, List.of()));
      restartOthers();
    }
    if (!cluster.hosts.contains(subject) || subject.file.contains("renamed")) {
      host.ask("DELETE", RING + "/instances/" + subject.name, "");
    }
  }

  /** It isn't started yet. It has the seeds of the other hosts, or else the first host. */
  SimHost addHost() {
    SimHost host = cluster.addHost();
    setSeeds(host, seeds == Seeds.JOINED ? List.of(ip(first)) : seedsOf(host));
    updateNames();
    return host;
  }

  /** With the programs. */
  void start(SimHost host) {
    host.start();
    work.startPrograms(host);
  }

  /** As a shutdown does. */
  void stop(SimHost host) {
    host.stopPrograms();
    host.stop();
  }

  void returnEmpty() {
    subject.disk.wipe();
    cluster.runFor(cluster.between(0, 20_000));
    start(subject);
  }

  void restartOthers() {
    for (SimHost host : cluster.others(subject)) {
      host.stopForRestart();
      host.start();
      cluster.runFor(ofSeconds(15));
    }
  }

  /** From its next start on. */
  void move(SimHost host, String ip) {
    host.file = host.file.replace("bind_addr: " + ip(host) + ",", "bind_addr: " + ip + ",");
    updateNames();
  }

  /**
   * The subject crashes for good. After this time, a new host of another cluster with the same
   * label starts with its name and address.
   */
  void replaceByStranger(Duration after) {
    SimHost staging = addStranger("stage-0", "192.0.2.80", List.of());
    staging.start();
    cluster.runFor(ofSeconds(10));
    subject.powerOff();
    cluster.hosts.remove(subject);
    updateNames();
    cluster.runFor(after);
    SimHost stranger = addStranger(subject.name, ip(subject), List.of(ip(staging)));
    stranger.start();
    cluster.runFor(ofSeconds(70));
    assertThat(staging.get(RING).path("instances").findValuesAsString("id"))
        .as("the instances of the other cluster")
        .containsExactlyInAnyOrder("stage-0", subject.name);
    assertThat(stranger.get("/api/v1/jobs").toString()).doesNotContain("invoices");
    assertThat(stranger.problems()).as("the problems of the other cluster").isEmpty();
  }

  private SimHost addStranger(String name, String ip, List<String> itsSeeds) {
    SimHost host = cluster.addHost();
    cluster.hosts.remove(host);
    host.file = placed(host.file, name, ip);
    setSeeds(host, itsSeeds);
    leaveOutVoters(host);
    return host;
  }

  static void leaveOutVoters(SimHost host) {
    host.file = host.file.replaceAll("leader_election: .*", "leader_election: {}");
  }

  /** The same file with another name and address. */
  static String placed(String file, String name, String ip) {
    return file.replaceAll("node_name: .*", "node_name: " + name)
        .replaceAll("bind_addr: [\\d.]+", "bind_addr: " + ip);
  }

  /** As its file has it. */
  static String ip(SimHost host) {
    return host.file.replaceAll("(?s).*bind_addr: ([\\d.]+).*", "$1");
  }

  /** The file that the package installs, with what its unit and the host add. */
  static String packagedFile(SimHost host) {
    try {
      return Files.readString(
              Path.of(
                  System.getProperty("project.root"), "ring-daemon/src/package/ring-daemon.yaml"))
          + "node_name: %s\ndata_dir: /var/lib/ring-daemon\n".formatted(host.name);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
