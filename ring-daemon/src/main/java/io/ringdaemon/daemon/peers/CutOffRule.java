package io.ringdaemon.daemon.peers;

import io.ringdaemon.daemon.peers.RunningDaemon.Fitness;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides when a daemon leaves the lead of a ring in etcd or Consul to another, because gossip
 * doesn't connect it with the others. It could hold the store's lock, but the renewals of their
 * workers wouldn't reach it.
 *
 * <p>Each daemon announces a {@link MeshState}. One that isn't CONNECTED gives way only to a daemon
 * that is, that can lead, and that has written its entry since. So it goes on leading if the others
 * have died, or are cut off too. A heartbeat would take too long, so one connected daemon answers
 * such an announcement with a write.
 *
 * <p>Pure: time is passed in. <b>Bounds:</b> one entry for each running daemon.
 */
final class CutOffRule {
  /** A shorter loss isn't announced. */
  static final Duration MIN_LOSS = Duration.ofSeconds(1);

  /** How long a daemon must reach most others again, so that a bad link doesn't move the lead. */
  static final Duration RECOVERY = Duration.ofSeconds(5);

  /** An earlier write may come from a daemon that hasn't yet noticed that it is cut off too. */
  static final Duration ANSWER_DELAY = Duration.ofSeconds(2);

  /** For this long, a daemon that has just started assumes that the connected ones still run. */
  static final Duration START = Duration.ofSeconds(6);

  private final String self;

  /** When others were first seen not to be CONNECTED. */
  private final Map<NodeLife, Long> questions = new HashMap<>();

  private final Set<NodeLife> answered = new HashSet<>(); // among the keys of questions
  private long state = MeshState.JOINING;
  private long stateSince;
  private boolean reachesMost;
  private long reachChangedAt;
  private boolean signOfLife;
  private boolean givesWay;

  /** {@code self}: the name of this node. {@code now}: when it has first read the ring. */
  CutOffRule(String self, long now) {
    this.self = self;
    this.stateSince = now;
    this.reachChangedAt = now;
  }

  /** The value of {@link MeshState#COMPONENT} in this daemon's instance. */
  long announcement() {
    return state | (signOfLife ? MeshState.SIGN_OF_LIFE : 0);
  }

  /** Whether this daemon must not lead. */
  boolean givesWay() {
    return givesWay;
  }

  /**
   * @param joined whether this daemon has joined the mesh; never false again afterwards
   * @param deaf whether messages don't arrive here, whatever gossip says of each of the others
   */
  void update(List<RunningDaemon> others, Fitness own, boolean joined, boolean deaf, long now) {
    // A daemon that has never joined has no workers, so it can't outvote one that has.
    List<RunningDaemon> counted =
        others.stream().filter(it -> it.hasJoined() || it.reached()).toList();
    long reached = deaf ? 0 : counted.stream().filter(RunningDaemon::reached).count();
    boolean most = 2 * (reached + 1) > counted.size() + 1;
    if (most != reachesMost) {
      reachesMost = most;
      reachChangedAt = now;
    }
    long next = joined ? nextState(now) : MeshState.JOINING;
    if (next != state) {
      state = next;
      stateSince = now;
      givesWay = false;
    }
    // Of two daemons neither has a majority, whatever one of them believes for a moment.
    boolean mayGiveWay =
        state == MeshState.JOINING || (state == MeshState.CUT_OFF && counted.size() > 1);
    givesWay = mayGiveWay && others.stream().anyMatch(it -> canReplace(it, own, deaf, now));
    answer(others, own, now);
  }

  private long nextState(long now) {
    long steady = now - reachChangedAt;
    if (state == MeshState.CUT_OFF) {
      return reachesMost && steady >= RECOVERY.toNanos() ? MeshState.CONNECTED : state;
    }
    return !reachesMost && steady >= MIN_LOSS.toNanos() ? MeshState.CUT_OFF : MeshState.CONNECTED;
  }

  private boolean canReplace(RunningDaemon other, Fitness own, boolean deaf, long now) {
    if (other.state() != MeshState.CONNECTED
        || other.fitness() == Fitness.NONE
        || other.fitness().compareTo(own) < 0) {
      return false;
    }
    boolean runs = other.wroteSince(stateSince + ANSWER_DELAY.toNanos());
    // When a cut between all daemons heals, one of them is the first to be CONNECTED again. That
    // is no reason for a leader that reaches it to step down.
    return state == MeshState.JOINING
        ? runs || now - stateSince < START.toNanos()
        : runs && (givesWay || deaf || !other.reached());
  }

  private void answer(List<RunningDaemon> others, Fitness own, long now) {
    Set<NodeLife> asking = new HashSet<>();
    others.stream()
        .filter(it -> it.state() != MeshState.CONNECTED)
        .forEach(it -> asking.add(it.node()));
    questions.keySet().retainAll(asking);
    answered.retainAll(asking);
    boolean due = false;
    for (NodeLife node : asking) {
      long askedAt = questions.computeIfAbsent(node, any -> now);
      due |= now - askedAt >= ANSWER_DELAY.toNanos() && answered.add(node);
    }
    if (due && answersForAll(others, own)) {
      signOfLife = !signOfLife;
    }
  }

  /** Of the fittest connected daemons, the one with the lowest name. */
  private boolean answersForAll(List<RunningDaemon> others, Fitness own) {
    return state == MeshState.CONNECTED
        && reachesMost
        && own != Fitness.NONE
        && others.stream()
            .filter(it -> it.reached() && it.state() == MeshState.CONNECTED)
            .noneMatch(it ->
                it.fitness() == own
                    ? it.node().name().compareTo(self) < 0
                    : it.fitness().compareTo(own) > 0);
  }
}
