package io.ringdaemon.feature.silences;

import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.time.World;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Silence;
import io.ringdaemon.web.http.Router;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Keeps the {@link SilenceTable} in gossip, or else beside the first ring in etcd or Consul, and in
 * the file {@code silences}. A daemon that only observes another program's store keeps it to
 * itself.
 *
 * <p><b>Threading:</b> confined to the loop, except for the public methods and {@link #write}.
 */
public final class Silences implements Feature {
  static final Summary SUMMARY = new Summary("Silences", "/silences", List.of());

  private record Shared(KvStore store, Key<SilenceTable> key) {
    Shared(KvStore store, String prefix) {
      this(store, new Key<>(prefix + "/silences", SilenceTable.CODEC));
    }
  }

  private final World world;
  private final Executor answers;
  private final CheckedLines file;
  private final Optional<Shared> shared;
  private volatile SilenceTable known;
  private CompletionStage<Void> saved = CompletableFuture.completedFuture(null);

  private Silences(
      NodeContext node, Optional<Shared> shared, CheckedLines file, SilenceTable known) {
    this.world = node.clusterWorld();
    this.answers = node.answers();
    this.file = file;
    this.shared = shared;
    this.known = known;
    if (known.isNeeded(world.now())) {
      var _ = share(known);
    }
    shared.ifPresent(it -> it.store.watch(it.key, this::learn));
  }

  /** Reads the file, so it blocks. */
  public static Silences start(NodeContext node, Collection<RingRuntime> rings) {
    var file = new CheckedLines(node.dataDir(), node.dataDir().resolve("silences"));
    SilenceTable saved = file.read(SilenceTable::ofLines);
    Optional<Shared> shared =
        node.gossip()
            .map(it -> new Shared(it.store(), "ring-daemon"))
            .or(() ->
                rings.stream()
                    .map(RingRuntime::store)
                    .filter(it ->
                        Objects.requireNonNull(node.config().rings().get(it.ring())).register())
                    .findFirst()
                    .map(it -> new Shared(it.store(), it.key())));
    return node.create(() -> new Silences(node, shared, file, saved));
  }

  private void learn(SilenceTable table) {
    known
        .merge(table)
        .change()
        .ifPresent(merged -> {
          known = merged;
          saved = file.write(merged.lines());
        });
  }

  private CompletionStage<SilenceTable> share(SilenceTable table) {
    return shared
        .map(it -> it.store.cas(it.key, held -> held.merge(table.corrected(world.now())).value()))
        .orElseGet(() -> CompletableFuture.completedFuture(table));
  }

  Instant now() {
    return world.now();
  }

  /** Those that haven't ended. */
  public List<Silence> active() {
    return known.active(world.now());
  }

  /**
   * Begins a silence, or ends one if its time is over. Completes with whether this host's disk has
   * it: a failing disk may be the very problem to silence.
   */
  CompletionStage<Boolean> write(Silence silence) {
    return CompletableFuture.completedFuture(silence)
        .thenComposeAsync(it -> share(known.with(it, world.now())), world.loop())
        .thenCompose(table -> {
          learn(table);
          return saved.handle((done, failure) -> failure == null);
        })
        .whenCompleteAsync((isSaved, failure) -> {}, answers);
  }

  @Override
  public Optional<Summary> summary() {
    return Optional.of(SUMMARY).filter(any -> !active().isEmpty());
  }

  @Override
  public void routes(Router router, DaemonState state) {
    new SilenceRoutes(this, state).addTo(router);
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
