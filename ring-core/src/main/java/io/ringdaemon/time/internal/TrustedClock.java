package io.ringdaemon.time.internal;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.time.PeerClocks;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.ClockReading.Basis;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/**
 * The time from which a node takes epochs, versions and the limit on dates.
 *
 * <p>The node keeps a <i>reference</i>: a time that advances with elapsed time, so that no jump of
 * the host's clock moves it. That clock is used while it is within {@link #TOLERANCE} of the
 * reference. Otherwise it counts as wrong, and the reference is used. Each call checks this, so no
 * date is taken from a jump that hasn't been noticed yet.
 *
 * <p>The reference starts at the host's clock, unless the saved time shows that to be wrong. It
 * moves in these cases:
 *
 * <ol>
 *   <li>Most clocks agree, and at least two: it follows them.
 *   <li>Otherwise, if nodes use different times, all take the same: see {@link #breakTie}.
 *   <li>The host started without a clock, and that is set now.
 *   <li>A node that never had peers accepts a jump ahead after {@link #ACCEPT_ALONE}.
 * </ol>
 *
 * <p>All times in fields are in seconds, minus this node's elapsed time. So they are constant until
 * a clock jumps.
 *
 * <p>Confined to the loop, unless a method says otherwise. <b>Bounds:</b> {@link #MAX_PEERS}.
 */
public final class TrustedClock implements InstantSource {
  /**
   * Half of the limit on dates, so that two clocks that are in use never refuse each other's dates.
   */
  private static final long TOLERANCE = PeerClocks.FAR.toSeconds() / 2;

  /** The delay of messages can explain a difference of this many seconds. */
  private static final long NOISE = 5;

  private static final long SAVE_INTERVAL = Duration.ofMinutes(1).toSeconds();
  private static final long ACCEPT_ALONE = Duration.ofMinutes(10).toSeconds();

  /** A clock that shows an earlier time was never set. */
  private static final long EARLIEST = Instant.parse("2020-01-01T00:00:00Z").getEpochSecond();

  private static final int MAX_PEERS = 1_000;

  private final World world;
  private final ClockStore store;
  private final Map<String, ClockReading> peers = BoundedMap.lru(MAX_PEERS);
  private volatile long reference;
  private Basis basis = Basis.UNCHECKED;
  private boolean unset; // see ClockReading
  private volatile boolean hasRightPeer; // whose clock agrees with the reference
  private volatile long highestEpoch;
  private boolean peersChanged; // since the last decision
  private long lastClock; // the host's clock after its last jump
  private long jumpedAt; // in elapsed seconds
  private long nextSave; // in elapsed seconds
  private long announcedError;

  /** {@code world} has the host's clock. */
  public TrustedClock(World world, ClockStore store) {
    this.world = world;
    this.store = store;
    lastClock = clock();
    reference = lastClock;
    jumpedAt = elapsed();
    nextSave = elapsed();
    if (world.now().getEpochSecond() < EARLIEST) {
      unset = true;
      basis = Basis.GUESSED;
    }
    store.atStart().ifPresent(this::resume);
  }

  /** A clock that is newly far ahead stays unchecked, because the host may have been off. */
  private void resume(ClockStore.Saved saved) {
    long time = saved.time() - elapsed();
    long withSameError = lastClock - saved.error();
    unset = lastClock <= time - TOLERANCE;
    if (agree(lastClock, time)) {
      basis = Basis.SAVED;
    } else if (agree(withSameError, time) && withSameError >= time - NOISE) {
      reference = withSameError;
      basis = unset ? Basis.GUESSED : Basis.SAVED;
    } else if (unset) {
      reference = time + SAVE_INTERVAL; // the node may have run for that long after it saved
      basis = Basis.GUESSED;
    }
  }

  /** Any thread. */
  @Override
  public Instant instant() {
    Instant clock = world.now();
    Instant expected = Instant.ofEpochSecond(reference, elapsedNanos());
    return agree(clock.getEpochSecond(), expected.getEpochSecond()) ? clock : expected;
  }

  /** What to tell peers, with the time in Unix seconds. */
  public ClockReading reading() {
    return own().at(instant().getEpochSecond());
  }

  /** A peer has sent its {@link #reading}. Returns whether its clock is new, or has jumped. */
  public boolean heard(String node, ClockReading reading) {
    ClockReading now = reading.at(reading.time() - elapsed());
    ClockReading before = peers.get(node);
    boolean jumped = // seconds are rounded
        before == null
            || Math.abs(before.time() - now.time()) > 1
            || Math.abs(before.clock() - now.clock()) > 1;
    if (before == null
        || jumped
        || before.basis() != now.basis()
        || before.unset() != now.unset()) {
      peers.put(node, now);
      peersChanged = true;
    }
    // One more clock that agrees can wait for the next tick, which saves time in large clusters.
    if (basis != Basis.CONFIRMED || !agree(now.clock(), reference)) {
      decide();
    }
    return jumped;
  }

  /** A node has gone, and its clock no longer counts. */
  public void gone(String node) {
    peersChanged |= peers.remove(node) != null;
  }

  /** A ring has this epoch. */
  public void onEpoch(long epoch) {
    highestEpoch = Math.max(highestEpoch, epoch);
    if (basis == Basis.UNCHECKED && agree(epoch, reference + elapsed())) {
      basis = Basis.USED;
    }
  }

  /**
   * Must be called about once a second. Returns whether the error of the host's clock has changed,
   * which peers should hear at once.
   */
  public boolean tick(boolean hasHadPeers) {
    decide();
    if (!hasHadPeers && elapsed() - jumpedAt >= ACCEPT_ALONE) {
      reference = Math.max(reference, lastClock);
    }
    long error = error(clock());
    boolean changed = Math.abs(error - announcedError) > NOISE;
    if (changed) {
      announcedError = error;
      nextSave = elapsed();
    }
    long time = reference + elapsed();
    // An unchecked time isn't saved, or a restart would make it look checked.
    if (elapsed() >= nextSave && basis != Basis.UNCHECKED && time >= EARLIEST) {
      nextSave = elapsed() + SAVE_INTERVAL;
      store.writer().accept(new ClockStore.Saved(time, error));
    }
    return changed;
  }

  private void decide() {
    long clock = clock();
    if (Math.abs(clock - lastClock) > NOISE) {
      lastClock = clock;
      jumpedAt = elapsed();
    } else if (!peersChanged) {
      return;
    }
    peersChanged = false;
    long before = reference;
    noticeCorrection(clock);
    List<ClockReading> all = new ArrayList<>(peers.values());
    all.add(own());
    if (!followMajority(all)) {
      breakTie(all);
    }
    noticeCorrection(clock);
    followRightPeers(clock);
    if (!agree(before, reference)) {
      nextSave = elapsed();
    }
  }

  /** A clock that was unset counts again once it has caught up with the reference. */
  private void noticeCorrection(long clock) {
    if (unset && clock > reference - TOLERANCE && clock + elapsed() >= EARLIEST) {
      unset = false;
      if (basis == Basis.GUESSED) {
        basis = agree(clock, reference) ? Basis.SAVED : Basis.UNCHECKED;
        reference = clock;
      }
    }
  }

  /** Returns whether most clocks agree. Hosts that started without a clock outvote nobody. */
  private boolean followMajority(List<ClockReading> all) {
    long[] clocks =
        all.stream().filter(it -> !it.unset()).mapToLong(ClockReading::clock).sorted().toArray();
    if (clocks.length < 2) {
      return false;
    }
    long lowMedian = clocks[(clocks.length - 1) / 2];
    long highMedian = clocks[clocks.length / 2];
    if (LongStream.of(clocks).filter(it -> agree(it, highMedian)).count() <= clocks.length / 2) {
      return false;
    }
    // It moves as little as possible, so that one of two clocks can't pull it away in small steps.
    reference = Math.max(lowMedian, Math.min(highMedian, reference));
    basis = Basis.CONFIRMED;
    return true;
  }

  /**
   * Chooses among the times in use, which a jump hasn't changed. Those with a weak basis drop out.
   * Of the others the latest wins, because the time of a suspended host stands still, and because
   * epochs must not fall.
   */
  private void breakTie(List<ClockReading> all) {
    Basis best = all.stream().map(ClockReading::basis).max(Basis::compareTo).orElseThrow();
    Basis needed =
        switch (best) {
          case CONFIRMED -> Basis.SAVED; // a host may have been suspended since it was confirmed
          case SAVED -> Basis.USED; // a host without a battery may set its clock to a saved date
          default -> best;
        };
    ClockReading winner =
        all.stream()
            .filter(it -> it.basis().compareTo(needed) >= 0)
            .max(Comparator.comparingLong(ClockReading::time))
            .orElseThrow();
    if (!agree(winner.time(), reference) || basis == Basis.GUESSED) {
      reference = winner.time();
      basis = winner.basis();
    }
  }

  /** While the reference is in use it must be exact, so it is set by the clocks that are right. */
  private void followRightPeers(long clock) {
    long[] right =
        peers.values().stream()
            .filter(it -> it.error() == 0 && agree(it.time(), reference))
            .mapToLong(ClockReading::time)
            .sorted()
            .toArray();
    hasRightPeer = right.length > 0;
    if (hasRightPeer
        && error(clock) != 0
        && Math.abs(right[right.length / 2] - reference) > NOISE) {
      reference = right[right.length / 2];
    }
  }

  /** By how many seconds the clock of a peer's host is ahead of {@link #instant}, if known. */
  public OptionalLong clockAhead(String node) {
    ClockReading peer = peers.get(node);
    return peer == null ? OptionalLong.empty() : OptionalLong.of(peer.clock() - own().time());
  }

  /** The same for the time that the peer uses. */
  public OptionalLong timeAhead(String node) {
    ClockReading peer = peers.get(node);
    return peer == null ? OptionalLong.empty() : OptionalLong.of(peer.time() - own().time());
  }

  /**
   * Why this node leaves the lead to a peer whose clock is right; empty if it doesn't. What looks
   * like a jump may be the end of a suspension, in which another node was elected. Any thread.
   */
  public Optional<String> trouble() {
    long error = error(clock());
    return error != 0 && hasRightPeer
        ? Optional.of("has a clock " + describe(error) + " most nodes")
        : Optional.empty();
  }

  /** What an operator must do, apart from the {@link #trouble}. Any thread. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    long error = error(clock());
    if (error != 0 && !hasRightPeer) {
      warnings.add(
          "This host's clock is %s the time that the daemon has kept, so it isn't used. Set the clock of this host. If it is right, %s"
              .formatted(
                  describe(error),
                  error > 0
                      ? "start a peer whose clock is right too, or stop the daemon, remove the file \"clock\" from data_dir, and start it."
                      : "stop all daemons, remove the files \"clock\", RING.epoch and RING.vote from each data_dir, and start them. Epochs will fall then, so first read docs/runbooks.md, \"Epochs from the future\"."));
    }
    if (highestEpoch > instant().plus(PeerClocks.FAR).getEpochSecond()) {
      warnings.add(
          "The cluster's time went back, and the epoch %d is now more than a day in the future. Epochs will fall, so a store that checks them may refuse writes. If the clocks are right, stop all daemons and start them as in docs/runbooks.md, \"Epochs from the future\"."
              .formatted(highestEpoch));
    }
    return warnings;
  }

  private static String describe(long error) {
    long hours = Math.round(Math.abs(error) / 3_600.0);
    return (hours < 48 ? hours + " hours" : hours / 24 + " days")
        + (error > 0 ? " ahead of" : " behind");
  }

  private ClockReading own() {
    long clock = clock();
    long error = error(clock);
    return new ClockReading(clock - error, error, basis, unset);
  }

  private long error(long clock) {
    long expected = reference;
    return agree(clock, expected) ? 0 : clock - expected;
  }

  private static boolean agree(long one, long other) {
    return Math.abs(one - other) < TOLERANCE;
  }

  private long clock() {
    return world.now().minusNanos(elapsedNanos()).plusMillis(500).getEpochSecond();
  }

  private long elapsed() {
    return Math.floorDiv(elapsedNanos(), 1_000_000_000L);
  }

  private long elapsedNanos() {
    return world.nanoTime() + store.suspendedNanos().getAsLong();
  }
}
