package io.ringdaemon.web.health;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Looks for one kind of problem in a ring, for its {@link Verdict}. Used once. */
abstract class RingCheck {
  /** What all checks of a ring need, and is costly to find out. */
  record Facts(
      RingStatus status, NodeStatus node, List<Instance> down, Replicas replicas, Layout layout) {
    static Facts of(RingStatus status, NodeStatus node) {
      Ring ring = status.ring();
      List<Instance> down =
          ring.instances().stream().filter(one -> Status.of(one) == Status.DOWN).toList();
      return new Facts(status, node, down, Replicas.of(ring), new Layout(ring));
    }
  }

  final RingStatus status;
  final Ring ring;
  final NodeStatus node;
  final Instant now;
  final int size;
  final boolean ofApplications;
  final boolean onlyElects;
  final List<Instance> down;
  final Replicas replicas;
  final Layout layout;
  final List<Finding> findings = new ArrayList<>();

  RingCheck(Facts facts) {
    this.status = facts.status;
    this.ring = status.ring();
    this.node = facts.node;
    this.now = status.now();
    this.size = ring.instances().size();
    this.ofApplications = ring.options().isOfApplications();
    this.onlyElects = status.onlyElects();
    this.down = facts.down;
    this.replicas = facts.replicas;
    this.layout = facts.layout;
  }

  /** Adds to {@link #findings}. The ring has instances. */
  abstract void check();

  final List<Finding> found() {
    check();
    return findings;
  }

  final void add(
      ProblemCode code, Level level, String tag, String what, String effect, String action) {
    findings.add(new Finding(code, level, tag, what, effect, action));
  }

  static List<String> hosts(List<Instance> instances) {
    return instances.stream().map(Instance::host).toList();
  }

  final List<Instance> with(Status wanted) {
    return ring.instances().stream().filter(one -> Status.of(one) == wanted).toList();
  }

  final Optional<Instance> down(String id) {
    return down.stream().filter(one -> one.id().equals(id)).findFirst();
  }

  final boolean starting() {
    return !with(Status.JOINING).isEmpty() || !with(Status.PENDING).isEmpty();
  }

  final String tooFewReplicas() {
    return "%s fewer than %d of %d replicas healthy. Replicated reads and writes of them fail."
        .formatted(
            replicas.lost() == 1
                ? "all keys have"
                : "about " + Wording.percent(replicas.lost()) + " of keys have",
            replicas.needed(),
            replicas.wanted());
  }

  static String names(List<Instance> instances) {
    return Wording.names(instances.stream().map(Instance::id).toList());
  }
}
