package io.ringdaemon.client;

import io.ringdaemon.client.internal.Timing;
import io.ringdaemon.ring.EmptyRingException;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.KeyMove;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.ReplicationSet;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.TooFewHealthyInstancesException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The views that a client has of its ring. {@link Latest} is what the daemon has sent last; it
 * decides which keys this process works on and stores. {@link InUse} answers lookups of owners, and
 * can be older while daemons restart ({@link RingKeeper}).
 *
 * <p><b>Threading:</b> {@link #update} and {@link #confirm} on one thread at a time, which also
 * runs the listeners; everything else on any.
 */
final class ClientViews {
  private static final System.Logger LOG = System.getLogger(RingClient.class.getName());

  /** The longest time between two signs of life from a daemon of any release. */
  private static final Duration MAX_SILENCE = Duration.ofSeconds(10);

  /**
   * The daemon's latest view.
   *
   * @param freshUntil after this, other hosts may have taken over this host's keys
   * @param placement counts the changes that can move keys; 0 before the first view
   */
  record Latest(RingState state, long freshUntil, long placement) {
    Ring ring() {
      return state.ring();
    }

    List<Instance> holders(String key) {
      return ring().holders(ring().tokenOf(key));
    }

    boolean hasArrived() {
      return placement > 0;
    }

    boolean isFresh(long now) {
      return freshUntil - now > 0;
    }
  }

  /**
   * What lookups use.
   *
   * @param confirmed when the daemon last confirmed the ring of {@code state}
   * @param kept whether that ring is older than the daemon's
   * @param forQuorums an older ring, for keys that have no quorum in that of {@code state}
   */
  record InUse(
      RingState state, long confirmed, boolean kept, Optional<RingKeeper.Usable> forQuorums) {
    int tokenOf(String key) {
      return state.ring().tokenOf(key);
    }

    ReplicationSet owners(int key, Operation operation) {
      try {
        return state.ring().owners(key, operation);
      } catch (EmptyRingException | TooFewHealthyInstancesException e) {
        if (operation.equals(Operation.LIVE) || forQuorums.isEmpty()) {
          throw e;
        }
        forQuorums.get().needed = true;
        return forQuorums.get().ring.owners(key, operation);
      }
    }

    private Optional<RingKeeper.Usable> neededForQuorums() {
      return forQuorums.filter(older -> older.needed);
    }
  }

  private final Timing timing;
  private final Signal signal = new Signal();
  private final List<BiConsumer<Ring, Ring>> changeListeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<List<KeyMove>>> moveListeners = new CopyOnWriteArrayList<>();
  private final RingKeeper ownersKeeper = RingKeeper.forOwners();
  private final RingKeeper quorumsKeeper = RingKeeper.forQuorums();
  private volatile Latest latest;
  private volatile InUse inUse;
  private volatile String unreachable = "no daemon has answered yet"; // empty while connected
  private volatile boolean closed;

  ClientViews(String ring, Timing timing) {
    RingState unknown = RingState.unknown(ring);
    this.timing = timing;
    this.latest = new Latest(unknown, timing.now(), 0);
    this.inUse = new InUse(unknown, timing.now(), false, Optional.empty());
  }

  String name() {
    return latest.ring().name();
  }

  Latest latest() {
    return latest;
  }

  InUse inUse() {
    return inUse;
  }

  long now() {
    return timing.now();
  }

  /** Takes a view that the daemon has sent. */
  void update(RingState state, boolean firstOfConnection) {
    Ring before = inUse.state().ring();
    boolean same = latest.hasArrived() && placesKeysAlike(latest.state(), state);
    choose(state, latest.placement() + (same ? 0 : 1), firstOfConnection);
    announce(before);
  }

  /** Takes a sign of life. It confirms the view, or ends the time for which one is kept. */
  void confirm() {
    InUse before = inUse;
    choose(latest.state(), latest.placement(), false);
    if (before.kept() != inUse.kept()) {
      announce(before.state().ring());
    }
  }

  /**
   * Makes up for a change that a client without a connection misses: a ring of applications
   * disappears with its last instance. A fresh view stays, because a daemon that has restarted
   * doesn't know the ring until its processes register again.
   */
  void takeRingForEmpty() {
    Ring last = latest.ring();
    if (last.options().isOfApplications()
        && !last.instances().isEmpty()
        && !latest.isFresh(timing.now())) {
      update(latest.state().emptied(), true);
    }
  }

  void disconnected(String reason) {
    unreachable = reason;
  }

  private void choose(RingState sent, long placement, boolean firstOfConnection) {
    long now = timing.now();
    Optional<RingKeeper.Usable> kept = ownersKeeper.update(sent.ring(), firstOfConnection, now);
    RingState state = kept.map(older -> sent.withRing(older.ring)).orElse(sent);
    unreachable = "";
    inUse =
        new InUse(
            state,
            kept.map(older -> older.confirmed).orElse(now),
            kept.isPresent(),
            quorumsKeeper
                .update(sent.ring(), firstOfConnection, now)
                .filter(
                    older -> older.ring.options().keyHash() == state.ring().options().keyHash()));
    latest = new Latest(sent, now + sent.restartGrace().plus(MAX_SILENCE).toNanos(), placement);
  }

  private static boolean placesKeysAlike(RingState before, RingState after) {
    List<Instance> was = before.ring().instances();
    List<Instance> is = after.ring().instances();
    return before.selfId().equals(after.selfId())
        && before.ring().options().equals(after.ring().options())
        && was.size() == is.size()
        && IntStream.range(0, is.size()).allMatch(i -> getsSameKeys(was.get(i), is.get(i)));
  }

  private static boolean getsSameKeys(Instance was, Instance is) {
    return was.id().equals(is.id())
        && was.incarnation().equals(is.incarnation())
        && was.state() == is.state()
        && was.health().healthy() == is.health().healthy()
        && was.zone().equals(is.zone())
        && was.owned().equals(is.owned());
  }

  private void announce(Ring before) {
    Ring after = inUse.state().ring();
    signal.wakeAll();
    for (BiConsumer<Ring, Ring> listener : changeListeners) {
      guarded(() -> listener.accept(before, after));
    }
    if (!moveListeners.isEmpty()) {
      List<KeyMove> moves = KeyMove.between(before, after);
      if (!moves.isEmpty()) {
        moveListeners.forEach(listener -> guarded(() -> listener.accept(moves)));
      }
    }
  }

  private static void guarded(Runnable listener) {
    try {
      listener.run();
    } catch (RuntimeException e) {
      LOG.log(Level.ERROR, "a listener failed", e);
    }
  }

  void onChange(BiConsumer<Ring, Ring> listener) {
    changeListeners.add(listener);
  }

  void onKeysMoved(Consumer<List<KeyMove>> listener) {
    moveListeners.add(listener);
  }

  /** See {@link RingClient#age}. */
  Duration age() {
    InUse view = inUse;
    long confirmed = view.neededForQuorums().map(older -> older.confirmed).orElse(view.confirmed());
    return Duration.ofNanos(timing.now() - confirmed);
  }

  /** Why no daemon is followed now. */
  Optional<String> unreachable() {
    return Optional.of(unreachable).filter(reason -> !reason.isEmpty());
  }

  /** Why lookups use an older view than the daemon's. */
  Optional<String> whyOlder() {
    InUse view = inUse;
    return view.kept()
        ? Optional.of("no instance can serve; using the last usable ring")
        : view.neededForQuorums()
            .map(older -> "too few instances for a quorum; using the last usable ring");
  }

  /**
   * Waits until {@code condition} holds, the client is closed, or {@code limit} has passed. The
   * condition is checked after each view and each {@link #wakeAll}. Returns whether it holds.
   */
  boolean await(BooleanSupplier condition, Duration limit) throws InterruptedException {
    signal.await(() -> closed || condition.getAsBoolean(), limit);
    return condition.getAsBoolean();
  }

  /** Ends early if the client is closed. */
  void pause(Duration planned) throws InterruptedException {
    signal.await(() -> closed, timing.pause(planned));
  }

  void wakeAll() {
    signal.wakeAll();
  }

  void close() {
    closed = true;
    signal.wakeAll();
  }

  boolean isClosed() {
    return closed;
  }
}
