package io.ringdaemon.web.page;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.ForgetDoubts;
import io.ringdaemon.web.health.Judge;
import io.ringdaemon.web.health.PartitionFindings;
import io.ringdaemon.web.health.PlannedAbsence;
import io.ringdaemon.web.health.ProblemList;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.Uncertainty;
import io.ringdaemon.web.health.Verdict;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Request;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * What a page shows: a snapshot, and what is wrong with each of its rings.
 *
 * @param snapshot its features' problems are judged already
 * @param verdicts by the name of the ring
 * @param mayChange whether the reader of the page is an operator
 * @param maySignIn whether there are accounts with which a reader could become an operator
 * @param account of that reader; empty if not signed in
 * @param root the way from the page to {@code /}
 * @param limited whether the reader's account has prefixes, so that it may only see the manual
 */
record PageData(
    Snapshot snapshot,
    Map<String, Verdict> verdicts,
    Judge judge,
    boolean mayChange,
    boolean maySignIn,
    String account,
    String root,
    boolean limited) {
  static PageData of(Snapshot snapshot, Request request) {
    return of(snapshot, Optional.empty(), request);
  }

  /** For a page that lists all {@link #problems}, those of gossip too. */
  static PageData of(Snapshot snapshot, Optional<GossipStatus> gossip, Request request) {
    Map<String, Verdict> verdicts = new HashMap<>();
    snapshot.rings().forEach(ring -> verdicts.put(ring.name(), Verdict.of(ring, snapshot.node())));
    var judge =
        new Judge(snapshot, gossip, ring -> Objects.requireNonNull(verdicts.get(ring.name())));
    return new PageData(
        snapshot.withFeatureProblems(judge::judged),
        verdicts,
        judge,
        request.mayChange(),
        request.maySignIn(),
        request.account(),
        request.root(),
        request.isLimited());
  }

  NodeStatus node() {
    return snapshot.node();
  }

  Instant now() {
    return node().now();
  }

  List<RingStatus> rings() {
    return snapshot.rings();
  }

  List<PartitionRingStatus> partitionRings() {
    return snapshot.partitionRings();
  }

  List<MemberStatus> members() {
    return snapshot.members();
  }

  ProblemList problems() {
    return judge.problems();
  }

  /** As a page words it. */
  Verdict verdict(RingStatus ring) {
    Verdict verdict = Objects.requireNonNull(verdicts.get(ring.name()));
    return new Verdict(worded(ring.name(), verdict.findings()), verdict.replicas());
  }

  List<Finding> findings(PartitionRingStatus ring) {
    return worded(ring.name(), PartitionFindings.of(ring));
  }

  /** The worst first. A daemon that is starting calls nothing healthy. */
  private List<Finding> worded(String ring, List<Finding> findings) {
    Optional<Finding> doubt = Uncertainty.ofStart(snapshot).map(Uncertainty::banner);
    return findings.stream()
        .map(new PlannedAbsence(snapshot)::worded)
        .map(it -> judge.judged(ring, it))
        .map(it -> it.level() == Finding.Level.WELL ? doubt.orElse(it) : it)
        .sorted(Comparator.comparing(Finding::level).reversed())
        .toList();
  }

  /** What the problems say of each host's maintenance. */
  List<Finding> maintenance() {
    return snapshot.featureProblems().stream()
        .filter(it ->
            it.code() == ProblemCode.MAINTENANCE || it.code() == ProblemCode.MAINTENANCE_OVERDUE)
        .toList();
  }

  /** Why forgetting these instances of a ring needs a question; empty if it needs none. */
  List<String> doubtsOfForgetting(RingStatus ring, List<Instance> leaving) {
    List<String> doubts =
        new ArrayList<>(ForgetDoubts.of(ring, leaving.stream().filter(Status::isGone).toList()));
    Set<String> away = snapshot.plans().maintenance().keySet();
    leaving.stream()
        .map(Instance::id)
        .filter(away::contains)
        .map(id -> Wording.shown(id) + " is in maintenance. Forgetting it also ends that.")
        .forEach(doubts::add);
    return doubts;
  }
}
