package io.ringdaemon.ring;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.SharedList;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.model.SortedTokens;
import io.ringdaemon.model.TokenConflicts;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import io.ringdaemon.token.HashFunction;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Creates a new view of a ring whenever its value changes, the mesh reports a node, or a heartbeat
 * becomes too old. {@link HealthRule} decides who is healthy.
 *
 * <p>The cost of a new view depends on the change. For heartbeats and states everything about
 * tokens is shared. The tokens of a few instances that join, leave or change are merged into the
 * existing ones. Only a change of many tokens sorts them all. Listeners find what changed with
 * {@link InstanceChange#between}.
 *
 * <p><b>Threading:</b> confined to the loop, but {@link #ring} may be read from any thread.
 * <b>Bounds:</b> one {@link HealthRule.Note} per instance.
 */
public final class RingWatcher {
  private static final Duration CHECK = Duration.ofMillis(250);

  /** If no instance's health depends on time, only this node's clock is checked. */
  private static final Duration CHECK_CLOCK = Duration.ofSeconds(10);

  /** If the check is later than this, the process was paused. */
  private static final Duration PAUSE = Duration.ofSeconds(5);

  private static final long CONTACT_INTERVAL = Duration.ofSeconds(1).toNanos();

  private final World world;
  private final RingOptions options;
  private final boolean followsKeyHash;
  private final Liveness liveness;
  private final HealthRule rule;
  private final HiddenTombstones hidden;
  private final StoreOutage outage;
  private final Supplier<Optional<StoreTrouble>> trouble;
  private final List<Consumer<Ring>> listeners = new ArrayList<>();
  private final KvStore.Watch watch;
  private Loop.Timer check;
  private long checkDue;
  private long contactChecked;
  private boolean expiring; // time alone can change how an instance is seen
  private boolean otherKeyHash; // an instance may announce another one than the view has
  private long seenClock;
  private boolean often; // the next check is soon
  private RingDesc desc = RingDesc.EMPTY;
  private RingDesc shown = RingDesc.EMPTY; // the same without hidden tombstones; views follow this
  private boolean stopped;
  private HealthRule.Note[] notes = {}; // by ordinal

  /**
   * Sorted: the hash of a node's name, then the ordinal of its instance. Null if it has to be made
   * again.
   */
  private long @Nullable [] byNode;

  private int[] ordinals = {}; // by place among the entries; -1: not in the view
  private Tokens disputed = Tokens.NONE; // claimed by several instances
  private volatile Ring ring;

  public RingWatcher(
      World world, RingOptions options, KvStore store, Key<RingDesc> key, Liveness liveness) {
    this(world, options, store, key, liveness, false);
  }

  /**
   * {@code followsKeyHash}: whether views have the hash of keys that most instances announce. That
   * of {@code options} is then only the first one.
   */
  public RingWatcher(
      World world,
      RingOptions options,
      KvStore store,
      Key<RingDesc> key,
      Liveness liveness,
      boolean followsKeyHash) {
    this.world = world;
    this.options = options;
    this.followsKeyHash = followsKeyHash;
    this.liveness = liveness;
    this.hidden = new HiddenTombstones(liveness);
    this.outage = new StoreOutage(options.heartbeatTimeout().toNanos(), world.nanoTime());
    this.trouble = () -> store.trouble(key.name());
    this.rule = new HealthRule(options, liveness, outage, world.nanoTime());
    this.ring = Ring.of(options, RingDesc.EMPTY.version(), world.now(), List.of());
    this.seenClock = clock();
    this.check = nextCheck();
    this.watch = store.watch(key, this::onValue);
  }

  private Loop.Timer nextCheck() {
    often = expiring;
    Duration delay = often ? CHECK : CHECK_CLOCK;
    checkDue = world.nanoTime() + delay.toNanos();
    return world.loop().after(delay, this::check);
  }

  /** The clock of a suspended machine jumps when it wakes up, but elapsed time may not. */
  private void updateContact() {
    if (!options.learnsTimeouts()) {
      return;
    }
    long nanos = world.nanoTime();
    boolean paused = nanos - checkDue > PAUSE.toNanos() || clock() - seenClock > PAUSE.toSeconds();
    if (paused || nanos - contactChecked >= CONTACT_INTERVAL) {
      contactChecked = nanos;
      rule.updateContact(paused || !liveness.reachesMost(), nanos);
    }
  }

  private void check() {
    updateContact();
    long clock = clock();
    boolean clockSet = Math.abs(clock - seenClock) > 1; // seconds are rounded
    boolean judgesAll = outage.update(trouble.get(), world.nanoTime()) || clockSet;
    if (expiring || judgesAll) {
      seenClock = clockSet ? clock : seenClock;
      expiring = false;
      often = true; // the next check is planned below
      refresh(
          IntStream.range(0, notes.length)
              .filter(i -> judgesAll || HealthRule.expires(notes[i]))
              .toArray());
    }
    check = nextCheck();
  }

  /** Changes if the wall clock is set, or slowly goes wrong. */
  private long clock() {
    return world.now().getEpochSecond() - Duration.ofNanos(world.nanoTime()).toSeconds();
  }

  private Instance judge(
      @Nullable Instance before, InstanceDesc entry, Tokens owned, HealthRule.Note note) {
    Instance judged = rule.judge(before, entry, owned, note, world.now(), world.nanoTime());
    otherKeyHash |= followsKeyHash && AnnouncedHashes.differs(judged, ring.options().keyHash());
    expiring |= HealthRule.expires(note);
    if (expiring && !often) {
      check.cancel();
      check = nextCheck();
    }
    return judged;
  }

  /** The current view. Any thread. */
  public Ring ring() {
    return ring;
  }

  /** The value behind the view, tombstones included. */
  public RingDesc desc() {
    assert world.loop().inside() : "outside the loop";
    return desc;
  }

  /**
   * How far the writer's clock was ahead of ours when its entry arrived, in seconds; 0 if not
   * noticeably. On the loop.
   */
  public long clockAhead(String id) {
    List<Instance> instances = ring.instances();
    for (int i = 0; i < notes.length; i++) {
      if (instances.get(i).id().equals(id)) {
        return HealthRule.clockAhead(notes[i]);
      }
    }
    return 0;
  }

  /** Calls {@code listener} with each new view from now on. */
  public void listen(Consumer<Ring> listener) {
    listeners.add(listener);
  }

  /** To be called when the liveness or the clock of a node changed. */
  public void refresh(String node) {
    long[] sorted = byNode == null ? byNode(ring.instances()) : byNode;
    byNode = sorted;
    int first = Arrays.binarySearch(sorted, key(node, 0));
    refresh(
        Arrays.stream(sorted, first < 0 ? ~first : first, sorted.length)
            .takeWhile(key -> key >>> 32 == key(node, 0) >>> 32)
            .mapToInt(key -> (int) key)
            .toArray());
  }

  private static long key(String node, int ordinal) {
    return (long) node.hashCode() << 32 | ordinal;
  }

  private static long[] byNode(List<Instance> instances) {
    long[] keys = new long[instances.size()];
    for (int i = 0; i < keys.length; i++) {
      keys[i] = key(instances.get(i).desc().origin().node().name(), i);
    }
    Arrays.sort(keys);
    return keys;
  }

  @SuppressWarnings("ReferenceEquality") // the rule returns the same object where nothing is new
  private void refresh(int[] ordinals) {
    Instant now = world.now();
    SharedList<Instance> before = ring.sharedInstances();
    SharedList<Instance> after = before;
    StateBits states = ring.states();
    for (int i : ordinals) {
      Instance was = before.get(i);
      Instance is = judge(was, was.desc(), was.owned(), notes[i]);
      if (is != was) {
        after = after.with(i, is);
        states = states.with(i, was, is);
      }
    }
    if (after != before) {
      show(ring.with(desc::version, now, after, states, ring.index()));
    }
  }

  public void stop() {
    stopped = true;
    watch.cancel();
    check.cancel();
  }

  private void onValue(RingDesc value) {
    assert world.loop().inside() : "outside the loop";
    updateContact();
    outage.onRingChanged(world.nanoTime());
    if (hidden.onChange(desc, value, world.nanoTime())) {
      world.loop().after(HiddenTombstones.MAX_TIME, this::showValue);
    }
    desc = value;
    showValue();
  }

  private void showValue() {
    if (stopped) {
      return;
    }
    RingDesc before = shown;
    shown = hidden.shown(desc, world.nanoTime());
    Optional<int[]> replaced = shown.replacedSince(before);
    if (replaced.isPresent() && sameShape(before, replaced.get())) {
      replace(replaced.get());
    } else {
      rebuild();
    }
  }

  /** Whether the same instances are where they were, and own the same tokens. */
  private boolean sameShape(RingDesc before, int[] replaced) {
    for (int place : replaced) {
      InstanceDesc is = shown.entries().get(place);
      InstanceDesc was = before.entries().get(place);
      if (is.isTombstone() != was.isTombstone()
          || !is.zone().equals(was.zone())
          || !is.tokens().equals(was.tokens())
          || (!TokenConflicts.claimsAlike(was, is)
              && disputed.ints().anyMatch(is.tokens()::contains))) {
        return false;
      }
    }
    return true;
  }

  private void replace(int[] replaced) {
    Instant now = world.now();
    SharedList<Instance> instances = ring.sharedInstances();
    StateBits states = ring.states();
    boolean moved = false;
    for (int place : replaced) {
      int ordinal = ordinals[place];
      if (ordinal >= 0) {
        InstanceDesc entry = shown.entries().get(place);
        Instance was = instances.get(ordinal);
        Instance is = judge(was, entry, was.owned(), notes[ordinal]);
        moved |= !was.desc().origin().node().name().equals(entry.origin().node().name());
        states = states.with(ordinal, was, is);
        instances = instances.with(ordinal, is);
      }
    }
    byNode = moved ? null : byNode;
    show(ring.with(desc::version, now, instances, states, ring.index()));
  }

  private void rebuild() {
    Instant now = world.now();
    List<InstanceDesc> entries = shown.instances();
    Optional<OwnedTokens> merged = OwnedTokens.after(ring, disputed, entries);
    if (merged.isPresent()) {
      disputed = merged.get().disputed();
      show(ring.next(desc::version, now, judgeAll(entries, merged.get().byOrdinal()::get)));
    } else {
      rebuildWith(ring.options());
    }
  }

  /** Makes a new view that shares nothing with the last one. Not for a listener. */
  public void rebuildWith(RingOptions next) {
    List<InstanceDesc> entries = shown.instances();
    SortedTokens claims = TokenConflicts.resolve(entries);
    disputed = claims.disputed();
    show(Ring.of(next, desc::version, world.now(), judgeAll(entries, claims::ownedBy), claims));
  }

  /** The instances of the next view. Also renews what this class keeps by ordinal. */
  private List<Instance> judgeAll(List<InstanceDesc> entries, IntFunction<Tokens> ownedBy) {
    int[] earlier = ring.roster().ordinals(entries, InstanceDesc::id);
    List<Instance> instances = new ArrayList<>(entries.size());
    HealthRule.Note[] kept = new HealthRule.Note[entries.size()];
    for (int i = 0; i < kept.length; i++) {
      InstanceDesc entry = entries.get(i);
      Tokens owned = ownedBy.apply(i);
      Instance was = earlier[i] < 0 ? null : ring.instances().get(earlier[i]);
      kept[i] = was == null ? new HealthRule.Note() : notes[earlier[i]];
      instances.add(
          was != null && was.desc().equals(entry) && was.owned().equals(owned)
              ? was
              : judge(was, entry, owned, kept[i]));
    }
    notes = kept;
    byNode = null;
    ordinals = new int[shown.entries().size()];
    for (int place = 0, ordinal = 0; place < ordinals.length; place++) {
      ordinals[place] = shown.entries().get(place).isTombstone() ? -1 : ordinal++;
    }
    return instances;
  }

  private Ring withAnnouncedKeyHash(Ring view) {
    HashFunction hash = AnnouncedHashes.of(view).mostCommon(view.options().keyHash());
    otherKeyHash = view.instances().stream().anyMatch(one -> AnnouncedHashes.differs(one, hash));
    return view.withKeyHash(hash);
  }

  private void show(Ring next) {
    Ring view = otherKeyHash ? withAnnouncedKeyHash(next) : next;
    ring = view;
    List.copyOf(listeners).forEach(listener -> listener.accept(view));
  }
}
