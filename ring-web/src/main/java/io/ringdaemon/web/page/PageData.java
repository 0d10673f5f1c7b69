package io.ringdaemon.web.page;

import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.ProblemList;
import io.ringdaemon.web.health.Verdict;
import io.ringdaemon.web.http.Request;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * What a page shows: a snapshot, and what is wrong with each of its rings.
 *
 * @param verdicts by the name of the ring
 * @param mayChange whether the reader of the page is an operator
 * @param account of that reader; empty if not signed in
 * @param root the way from the page to {@code /}
 * @param limited whether the reader's account has prefixes, so that it may only see the manual
 */
record PageData(
    Snapshot snapshot,
    Map<String, Verdict> verdicts,
    boolean mayChange,
    String account,
    String root,
    boolean limited) {
  static PageData of(Snapshot snapshot, Request request) {
    Map<String, Verdict> verdicts = new HashMap<>();
    snapshot.rings().forEach(ring -> verdicts.put(ring.name(), Verdict.of(ring, snapshot.node())));
    return new PageData(
        snapshot,
        verdicts,
        request.mayChange(),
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

  ProblemList problems(Optional<GossipStatus> gossip) {
    return ProblemList.of(snapshot, gossip, this::verdict);
  }

  Verdict verdict(RingStatus ring) {
    return Objects.requireNonNull(verdicts.get(ring.name()));
  }
}
