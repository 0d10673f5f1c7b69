package io.ringdaemon.daemon.warnings;

import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.runtime.StoreCredentials;
import io.ringdaemon.daemon.runtime.Stores;
import io.ringdaemon.store.RemoteKvStore;
import io.ringdaemon.store.StoreNote;
import io.ringdaemon.store.etcd.EtcdSpace;
import io.ringdaemon.store.etcd.SpaceWatch;
import io.ringdaemon.time.Loop;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.http.Router;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/**
 * Warns that etcd or Consul was restored or changed by hand, that new credentials can't be used,
 * and that etcd fills up with old revisions. Each warning names the step that ends it. Any thread.
 */
public final class StoreWarnings implements Feature {
  private record Noted(
      RingStore ring,
      String store,
      StoreNote note,
      BiFunction<Noted, Map<String, Instant>, Finding> warning) {}

  private final Loop loop;
  private final StoreCredentials credentials;
  private final List<Noted> notes = new ArrayList<>();
  private final List<RestoreWatch> watches = new ArrayList<>();

  /** By the name of the store. */
  private final Map<String, SpaceWatch> spaces = new LinkedHashMap<>();

  /** Reads files, so not on the loop. Must be called before the rings start. */
  public StoreWarnings(NodeContext node, Collection<RingStore> rings, Stores stores) {
    this.credentials = stores.credentials();
    this.loop = node.world().loop();
    rings.forEach(ring -> watchForRestores(node, ring));
    stores.etcds().forEach(etcd -> spaces.computeIfAbsent(etcd.name(), name -> etcd.watchSpace()));
  }

  private void watchForRestores(NodeContext node, RingStore ring) {
    CheckedLines file =
        new CheckedLines(node.dataDir(), node.dataDir().resolve(ring.ring() + ".seen"));
    if (!(ring.store() instanceof RemoteKvStore store)) {
      var _ = node.dataDir().delete(file.file()); // the ring has moved, or is moving
      return;
    }
    notes.add(
        new Noted(
            ring,
            store.name(),
            node.create(() -> store.restoreNote(ring.key())),
            StoreWarnings::restored));
    if (node.config().memberlist().joinThroughStore()) {
      notes.add(
          new Noted(
              ring,
              store.name(),
              node.create(() -> store.damageNote(ring.key())),
              StoreWarnings::damaged));
    }
    RingConfig options = Objects.requireNonNull(node.config().rings().get(ring.ring()));
    if (options.register()) { // an observer writes nothing into another program's store
      String id = options.instanceIdOr(node.self().name());
      List<String> saved = file.read();
      watches.add(
          node.create(() -> new RestoreWatch(ring.world(), store, ring.key(), id, file, saved)));
    }
  }

  @Override
  public Optional<Summary> summary() {
    List<Finding> problems = new ArrayList<>(credentials.findings());
    for (Noted noted : notes) {
      Map<String, Instant> lines = noted.note().lines();
      if (!lines.isEmpty()) {
        problems.add(noted.warning().apply(noted, lines));
      }
    }
    spaces.forEach((store, watch) ->
        watch.fillingUp().ifPresent(space -> problems.add(fillingUp(store, space))));
    return problems.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Store", "/docs/store-failures.md", problems));
  }

  private static Finding restored(Noted noted, Map<String, Instant> lines) {

    return new Finding(
        ProblemCode.STORE_RESTORED,
        Finding.Level.WARNING,
        "store restored",
        "The store of ring %s was restored or emptied: %s. Noticed at %s. What went back: %s."
            .formatted(
                noted.ring().ring(),
                noted.store(),
                Collections.max(lines.values()),
                String.join("; ", lines.keySet())),
        "Daemons that kept running write back the jobs and locks that they have seen. All other"
            + " changes since the backup are lost. If no daemon kept running, work can run twice.",
        "Check your jobs, pauses and locks. To start afresh on purpose, see docs/store-failures.md, \"After a restore\". "
            + howToEnd(noted));
  }

  private static Finding damaged(Noted noted, Map<String, Instant> lines) {
    return new Finding(
        ProblemCode.STORE_EDITED,
        Finding.Level.WARNING,
        "store edited",
        "Somebody has deleted or changed entries of ring %s in %s. Noticed at %s, in %s."
            .formatted(
                noted.ring().ring(),
                noted.store(),
                Collections.max(lines.values()),
                String.join("; ", lines.keySet())),
        "Only the leader may change these keys, so it undoes such changes from its copy.",
        "Check your pools and jobs, and change them only with \"ring-daemon pool\" and \"jobs\". "
            + howToEnd(noted));
  }

  private static String howToEnd(Noted noted) {
    String delete =
        noted.ring().kvstore().store() == Store.ETCD ? "etcdctl del " : "consul kv delete ";
    return "Then end this warning on all hosts: " + delete + quoted(noted.note().key());
  }

  /** As one word for a shell. */
  private static String quoted(String key) {
    return key.matches("[\\w./-]+") ? key : "'" + key.replace("'", "'\\''") + "'";
  }

  private static Finding fillingUp(String store, EtcdSpace space) {
    return new Finding(
        ProblemCode.STORE_FILLING,
        Finding.Level.WARNING,
        "etcd fills up",
        "%s %s: it keeps %,d old revisions, and uses %d%% of its quota of %,d MiB."
            .formatted(
                store,
                space.compactedAt() > 0 ? "is compacted too seldom" : "is never compacted",
                space.oldRevisions(),
                Math.round(100 * space.share()),
                space.quota() >> 20),
        "When it is full, it refuses the writes of all its users, and leaders and jobs stop.",
        "Start its members with --auto-compaction-retention=10m, or another time that fits its"
            + " quota. This warning ends after the next compaction.");
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    spaces.values().forEach(SpaceWatch::stop);
    return CompletableFuture.supplyAsync(this::stopWatches, loop).thenCompose(saved -> saved);
  }

  private CompletionStage<Void> stopWatches() {
    return CompletableFuture.allOf(
        watches.stream()
            .map(watch -> watch.stop().toCompletableFuture())
            .toArray(CompletableFuture[]::new));
  }
}
