package io.ringdaemon.store.multi;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.kv.Watchers;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Combines two stores, so that rings can be moved from one to the other while they are in use. The
 * primary is read and written. With mirroring, changes also go to the secondary, and both are
 * compared regularly. The primary can be changed at run time: the new one first gets what the old
 * one holds, so that no instance is lost.
 *
 * <p><b>Guarantees:</b> a mirrored change is merged, including removals and deletions. Entries that
 * only the secondary has are kept, because another node may have switched earlier. <b>Differs</b>
 * from dskit, which overwrites the secondary and doesn't mirror deletions.
 *
 * <p><b>Threading:</b> confined to the loop; {@link #trouble} from any thread. <b>Bounds:</b> for
 * each key one mirrored write, and one that waits. Failed writes are counted, and repaired by the
 * next comparison.
 */
public final class MultiKvStore implements KvStore {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");
  private static final Duration COMPARE = Duration.ofSeconds(30);

  /** Which store is primary, and whether changes are mirrored to the other. */
  public record Settings(String primary, boolean mirror, Duration mirrorTimeout) {}

  private final World world;
  private final Map<String, KvStore> stores;
  private final LongAdder mirrored;
  private final LongAdder failures;
  private final Map<String, Watched<?>> watched = new TreeMap<>();
  private volatile Settings settings;
  private boolean switching;

  private static final class Watched<V extends Mergeable<V>> {
    private final Key<V> key;
    private final Watchers<V> watchers;
    private Watch primaryWatch;
    private boolean mirroring;
    private boolean mirrorAgain;

    private Watched(World world, Key<V> key, KvStore primary) {
      this.key = key;
      this.watchers = new Watchers<>(world.loop());
      this.primaryWatch = primary.watch(key, watchers::tell);
    }

    private void follow(KvStore primary) {
      primaryWatch.cancel();
      primaryWatch = primary.watch(key, watchers::tell);
    }
  }

  /** {@code stores}: the two stores, by the names used in {@code settings}. */
  public MultiKvStore(
      World world, Map<String, KvStore> stores, Settings settings, Metrics metrics) {
    this.world = world;
    this.stores = new LinkedHashMap<>(stores);
    this.settings = settings;
    this.mirrored =
        metrics.counter(
            "ring_daemon_multi_mirrored_writes_total", "Changes brought to the secondary store");
    this.failures =
        metrics.counter(
            "ring_daemon_multi_mirror_failures_total",
            "Changes the secondary store refused; they are retried at the next comparison");
    PeriodicTask.start(world, COMPARE, 0.2, this::compare);
  }

  public List<KvStore> stores() {
    return List.copyOf(stores.values());
  }

  private KvStore primary() {
    return store(settings.primary());
  }

  private KvStore store(String name) {
    KvStore store = stores.get(name);
    if (store == null) {
      throw new IllegalStateException("no store " + name + " among " + stores.keySet());
    }
    return store;
  }

  private KvStore secondary() {
    return stores.entrySet().stream()
        .filter(store -> !store.getKey().equals(settings.primary()))
        .findFirst()
        .orElseThrow()
        .getValue();
  }

  /** Which store is primary, and whether it is mirrored. Any thread. */
  public Settings settings() {
    return settings;
  }

  @Override
  public <V extends Mergeable<V>> V get(Key<V> key) {
    return primary().get(key);
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> cas(Key<V> key, UnaryOperator<V> update) {
    Watched<V> known = watched(key);
    return primary()
        .cas(key, update)
        .thenApply(written -> {
          mirror(known);
          return written;
        });
  }

  @Override
  public <V extends Mergeable<V>> CompletionStage<V> latest(Key<V> key) {
    return primary().latest(key);
  }

  @Override
  public CompletionStage<Void> delete(Key<?> key) {
    KvStore other = secondary();
    return primary()
        .delete(key)
        .thenCompose(done ->
            settings.mirror()
                ? countResult(other.delete(key))
                : CompletableFuture.completedFuture(null));
  }

  @Override
  public CompletionStage<List<String>> list(String prefix) {
    return primary().list(prefix);
  }

  @Override
  public <V extends Mergeable<V>> Watch watch(Key<V> key, Consumer<V> watcher) {
    Watched<V> known = watched(key);
    Watch watch = known.watchers.add(watcher);
    watcher.accept(primary().get(key));
    return watch;
  }

  @Override
  public CompletionStage<Void> firstContact() {
    return primary().firstContact();
  }

  @Override
  public Optional<StoreTrouble> trouble(String key) {
    return primary().trouble(key);
  }

  @Override
  public Optional<String> clockTrouble() {
    return primary().clockTrouble();
  }

  @Override
  public void onEpoch(long epoch) {
    primary().onEpoch(epoch);
  }

  @Override
  public Optional<String> awaitedValues() {
    return primary().awaitedValues();
  }

  @Override
  public Optional<String> clusterTrouble() {
    return primary().clusterTrouble();
  }

  @SuppressWarnings("unchecked") // a key's name and codec belong together
  private <V extends Mergeable<V>> Watched<V> watched(Key<V> key) {
    assert world.loop().inside() : "outside the loop";
    return (Watched<V>)
        watched.computeIfAbsent(key.name(), name -> new Watched<>(world, key, primary()));
  }

  private void compare() {
    watched.values().forEach(this::mirror);
  }

  /** Merges the primary's value, including tombstones, into the secondary. One write at a time. */
  private <V extends Mergeable<V>> void mirror(Watched<V> entry) {
    if (!settings.mirror()) {
      return;
    }
    if (entry.mirroring) {
      entry.mirrorAgain = true;
      return;
    }
    entry.mirroring = true;
    entry.mirrorAgain = false;
    countResult(copy(entry, primary(), secondary()))
        .thenRun(() -> {
          entry.mirroring = false;
          if (entry.mirrorAgain) {
            mirror(entry);
          }
        });
  }

  private static <V extends Mergeable<V>> CompletionStage<Void> copy(
      Watched<V> entry, KvStore from, KvStore to) {
    V known = from.get(entry.key);
    return to.cas(entry.key, held -> held.merge(known).value()).thenApply(done -> null);
  }

  /** Counts whether a write succeeded within the time limit. Never fails. */
  @SuppressWarnings("NullAway") // Void
  private CompletionStage<Void> countResult(CompletionStage<Void> write) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    CompletableFuture<Void> writing = write.toCompletableFuture();
    Loop.Timer limit =
        world
            .loop()
            .after(
                settings.mirrorTimeout(),
                () ->
                    writing.completeExceptionally(
                        new IllegalStateException("took longer than mirror_timeout")));
    var _ =
        writing.whenComplete((done, failure) -> {
          limit.cancel();
          (failure == null ? mirrored : failures).increment();
          if (failure != null) {
            LOG.log(Level.DEBUG, "writing a change to the secondary store failed", failure);
          }
          ended.complete(null);
        });
    return ended;
  }

  /** Whether {@code name} is one of the two stores. */
  public boolean has(String name) {
    return stores.containsKey(name);
  }

  /**
   * Changes the primary store, or whether changes are mirrored. Completes when the change is in
   * effect. If the new primary doesn't accept the old one's values, it fails and changes nothing.
   */
  public CompletionStage<Void> use(Settings next) {
    assert world.loop().inside() : "outside the loop";
    KvStore to = store(next.primary());
    if (next.primary().equals(settings.primary())) {
      settings = next;
      return CompletableFuture.completedFuture(null);
    }
    if (switching) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("the stores are being switched already"));
    }
    switching = true;
    CompletionStage<Void> all = CompletableFuture.completedFuture(null);
    for (Watched<?> entry : watched.values()) {
      all = all.runAfterBoth(copy(entry, primary(), to), () -> {});
    }
    return all.whenComplete((done, failure) -> {
      switching = false;
      if (failure != null) {
        LOG.log(
            Level.WARNING,
            "The primary store stays {0}, because copying its values to {1} has failed: {2}",
            settings.primary(),
            next.primary(),
            failure.getMessage());
        return;
      }
      LOG.log(
          Level.INFO,
          "The primary store has changed. from={0} to={1}",
          settings.primary(),
          next.primary());
      settings = next;
      watched.values().forEach(entry -> entry.follow(to));
    });
  }
}
