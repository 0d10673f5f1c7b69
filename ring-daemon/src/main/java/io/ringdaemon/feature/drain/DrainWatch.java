package io.ringdaemon.feature.drain;

import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.ApplicationRings;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.election.Majority;
import io.ringdaemon.feature.drain.DrainState.Drained;
import io.ringdaemon.feature.drain.MovedWork.MaxRest;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.registration.Registrar;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.Work;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Says how far a drain has come. A host in maintenance stops waiting, even for a cron job, as soon
 * as its work is stranded or another warning has lasted, so that the command undoes the drain.
 *
 * <p>Commands wait only briefly for an answer. So what other daemons and the stores know is asked
 * for in the background, and counts at the next look.
 *
 * <p><b>Threading:</b> confined to the loop.
 */
final class DrainWatch {
  /** No work moves without a leader, so a drain gives up after this time without one. */
  private static final Duration MAX_WITHOUT_LEADER = Duration.ofSeconds(60);

  private static final CompletableFuture<BiPredicate<Work, String>> NONE_SERVES =
      CompletableFuture.completedFuture((service, host) -> false);

  /**
   * One sentence each.
   *
   * @param remaining what is worth waiting for
   * @param warnings why it isn't safe to turn the host off
   * @param unconfirmed see {@link Handovers}
   */
  record Progress(List<String> remaining, List<String> warnings, List<String> unconfirmed) {
    static Progress givenUp(List<String> why) {
      return new Progress(List.of(), why, List.of());
    }

    boolean isFinished() {
      return remaining.isEmpty() && warnings.isEmpty() && unconfirmed.isEmpty();
    }
  }

  private final NodeContext node;
  private final Collection<RingRuntime> rings;
  private final ApplicationRings applications;
  private final WorkList work;
  private final StoreMajorities stores;
  private final Optional<HostReports> reports;

  /** In a maintenance: since when there has been a warning, or no other leader. */
  private OptionalLong unsafeSince = OptionalLong.empty();

  /** The hosts' answers on whether services have passed their checks. One look uses them up. */
  private CompletableFuture<BiPredicate<Work, String>> serves = NONE_SERVES;

  /** What would stop in the stores; empty until they have answered after the work had moved. */
  private Optional<List<String>> storeStops = Optional.empty();

  DrainWatch(
      NodeContext node,
      Collection<RingRuntime> rings,
      ApplicationRings applications,
      WorkList work,
      StoreMajorities stores,
      Optional<HostReports> reports) {
    this.node = node;
    this.rings = rings;
    this.applications = applications;
    this.work = work;
    this.stores = stores;
    this.reports = reports;
  }

  /** Must be called before the host gives anything away. */
  void onDrain(Drained drained) {
    drained.moved().follow(work.current(), drained.askedAt());
    unsafeSince = OptionalLong.empty();
    serves = NONE_SERVES;
    storeStops = Optional.empty();
  }

  /** What a host does that isn't drained. */
  Progress ofWork() {
    return ofWork(work.current());
  }

  private Progress ofWork(List<Work> all) {
    List<String> remaining = new ArrayList<>();
    rings.forEach(ring -> remaining.addAll(ring.work()));
    all.stream()
        .map(it -> it.share().activity())
        .filter(it -> !it.isEmpty())
        .forEach(remaining::add);
    return new Progress(remaining, new ArrayList<>(), new ArrayList<>());
  }

  /** A maintenance ends with another look at the stores, because it may have waited long. */
  Progress of(Drained drained, boolean isMaintenance, Supplier<Snapshot> state) {
    Progress progress = look(drained, isMaintenance, state);
    if (!isMaintenance || !progress.isFinished()) {
      storeStops = Optional.empty();
      return progress;
    }
    var _ = stores.check().thenAccept(it -> storeStops = Optional.of(it.stops()));
    return storeStops
        .map(Progress::givenUp)
        .orElse(
            new Progress(
                List.of("etcd hasn't said yet whether it needs this host."), List.of(), List.of()));
  }

  private Progress look(Drained drained, boolean isMaintenance, Supplier<Snapshot> state) {
    long now = node.world().nanoTime();
    Duration waited = Duration.ofNanos(now - drained.askedAt());
    // What remains would be judged by an old copy, and waiting for it would never end.
    List<String> obstacles =
        rings.stream()
            .flatMap(ring ->
                ring.obstacleToDrain().or(() -> withoutLeader(ring.status(), waited)).stream())
            .toList();
    if (!obstacles.isEmpty()) {
      return Progress.givenUp(obstacles);
    }
    List<Work> all = work.current();
    Progress progress = ofWork(all);
    MaxRest maxRest = isMaintenance ? MaxRest.OF_SAFE_DRAIN : MaxRest.OF_PLAIN_DRAIN;
    MovedWork.Outcome moved = lookAt(drained.moved(), all, maxRest);
    progress.remaining.addAll(moved.remaining());
    progress.warnings.addAll(moved.stranded());
    List<String> leaderless = new ArrayList<>();
    rings.forEach(ring -> addRing(ring, progress, leaderless));
    progress.remaining.addAll(leaderless);
    addHandovers(progress, waited);
    if (!isMaintenance) {
      return progress;
    }
    progress.warnings.addAll(Outlook.unownedPartitions(state.get()));
    List<String> unsafe = Stream.concat(progress.warnings.stream(), leaderless.stream()).toList();
    unsafeSince =
        unsafe.isEmpty() ? OptionalLong.empty() : OptionalLong.of(unsafeSince.orElse(now));
    boolean hasLasted = now - unsafeSince.orElse(now) >= maxRest.usual().toNanos();
    return hasLasted || !moved.stranded().isEmpty() ? Progress.givenUp(unsafe) : progress;
  }

  /** Without gossip nobody can say whether a service has passed its check, so its time counts. */
  private MovedWork.Outcome lookAt(MovedWork moved, List<Work> all, MaxRest maxRest) {
    BiPredicate<Work, String> known =
        reports.isEmpty() ? (service, host) -> true : serves.getNow(NONE_SERVES.join());
    MovedWork.Outcome outcome =
        moved.update(all, node.self().name(), known, maxRest, node.world().nanoTime());
    if (serves.isDone()) {
      reports.ifPresent(it -> serves = it.whoServes(moved.hostsToAsk()).toCompletableFuture());
    }
    return outcome;
  }

  private void addHandovers(Progress progress, Duration waited) {
    Handovers handovers =
        Handovers.of(
            applications.views(),
            applications.registrar().map(Registrar::unfinishedHandovers).orElse(List.of()),
            applications.loading(),
            waited);
    progress.remaining.addAll(handovers.remaining());
    progress.warnings.addAll(handovers.warnings());
    progress.unconfirmed.addAll(handovers.unconfirmed());
  }

  private static boolean lacksOtherLeader(RingStatus ring) {
    return ring.needsLeader() && (ring.leader().isEmpty() || ring.selfLeads());
  }

  private static Optional<String> withoutLeader(RingStatus ring, Duration waited) {
    return ring.leadership()
        .filter(it -> lacksOtherLeader(ring) && waited.compareTo(MAX_WITHOUT_LEADER) >= 0)
        .filter(it -> it.since().plus(MAX_WITHOUT_LEADER).isBefore(ring.now()))
        .map(it ->
            "No other host has led the ring %s for %d s, so no work can move."
                .formatted(ring.name(), MAX_WITHOUT_LEADER.toSeconds()));
  }

  private static void addRing(RingRuntime runtime, Progress progress, List<String> leaderless) {
    RingMember member = runtime.member();
    Ring ring = member.ring();
    if (member.lifecycler().isPresent()
        && ring.instances().stream()
            .noneMatch(
                one -> one.serves(Operation.LIVE) && !one.id().equals(member.config().selfId()))) {
      progress.warnings.add("No other instance of the ring " + ring.name() + " can take over.");
    } else if (member.election().isPresent() && lacksOtherLeader(runtime.status())) {
      leaderless.add("No other host leads the ring " + ring.name() + " yet.");
    }
    if (member.majority().isPresent()) {
      Majority votes = member.majority().get();
      Majority.Departure departure = votes.departure(leaving(ring));
      if (departure.undecided()) {
        progress.remaining.add(
            "The other voters of the ring " + ring.name() + " aren't ready yet.");
      }
      for (String warning : departure.warnings()) {
        progress.warnings.add(
            "The ring %s needs %d voters, and %s.".formatted(ring.name(), votes.needed(), warning));
      }
    }
  }

  /** The nodes that are restarting or drained. */
  private static Set<String> leaving(Ring ring) {
    return ring.instances().stream()
        .map(one -> one.desc().origin())
        .filter(it -> it.restart().isPresent() || it.drained())
        .map(it -> it.node().name())
        .collect(Collectors.toSet());
  }
}
