package io.ringdaemon.feature.drain;

import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Preview;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.HostPlans;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.Work;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of the cluster at one moment, as {@link Impact} needs it, and the hosts' maintenance.
 * The work and the reports are collected when they are first read, because most requests don't need
 * them.
 *
 * <p><b>Threading:</b> any thread.
 */
final class Outlook implements HostPlans {
  /** In a larger cluster, a page has no answer for each host, and only a leader asks the others. */
  private static final int MAX_HOSTS = Mesh.MAX_SMALL_CLUSTER;

  private static final int MAX_SENTENCES = 3;

  /** This work stays with a lost host until its lease has ended. */
  private static final Set<Work.Kind> LEASED =
      Set.of(Work.Kind.SERVICE, Work.Kind.POOL, Work.Kind.ELECTION);

  private final Map<String, RingRuntime> rings;
  private final Absences absences;
  private final Supplier<List<Work>> workSource;
  private final Supplier<Map<String, Impact.Report>> reportSource;
  private @Nullable List<Work> work;
  private @Nullable Map<String, Impact.Report> reports;

  Outlook(
      Map<String, RingRuntime> rings,
      Absences absences,
      Supplier<List<Work>> work,
      Supplier<Map<String, Impact.Report>> reports) {
    this.rings = rings;
    this.absences = absences;
    this.workSource = work;
    this.reportSource = reports;
  }

  private synchronized List<Work> work() {
    if (work == null) {
      work = workSource.get().stream().filter(Work::needsPlace).toList();
    }
    return work;
  }

  private synchronized Map<String, Impact.Report> reports() {
    if (reports == null) {
      reports = reportSource.get();
    }
    return reports;
  }

  /** What would stop without this host, apart from its stores. */
  Impact ofSelf(Snapshot now) {
    String self = now.node().name();
    Map<String, Preview> previews = new HashMap<>();
    for (RingStatus ring : now.rings()) {
      List<String> own =
          ring.ring().instances().stream()
              .filter(it -> hostOf(it).equals(self))
              .map(Instance::id)
              .toList();
      if (!own.isEmpty()) {
        previews.put(ring.name(), Preview.of(ring.ring(), own, 0));
      }
    }
    return Impact.of(cluster(now), Set.of(self), previews);
  }

  /** The partitions of this drained host that no other host reads, one sentence each. */
  static List<String> unownedPartitions(Snapshot now) {
    List<Work> partitions = partitions(now);
    Set<String> owners = new HashSet<>();
    partitions.forEach(it -> owners.addAll(it.places().room().keySet()));
    var cluster = new Impact.Cluster(partitions, List.of(), owners, Map.of());
    return Impact.of(cluster, Set.of(now.node().name())).stops();
  }

  /** Only active partitions, because nothing is written to the others. */
  private static List<Work> partitions(Snapshot now) {
    List<Work> found = new ArrayList<>();
    for (PartitionRingStatus status : now.partitionRings()) {
      for (PartitionDesc partition : status.ring().partitions()) {
        if (partition.state() == PartitionState.ACTIVE) {
          found.add(
              Work.of(
                  Work.Kind.PARTITION,
                  "%d of %s".formatted(partition.number(), status.name()),
                  status.owners(partition.number()).stream()
                      .filter(it -> it.health().healthy() || it.health().drained())
                      .map(Outlook::hostOf),
                  status.healthyOwners(partition.number()).stream().map(Outlook::hostOf)));
        }
      }
    }
    return found;
  }

  private Impact.Cluster cluster(Snapshot now) {
    List<Work> all = new ArrayList<>(work());
    List<Impact.Lead> leads = new ArrayList<>();
    for (RingStatus ring : now.rings()) {
      Predicate<Instance> serves = it -> it.serves(Operation.LIVE);
      if (!ring.onlyElects()) {
        all.add(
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
    all.addAll(partitions(now));
    return new Impact.Cluster(all, leads, available(now), reports());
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
        .forEach(ring ->
            hosts(ring, it -> it.health().drained() || it.health().restarting())
                .forEach(hosts::remove));
    hosts.removeAll(maintenance().keySet());
    return hosts;
  }

  @Override
  public Map<String, Instant> maintenance() {
    return absences.in(Absences.State.GRANTED);
  }

  @Override
  public boolean isLastHost() {
    return !absences.in(Absences.State.LEFT_ONE).isEmpty();
  }

  /** Rings, leaders and locks have problems of their own, or need no host. */
  @Override
  public Loss fateOfWork(Snapshot now, Set<String> down) {
    List<Work> held =
        work().stream()
            .filter(it -> it.kind() != Work.Kind.LOCK)
            .filter(it -> !Collections.disjoint(it.places().held().keySet(), down))
            .toList();
    boolean asks =
        now.members().size() <= MAX_HOSTS || now.rings().stream().anyMatch(RingStatus::selfLeads);
    Map<String, Impact.Report> known = asks && !held.isEmpty() ? reports() : Map.of();
    Set<String> hosts = available(now);
    Function<List<Work>, Impact> impactOn =
        some -> Impact.of(new Impact.Cluster(some, List.of(), hosts, known), down);
    Impact impact = impactOn.apply(held);
    List<String> waiting =
        held.stream()
            .filter(it -> LEASED.contains(it.kind()))
            .filter(it -> !impactOn.apply(List.of(it)).moves().isEmpty())
            .map(it -> "the " + it.kind().word() + " " + it.name())
            .toList();
    List<String> unknown = new ArrayList<>(impact.unknown());
    if (!waiting.isEmpty()) {
      unknown.add(
          0,
          "This work rests, and moves when its lease has ended: " + Wording.names(waiting) + ".");
    }
    return new Loss(
        Impact.shortened(impact.stops(), MAX_SENTENCES),
        Impact.shortened(unknown, impact.stops().isEmpty() ? MAX_SENTENCES : 1));
  }

  @Override
  public Map<String, Loss> wouldStop(Snapshot now) {
    if (now.members().size() > MAX_HOSTS) {
      return Map.of();
    }
    Impact.Cluster cluster = cluster(now);
    Map<String, Loss> answers = new HashMap<>();
    for (MemberStatus host : now.members()) {
      Impact.Report report = reports().get(host.name());
      if (host.up() && report != null) {
        Impact impact = Impact.of(cluster, Set.of(host.name())).and(report.ofStores());
        answers.put(host.name(), new Loss(impact.stopsAndLocks(), impact.unknown()));
      } else if (host.up() && isAsked(host, now)) {
        answers.put(host.name(), Loss.PENDING);
      }
    }
    return Collections.unmodifiableMap(answers);
  }

  /** Other programs tell no start time. Without elections, nobody is asked. */
  private static boolean isAsked(MemberStatus host, Snapshot now) {
    return host.life().isAfter(Instant.EPOCH)
        && now.rings().stream().anyMatch(RingStatus::needsLeader);
  }

  @Override
  public boolean hasWork(String name) {
    return work().stream()
        .filter(it -> it.name().equals(name))
        .anyMatch(it -> it.kind() != Work.Kind.ELECTION || hasCandidate(it.places()));
  }

  private static boolean hasCandidate(Work.Places places) {
    return !places.held().isEmpty() || !places.room().isEmpty() || !places.failing().isEmpty();
  }

  /** A notice for each host in maintenance, or a warning once its time is over. */
  List<Finding> findings(Instant now) {
    List<Finding> found = new ArrayList<>();
    maintenance()
        .forEach((host, until) -> {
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
                      "No other host begins a safe drain meanwhile.",
                      "Start it, and run \"ring-daemon drain --undo\" there. If it is gone for good: ring-daemon forget "
                          + name);
          found.add(finding.withSubject(host));
        });
    return found;
  }
}
