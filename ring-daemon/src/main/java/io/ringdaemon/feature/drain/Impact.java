package io.ringdaemon.feature.drain;

import io.ringdaemon.ring.Preview;
import io.ringdaemon.web.Work;
import io.ringdaemon.web.health.PreviewWording;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What would become of the users' work without some hosts, one sentence each.
 *
 * @param locks those that are held there. They don't move, but may be of no importance
 * @param unknown what this daemon can't tell. It is no reason to keep a host running
 */
record Impact(List<String> moves, List<String> stops, List<String> locks, List<String> unknown) {
  static final Impact NONE = new Impact(List.of(), List.of(), List.of(), List.of());

  private static final int MAX_LINES = 50;

  /**
   * What only a host itself knows.
   *
   * @param obstacle why it can't lead; empty if nothing is known against it
   * @param offers by {@link Work#id}
   * @param ofStores what would become of its stores without it
   */
  record Report(String obstacle, Map<Long, Work.Offer> offers, Impact ofStores) {
    Work.Offer offerFor(Work work) {
      return isJob(work) ? offers.getOrDefault(work.id(), Work.Offer.NONE) : Work.Offer.NONE;
    }
  }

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
    return of(cluster, gone, Map.of());
  }

  /** {@code previews}: by ring, the keys that would move. Of other rings it names no share. */
  static Impact of(Cluster cluster, Set<String> gone, Map<String, Preview> previews) {
    Set<String> staying = new TreeSet<>(cluster.available);
    staying.removeAll(gone);
    var found =
        new Impact(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    cluster.leads.forEach(it -> found.addLead(it, gone, staying, cluster.reports));
    cluster.work.stream()
        .filter(it -> !Collections.disjoint(it.places().held().keySet(), gone))
        .forEach(it -> found.addWork(it, gone, staying, cluster.reports, previews));
    return new Impact(
        shortened(found.moves, MAX_LINES),
        shortened(found.stops, MAX_LINES),
        shortened(found.locks, MAX_LINES),
        shortened(found.unknown, MAX_LINES));
  }

  static Impact ofStop(String sentence) {
    return new Impact(List.of(), List.of(sentence), List.of(), List.of());
  }

  static Impact ofUnknown(String sentence) {
    return new Impact(List.of(), List.of(), List.of(), List.of(sentence));
  }

  Impact and(Impact other) {
    return new Impact(
        both(moves, other.moves),
        both(stops, other.stops),
        both(locks, other.locks),
        both(unknown, other.unknown));
  }

  List<String> stopsAndLocks() {
    return both(stops, locks);
  }

  private static List<String> both(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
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

  private static boolean isJob(Work work) {
    return work.kind() == Work.Kind.SERVICE || work.kind() == Work.Kind.CRON_JOB;
  }

  private void addWork(
      Work work,
      Set<String> gone,
      Set<String> staying,
      Map<String, Report> reports,
      Map<String, Preview> previews) {
    Work.Places places = work.places();
    String name = work.kind().word() + " " + Wording.shown(work.name());
    Function<String, Work.Offer> offer =
        host -> reports.containsKey(host) ? reports.get(host).offerFor(work) : Work.Offer.NONE;
    List<String> failing = staying.stream().filter(places.failing()::contains).toList();
    List<String> refused =
        staying.stream().filter(it -> offer.apply(it) == Work.Offer.REFUSED).toList();
    long room =
        staying.stream()
            .filter(it -> !failing.contains(it) && !refused.contains(it))
            .mapToLong(
                it -> offer.apply(it) == Work.Offer.NONE ? places.room().getOrDefault(it, 0L) : 1)
            .sum();
    String cause =
        naming(" It keeps failing on ", failing)
            + naming(" It was refused or couldn't start on ", refused);
    if (work.kind() == Work.Kind.LOCK) {
      locks.add("The %s is held from this host, and a drain doesn't move locks.".formatted(name));
    } else if (room >= places.size()) {
      long held = gone.stream().mapToLong(it -> places.held().getOrDefault(it, 0L)).sum();
      moves.add(
          switch (work.kind()) {
            case POOL -> "%s of the %s.".formatted(Wording.count(held, "item", "items"), name);
            case RING -> keys(name, previews.get(work.name()));
            default -> "The %s.".formatted(name);
          });
    } else if (isJob(work) && !reports.keySet().containsAll(staying)) {
      unknown.add("Not all hosts have said whether they can run the %s.".formatted(name));
    } else if (work.kind() == Work.Kind.CRON_JOB
        && cause.isEmpty()
        && gone.containsAll(places.room().keySet())) {
      unknown.add(
          "The next turn of the %s will show whether another host runs it: none has asked since its daemon started."
              .formatted(name));
    } else {
      stops.add(withoutPlace(work.kind(), name, places.size() - room) + cause);
    }
  }

  /** A host that is drained already has no share left. */
  private static String keys(String ring, @Nullable Preview preview) {
    return preview == null || preview.moved() == 0
        ? "The keys of the %s.".formatted(ring)
        : "%s of the keys of the %s, to %s."
            .formatted(Wording.fine(preview.moved()), ring, PreviewWording.heirs(preview));
  }

  private static String naming(String beginning, List<String> hosts) {
    return hosts.isEmpty() ? "" : beginning + Wording.names(hosts) + ".";
  }

  private static String withoutPlace(Work.Kind kind, String name, long missing) {
    return switch (kind) {
      case POOL ->
          "No other worker has room for %s of the %s."
              .formatted(Wording.count(missing, "item", "items"), name);
      case ELECTION -> "The %s has no candidate on another host.".formatted(name);
      case RING -> "The %s has no healthy instance on another host.".formatted(name);
      case PARTITION -> "The %s has no healthy owner on another host.".formatted(name);
      default -> "No other host can run the %s.".formatted(name);
    };
  }
}
