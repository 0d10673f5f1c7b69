package io.ringdaemon.member;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.command.Result;
import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.model.ApplicationRingCodec;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.InstanceChange;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingWatcher;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One node's view of a ring of applications, with its events and the changes that operators make.
 * Every daemon follows every such ring. No daemon leads it, so each node executes the changes that
 * it is asked for. The entries are written by {@code registration.Registrar}.
 *
 * <p>When an instance joins or leaves, the new view copies all tokens. A view for each change would
 * make a deploy cost the square of the ring's size. So a large ring pauses after each view, for a
 * time in proportion to its tokens, and the next view has all changes of that pause. A small ring
 * pauses only while it changes very often, because its views would otherwise fill the loop.
 *
 * <p><b>Threading:</b> confined to the loop, except for methods that say otherwise.
 */
public final class ApplicationRing {
  /** A tenth of a second for 1,000 instances of weight 1. */
  private static final Duration PAUSE_PER_TOKEN = Duration.ofNanos(200);

  /** A ring whose pause would be shorter is <i>small</i>. It has up to about 100 instances. */
  private static final Duration MIN_PAUSE = Duration.ofMillis(10);

  /** A small ring shows so many changes in each second at once. */
  private static final int VIEWS_WITHOUT_PAUSE = 20;

  private static final Duration MAX_PAUSE = Duration.ofMillis(500);

  private final World world;
  private final KvStore store;
  private final Key<RingDesc> key;
  private final Liveness liveness;
  private final LongSupplier nextIndex;
  private final DerivedRingStore derived;
  private final Journal journal;
  private final UnhealthyTimes unhealthy = new UnhealthyTimes();
  private final List<Runnable> listeners = new ArrayList<>();
  private final KvStore.Watch watch;
  private Follower follower;
  private RingDesc seen = RingDesc.EMPTY; // a stored value
  private RingDesc live = RingDesc.EMPTY; // the same without tombstones
  private Loop.@Nullable Timer pause;
  private long second; // of elapsed time, in which the last view was made
  private int viewsInSecond;

  /** Not null while a change waits for the end of the pause. Completes when the view has it. */
  private @Nullable CompletableFuture<Void> nextView;

  private volatile Ring ring;
  private volatile long index;
  private volatile boolean stopped;

  /** The parts that depend on the ring's options, and are replaced when those change. */
  private record Follower(RingWatcher watcher, LeaderCommands<Change, Effect> changes) {}

  /**
   * @param nextIndex returns a greater number each time, also for a later ring of the same name
   * @param log receives each event once
   */
  public ApplicationRing(
      World world,
      String name,
      KvStore store,
      Liveness liveness,
      LongSupplier nextIndex,
      Consumer<Event> log) {
    this.world = world;
    this.store = store;
    this.key = ApplicationRingCodec.key(name);
    this.liveness = liveness;
    this.nextIndex = nextIndex;
    this.derived = new DerivedRingStore(world.loop(), name, store);
    this.journal = new Journal(world.now(), log);
    journal.watch(world.now(), 0);
    this.follower = follow();
    this.ring = follower.watcher.ring();
    this.index = nextIndex.getAsLong();
    this.watch = store.watch(key, this::onValue);
  }

  private Follower follow() {
    RingWatcher watcher = new RingWatcher(world, derived.options(), derived, key, liveness);
    watcher.listen(this::onRing);
    var editor =
        new RingEditor(
            world, "", derived, key, watcher, watcher::ring, liveness, journal, null, null);
    return new Follower(
        watcher, new LeaderCommands<>(world, Optional::empty, editor, null, Effect::memory));
  }

  private void onValue(RingDesc value) {
    if (pause == null) {
      show(value);
      startPause();
    } else if (nextView == null) {
      nextView = new CompletableFuture<>();
    }
  }

  private void startPause() {
    Duration length = pauseAfterView();
    if (pause == null && !length.isZero()) {
      pause =
          world
              .loop()
              .after(
                  length,
                  () -> {
                    if (endPause()) {
                      startPause();
                    }
                  });
    }
  }

  private Duration pauseAfterView() {
    long now = Duration.ofNanos(world.nanoTime()).toSeconds();
    viewsInSecond = now == second ? viewsInSecond + 1 : 1;
    second = now;

    Duration length = PAUSE_PER_TOKEN.multipliedBy(ring.tokenCount());
    if (length.compareTo(MIN_PAUSE) < 0) {
      return viewsInSecond < VIEWS_WITHOUT_PAUSE ? Duration.ZERO : MIN_PAUSE;
    }
    return length.compareTo(MAX_PAUSE) < 0 ? length : MAX_PAUSE;
  }

  /** Shows the changes that have waited. Returns whether there were any. */
  private boolean endPause() {
    if (pause != null) {
      pause.cancel();
      pause = null;
    }
    CompletableFuture<Void> waiting = nextView;
    nextView = null;
    if (waiting == null) {
      return false;
    }
    try {
      show(value());
    } finally {
      waiting.complete(null);
    }
    return true;
  }

  /** Completes when the view has all that was written so far. */
  public CompletionStage<Void> shown() {
    return nextView == null ? CompletableFuture.completedFuture(null) : nextView;
  }

  private void show(RingDesc value) {
    derived.derive(withoutTombstones(value));
    if (derived.options().equals(ring.options())) {
      derived.tellWatchers();
    } else {
      follower.watcher.stop();
      follower = follow();
      onRing(follower.watcher.ring());
    }
  }

  private void onRing(Ring next) {
    Ring before = ring;
    ring = next;
    if (journal.add(InstanceChange.between(before, next), before, next)
        || !next.version().equals(before.version())) {
      announce();
    }
  }

  /** Raises the index and tells the listeners, for example because the ring has another leader. */
  public void announce() {
    index = nextIndex.getAsLong();
    List.copyOf(listeners).forEach(Runnable::run);
  }

  /** The current view. Any thread. */
  public Ring ring() {
    return ring;
  }

  /** Increases when instances, their states, their health or the leader change. Any thread. */
  public long index() {
    return index;
  }

  /** Newest first. Any thread. */
  public List<Event> events() {
    return journal.events();
  }

  /** Calls {@code listener} on the loop each time {@link #index} has increased. */
  public void listen(Runnable listener) {
    listeners.add(listener);
  }

  /** The value as it is gossiped: with tombstones, and without tokens. */
  public RingDesc value() {
    return store.get(key);
  }

  /** The instances of the {@link #value}. Its tombstones aren't read. */
  public List<InstanceDesc> instances() {
    return withoutTombstones(value()).entries();
  }

  private RingDesc withoutTombstones(RingDesc value) {
    Difference<RingDesc> change = seen.differenceTo(value);
    Stream<String> left =
        change.entries().entries().stream().filter(InstanceDesc::isTombstone).map(InstanceDesc::id);
    live =
        live.after(
            new Difference<>(
                RingDesc.of(change.entries().instances()),
                Stream.concat(change.dropped().stream(), left).toList()));
    seen = value;
    return live;
  }

  /** Writes an entry or a tombstone, dated so that it replaces the one that is known here. */
  public void write(InstanceDesc entry) {
    var _ = // gossip accepts every change of this node
        store.cas(
            key,
            value ->
                value.with(
                    entry.withTimestamp(
                        value.timestampFor(entry.id(), world.now()),
                        value.entry(entry.id()).map(InstanceDesc::sequence).orElse(0L) + 1)));
  }

  /** Adds an event to the journal. */
  public void note(String kind, String id, String text) {
    journal.add(new Event(world.now(), kind, id, text));
  }

  /** Records that {@code actor} has asked for a change of an instance. */
  public void noteRequest(String kind, String id, String what, String actor) {
    journal.add(Event.requested(world.now(), kind, id, what, actor));
  }

  public History history() {
    return journal.history();
  }

  /** See {@link LeaderCommands#submit}. */
  public CompletionStage<Result<Effect>> change(
      Change change, String id, List<String> baseVersions, String actor) {
    var _ = endPause(); // the change and its result need the latest view
    return follower.changes.submit(change, id, baseVersions, actor);
  }

  /** The instances that have been unhealthy for {@code time}. Must be called every few seconds. */
  public List<Instance> unhealthyFor(Duration time) {
    long nanos = world.nanoTime();
    unhealthy.update(ring, liveness, nanos);
    return ring.instances().stream()
        .filter(one -> unhealthy.of(one.id(), nanos).compareTo(time) >= 0)
        .toList();
  }

  /** Must be called when the liveness of a node has changed. */
  public void refresh(String node) {
    follower.watcher.refresh(node);
  }

  /** Stops following, and tells the listeners a last time. */
  public void stop() {
    var _ = endPause();
    stopped = true;
    watch.cancel();
    follower.watcher.stop();
    announce();
  }

  /** Any thread. */
  public boolean stopped() {
    return stopped;
  }
}
