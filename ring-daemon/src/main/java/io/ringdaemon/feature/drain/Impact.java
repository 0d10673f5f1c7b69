package io.ringdaemon.feature.drain;

import io.ringdaemon.web.Work;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What would become of the users' work without some hosts, one sentence each.
 *
 * @param unknown what this daemon can't tell. It is no reason to keep a host running
 */
record Impact(List<String> moves, List<String> stops, List<String> unknown) {
  private static final int MAX_LINES = 50;

  /**
   * What only a host itself knows.
   *
   * @param obstacle why it can't lead; empty if nothing is known against it
   * @param offers see {@link Feature#offers}
   */
  record Report(String obstacle, Set<Long> offers) {}

  /**
   * A ring of daemons that elects a leader.
   *
   * @param candidates the hosts whose instances are healthy and may lead
   * @param voters for each voter its host, or an empty name if it can't vote now
   */
  record Lead(
      String ring,
      Optional<String> leader,
      Set<String> candidates,
      int minVisible,
      List<String> voters) {}

  /**
   * The state of the cluster.
   *
   * @param available the hosts that run, and are neither drained nor in maintenance
   * @param reports of those that have answered
   */
  record Cluster(
      List<Work> work, List<Lead> leads, Set<String> available, Map<String, Report> reports) {}

  static Impact of(Cluster cluster, Set<String> gone) {
    Set<String> staying = new TreeSet<>(cluster.available);
    staying.removeAll(gone);
    var found = new Impact(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    cluster.leads.forEach(it -> found.addLead(it, gone, staying, cluster.reports));
    cluster.work.stream()
        .filter(it -> !Collections.disjoint(it.held().keySet(), gone))
        .forEach(it -> found.addWork(it, gone, staying, cluster.reports));
    return new Impact(
        shortened(found.moves, MAX_LINES),
        shortened(found.stops, MAX_LINES),
        shortened(found.unknown, MAX_LINES));
  }

  /** The first lines, and how many were left out. */
  static List<String> shortened(List<String> lines, int max) {
    Stream<String> rest =
        Stream.of("And %,d more.".formatted(lines.size() - max)).filter(any -> lines.size() > max);
    return Stream.concat(lines.stream().limit(max), rest).toList();
  }

  private void addLead(
      Lead lead, Set<String> gone, Set<String> staying, Map<String, Report> reports) {
    List<String> candidates = staying.stream().filter(lead.candidates::contains).toList();
    List<String> unfit =
        reports.entrySet().stream()
            .filter(it -> candidates.contains(it.getKey()) && !it.getValue().obstacle.isEmpty())
            .map(it -> " %s can't lead, because %s.".formatted(it.getKey(), it.getValue().obstacle))
            .sorted()
            .toList();
    if (unfit.size() == candidates.size()) {
      stops.add(
          "No other host can lead the ring %s.%s".formatted(lead.ring, String.join("", unfit)));
    } else if (candidates.size() < lead.minVisible) {
      stops.add(
          "The ring %s would have no leader, because min_visible is %d."
              .formatted(lead.ring, lead.minVisible));
    } else if (lead.leader.filter(gone::contains).isPresent()) {
      moves.add("The lead of the ring %s.".formatted(lead.ring));
    }
    long votes = lead.voters.stream().filter(staying::contains).count();
    if (!lead.voters.isEmpty() && 2 * votes <= lead.voters.size()) {
      stops.add(
          "The ring %s needs %d voters, and would have %d."
              .formatted(lead.ring, lead.voters.size() / 2 + 1, votes));
    }
  }

  private void addWork(
      Work work, Set<String> gone, Set<String> staying, Map<String, Report> reports) {
    String name = work.kind().word() + " " + Wording.shown(work.name());
    boolean isJob = work.kind() == Work.Kind.SERVICE || work.kind() == Work.Kind.CRON_JOB;
    long id = Work.idOf(work.name());
    Predicate<String> offers =
        host -> isJob && reports.containsKey(host) && reports.get(host).offers.contains(id);
    long room =
        staying.stream()
            .mapToLong(it -> offers.test(it) ? 1 : work.room().getOrDefault(it, 0L))
            .sum();
    long held = gone.stream().mapToLong(it -> work.held().getOrDefault(it, 0L)).sum();
    if (room >= work.size()) {
      moves.add(
          work.kind() == Work.Kind.POOL
              ? "%s of the %s.".formatted(Wording.count(held, "item", "items"), name)
              : (work.kind() == Work.Kind.RING ? "The keys of the %s." : "The %s.")
                  .formatted(name));
    } else if (work.kind() == Work.Kind.CRON_JOB && gone.containsAll(work.room().keySet())) {
      unknown.add("No other host has asked for the %s yet.".formatted(name));
    } else if (isJob && !reports.keySet().containsAll(staying)) {
      unknown.add("Not all hosts have said whether they can run the %s.".formatted(name));
    } else {
      stops.add(
          switch (work.kind()) {
            case SERVICE, CRON_JOB -> "No other host can run the %s.".formatted(name);
            case POOL ->
                "No other worker has room for %s of the %s."
                    .formatted(Wording.count(work.size() - room, "item", "items"), name);
            case ELECTION -> "The %s has no candidate on another host.".formatted(name);
            case RING -> "The %s has no healthy instance on another host.".formatted(name);
            case LOCK ->
                "The %s is held from this host, and a drain doesn't move locks.".formatted(name);
          });
    }
  }
}
