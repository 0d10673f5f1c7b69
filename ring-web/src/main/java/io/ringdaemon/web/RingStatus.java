package io.ringdaemon.web;

import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.election.Obstacle;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A ring as this node sees it at one moment.
 *
 * @param now the time of this status
 * @param leadership empty if leader election is off
 * @param leader the current leader; empty if there is none, or if this node can no longer confirm
 *     that it leads itself, for example after it was suspended
 * @param predecessor the previous leader; empty if this node knows of none
 * @param voters empty if the leader isn't elected by vote
 * @param selfId this node's instance id in the ring; empty in a ring of applications
 * @param nodeName of this node
 * @param restartGrace how long this node's instances keep their keys while it restarts
 * @param phase the state of this node's own instance; PENDING before it has registered, empty if
 *     this node only observes the ring
 * @param index increases when state, tokens, health or leader change, never for a heartbeat
 * @param observePeriod how long an instance observes the ring before it becomes ACTIVE
 * @param store type of the store that holds it
 * @param gossipKey its key in the gossip store; empty if the ring isn't kept there
 * @param lastContact when this node last heard from the instances
 * @param events newest first, at most 500
 * @param problems those that can't be seen from the other fields
 * @param own what has failed for this node's instance
 * @param usesReplicas whether its users want replicas. A ring of daemons shows that by a {@code
 *     replication_factor} in this node's configuration
 */
public record RingStatus(
    Ring ring,
    Instant now,
    Optional<Leadership> leadership,
    Optional<Leadership.Leader> leader,
    Optional<Predecessor> predecessor,
    List<VoterStatus> voters,
    String selfId,
    String nodeName,
    Duration restartGrace,
    Optional<String> phase,
    long index,
    Duration observePeriod,
    String store,
    Optional<String> gossipKey,
    LastContact lastContact,
    List<Event> events,
    List<Finding> problems,
    OwnFailures own,
    boolean usesReplicas) {

  /**
   * What has failed for this node's instance.
   *
   * @param storage why its tokens and read-only flag aren't saved; empty if they are
   * @param store whether it can't read or write the ring in etcd or Consul; a problem says why
   */
  public record OwnFailures(String storage, boolean store) {
    public static final OwnFailures NONE = new OwnFailures("", false);
  }

  public String name() {
    return ring.name();
  }

  public Optional<String> leaderId() {
    return leader.map(Leadership.Leader::instanceId);
  }

  /** Whether {@code instance} is this node's own, or a process that has registered here. */
  public boolean isLocal(Instance instance) {
    return ring.options().isOfApplications()
        ? instance.host().equals(nodeName)
        : instance.id().equals(selfId);
  }

  /** The same, but an observer speaks for nobody, even if an instance has its name. */
  public boolean speaksFor(Instance instance) {
    return isLocal(instance) && (phase.isPresent() || ring.options().isOfApplications());
  }

  /** Whether this node has found the ring, and so doesn't know the settings of its instances. */
  public boolean isDiscovered() {
    return ring.options().learnsTimeouts();
  }

  /**
   * Whether each instance is a candidate with a single token, as with Grafana's {@code admin_api}.
   * Such a ring divides no keys.
   */
  public boolean onlyElects() {
    return ring.tokenCount() > 0
        && ring.instances().stream()
            .map(Instance::desc)
            .allMatch(one ->
                one.tokens().size() <= 1 && one.versions().containsKey(InstanceDesc.LEADER_POLICY));
  }

  /** The problems without failed hooks, as released metrics count them. */
  public List<Finding> alerts() {
    return problems.stream().filter(it -> it.code() != ProblemCode.HOOK_FAILED).toList();
  }

  /**
   * Whether it is one of the rings in which this node's cluster elects a leader. A witness has no
   * instance. Other rings that this node only observes may be another cluster's.
   */
  public boolean needsLeader() {
    return !ring.options().isOfApplications()
        && leadership.isPresent()
        && (phase.isPresent() || !voters.isEmpty());
  }

  /** Whether this host waits for {@code ring-daemon init}. One problem says so. */
  public boolean awaitsSetup() {
    return leadership
        .flatMap(Leadership::obstacle)
        .filter(it -> it.kind() == Obstacle.Kind.NOT_SET_UP)
        .isPresent();
  }

  /** Whether this node leads. */
  public boolean selfLeads() {
    return leader.isPresent() && leaderId().equals(leadership.map(Leadership::selfId));
  }

  /** Whether {@code key} of the gossip store holds this ring or its leader. */
  public boolean isAt(String key) {
    return gossipKey.filter(own -> key.equals(own) || key.equals(own + "/leader")).isPresent();
  }

  /**
   * An event in the history of a ring.
   *
   * @param kind one of joined, state, health, left, forgotten, returned, leader, conflict,
   *     settings-differ, step-down, hook, hook-failed
   * @param instance the instance concerned; empty if the event doesn't concern a single one
   * @param moved the share of all keys that got another first owner by it, 0..1
   * @param namesActor whether the text says who asked for it
   */
  public record Event(
      Instant at,
      String kind,
      String instance,
      String text,
      double moved,
      boolean namesActor,
      boolean isForgetOfOperator) {
    public Event(Instant at, String kind, String instance, String text) {
      this(at, kind, instance, text, 0, false, false);
    }
  }
}
