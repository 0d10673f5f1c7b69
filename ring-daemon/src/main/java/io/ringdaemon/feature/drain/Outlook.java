package io.ringdaemon.feature.drain;

import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.HostPlans;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.Work;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Collects the state of the cluster for {@link Impact}, and shows the hosts' maintenance.
 *
 * <p><b>Threading:</b> any thread.
 */
final class Outlook implements HostPlans {
  /** In a larger cluster, a page has no answer for each host, and only a leader asks the others. */
  private static final int MAX_HOSTS = Mesh.MAX_SMALL_CLUSTER;

  private static final int MAX_SENTENCES = 3;
  private static final long CACHE_NANOS = Duration.ofSeconds(1).toNanos();

  private record Collected(long at, List<Work> work) {}

  private final World world;
  private final Map<String, RingRuntime> rings;
  private final List<Feature> features;
  private final Supplier<Absences> absences;
  private final Supplier<Map<String, Impact.Report>> reports;
  private volatile Optional<Collected> collected = Optional.empty();

  Outlook(
      World world,
      Map<String, RingRuntime> rings,
      List<Feature> features,
      Supplier<Absences> absences,
      Supplier<Map<String, Impact.Report>> reports) {
    this.world = world;
    this.rings = rings;
    this.features = features;
    this.absences = absences;
    this.reports = reports;
  }

  private List<Work> collectWork() {
    List<Work> work = features.stream().flatMap(it -> it.placedWork().stream()).toList();
    collected = Optional.of(new Collected(world.nanoTime(), work));
    return work;
  }

  private List<Work> recentWork() {
    return collected
        .filter(it -> world.nanoTime() - it.at < CACHE_NANOS)
        .map(Collected::work)
        .orElseGet(this::collectWork);
  }

  /** What would stop without this host. */
  Impact ofSelf(Snapshot now) {
    return Impact.of(cluster(now, collectWork()), Set.of(now.node().name()));
  }

  private Impact.Cluster cluster(Snapshot now, List<Work> placed) {
    List<Work> work = new ArrayList<>(placed);
    List<Impact.Lead> leads = new ArrayList<>();
    for (RingStatus ring : now.rings()) {
      Predicate<Instance> serves = it -> it.serves(Operation.LIVE);
      if (!ring.onlyElects()) {
        work.add(
            Work.of(
                Work.Kind.RING,
                ring.name(),
                hosts(ring, serves.or(it -> it.health().drained())),
                hosts(ring, serves)));
      }
      if (ring.needsLeader() && rings.containsKey(ring.name())) {
        leads.add(lead(ring));
      }
    }
    return new Impact.Cluster(work, leads, available(now), reports.get());
  }

  private static Stream<String> hosts(RingStatus ring, Predicate<Instance> which) {
    return ring.ring().instances().stream().filter(which).map(Outlook::hostOf);
  }

  /** An instance of another program names no host. */
  private static String hostOf(Instance instance) {
    return instance.host().isEmpty() ? instance.id() : instance.host();
  }

  private Impact.Lead lead(RingStatus ring) {
    RingMember.Config config = Objects.requireNonNull(rings.get(ring.name())).member().config();
    return new Impact.Lead(
        ring.name(),
        ring.leaderId().flatMap(ring.ring()::instance).map(Outlook::hostOf),
        hosts(
                ring,
                it ->
                    it.serves(Operation.LIVE)
                        && it.health().well()
                        && it.desc().versions().containsKey(InstanceDesc.LEADER_POLICY))
            .collect(Collectors.toSet()),
        config.election().map(RingMember.ElectionRules::minVisible).orElse(0),
        ring.voters().stream().map(it -> it.problem().isEmpty() ? it.node() : "").toList());
  }

  private Set<String> available(Snapshot now) {
    Set<String> hosts = new HashSet<>();
    now.members().stream().filter(MemberStatus::up).forEach(it -> hosts.add(it.name()));
    now.rings().forEach(ring -> hosts(ring, it -> it.serves(Operation.LIVE)).forEach(hosts::add));
    now.rings()
        .forEach(
            ring ->
                hosts(ring, it -> it.health().drained() || it.health().restarting())
                    .forEach(hosts::remove));
    hosts.removeAll(maintenance().keySet());
    return hosts;
  }

  @Override
  public Map<String, Instant> maintenance() {
    return absences.get().in(Absences.State.GRANTED);
  }

  @Override
  public boolean isLastHost() {
    return !absences.get().in(Absences.State.LEFT_ONE).isEmpty();
  }

  /** Rings, leaders and locks have problems of their own, or need no host. */
  @Override
  public List<String> fateOfWork(Snapshot now, Set<String> down) {
    List<Work> work = recentWork().stream().filter(it -> it.kind() != Work.Kind.LOCK).toList();
    if (work.isEmpty()) {
      return List.of();
    }
    if (now.rings().stream().anyMatch(it -> it.needsLeader() && it.leader().isEmpty())) {
      return List.of("Jobs, pools and elections stop while there is no leader.");
    }
    boolean asks =
        now.members().size() <= MAX_HOSTS || now.rings().stream().anyMatch(RingStatus::selfLeads);
    Impact impact =
        Impact.of(
            new Impact.Cluster(work, List.of(), available(now), asks ? reports.get() : Map.of()),
            down);
    List<String> fate =
        Impact.shortened(
            Stream.concat(impact.stops().stream(), impact.unknown().stream()).toList(),
            MAX_SENTENCES);
    return fate.isEmpty() ? List.of("Jobs, pools and elections go on, on other hosts.") : fate;
  }

  @Override
  public Map<String, List<String>> wouldStop(Snapshot now) {
    if (now.members().size() > MAX_HOSTS) {
      return Map.of();
    }
    Impact.Cluster cluster = cluster(now, recentWork());
    Map<String, List<String>> answers = new HashMap<>();
    now.members().stream()
        .filter(it -> it.up() && cluster.reports().containsKey(it.name()))
        .forEach(it -> answers.put(it.name(), Impact.of(cluster, Set.of(it.name())).stops()));
    return answers;
  }

  @Override
  public boolean hasWork(String name) {
    return recentWork().stream().anyMatch(it -> it.name().equals(name));
  }

  /** A notice for each host in maintenance, or a warning once its time is over. */
  List<Finding> findings() {
    Instant now = world.now();
    List<Finding> found = new ArrayList<>();
    maintenance()
        .forEach(
            (host, until) -> {
              String name = Wording.shown(host);
              Finding finding =
                  until.isAfter(now)
                      ? Finding.notice(
                          ProblemCode.MAINTENANCE,
                          "%s is in maintenance until %s.".formatted(name, When.at(until, now)),
                          "Its absence is planned, so on_problem doesn't report it.",
                          "")
                      : new Finding(
                          ProblemCode.MAINTENANCE_OVERDUE,
                          Finding.Level.WARNING,
                          "overdue",
                          "%s isn't back from its maintenance, which should have ended at %s."
                              .formatted(name, When.at(until, now)),
                          "Its work has moved to other hosts. No other host begins a safe drain meanwhile.",
                          "Start it, and run \"ring-daemon drain --undo\" there. If it is gone for good: ring-daemon forget "
                              + name);
              found.add(finding.withSubject(host));
            });
    return found;
  }
}
