package io.ringdaemon.pool;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.proto.SnapshotEntry;
import io.ringdaemon.proto.SnapshotPart;
import io.ringdaemon.proto.SnapshotResult.Effect;
import io.ringdaemon.snapshot.internal.SnapshotRefusedException;
import io.ringdaemon.snapshot.internal.SnapshotTable;
import io.ringdaemon.time.World;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Pools or elections in a snapshot. It has each pool's list and settings, which are restored by an
 * ordinary edit. Of elections it has only the highest epoch, because their candidates create them.
 */
record PoolSnapshots(World world, PoolKind kind, PoolKeeper keeper)
    implements SnapshotTable<PoolTable> {
  /** The name of the tombstone that keeps the highest epoch in an empty table. */
  private static final String TOMBSTONE = "snapshot";

  @Override
  public CompletionStage<PoolTable> committed() {
    keeper.start();
    return keeper.store().committed();
  }

  @Override
  public TimeUnit unit() {
    return TimeUnit.MILLISECONDS;
  }

  @Override
  public long highest(PoolTable table) {
    return table.highestVersion();
  }

  /**
   * Small pools come first. Otherwise others could take their room, and a full table might not fit
   * again.
   */
  @Override
  public long version(PoolTable table, String name) {
    return table.pool(name).version();
  }

  @Override
  public Stream<SnapshotEntry> entries(PoolTable table) {
    List<Pool> pools =
        table.pools().stream()
            .filter(pool -> kind == PoolKind.POOL && !pool.isClosing())
            .sorted(Comparator.comparing(Pool::isLarge))
            .toList();
    return pools.stream().map(PoolSnapshots::entry);
  }

  private static SnapshotEntry entry(Pool pool) {
    ItemList list = pool.known().listed();
    int items = list.names().size();
    PoolSettings settings = pool.settings();
    return SnapshotEntry.newBuilder()
        .setName(pool.name())
        .setContent(list.asEdit().toByteString())
        .setSummary(
            items
                + (items == 1 ? " item" : " items")
                + (list.hasData() ? " with data" : "")
                + (settings.getPaused() ? ", paused" : "")
                + (Settings.affectPlacement(settings) ? ", " + Settings.options(settings) : ""))
        .setSettings(Settings.areDefault(settings) ? ByteString.EMPTY : settings.toByteString())
        .build();
  }

  @Override
  public Trial<PoolTable> check(PoolTable table, SnapshotPart part, boolean replace) {
    Map<String, Effect> effects = new HashMap<>();
    PoolTable next = table;
    for (SnapshotEntry entry : part.getEntriesList()) {
      PoolRequest request = request(entry);
      Pool pool = next.pool(entry.getName());
      Effect effect = effect(pool, request.getEdit());
      effects.put(pool.name(), effect);
      if (SnapshotTable.writes(effect, replace)) {
        PoolDraft draft =
            new PoolDraft(
                new PoolPolicy(),
                new Room(next, pool.name(), pool.isLarge()),
                0,
                pool.version() + 1);
        requireDone(
            pool,
            keeper.store().withoutGossip().refusal(kind).orElseGet(() -> draft.apply(request)));
        next = next.with(new PoolEntry(draft.build(0)));
      }
    }
    return new Trial<>(next, effects);
  }

  @Override
  public CompletionStage<Map<String, Effect>> restore(
      SnapshotPart part, boolean replace, String actor) {
    Map<String, Effect> effects = new HashMap<>();
    CompletionStage<?> done =
        committed().thenCompose(table -> raiseVersions(table, part.getHighest()));
    for (SnapshotEntry entry : part.getEntriesList()) {
      done =
          done.thenCompose(before -> committed())
              .thenCompose(table ->
                  restoreList(
                      table.pool(entry.getName()),
                      request(entry).toBuilder().setActor(actor),
                      replace))
              .thenAccept(effect -> effects.put(entry.getName(), effect));
    }
    return done.thenApply(all -> effects);
  }

  private CompletionStage<Effect> restoreList(
      Pool pool, PoolRequest.Builder request, boolean replace) {
    Effect effect = effect(pool, request.getEdit());
    if (!SnapshotTable.writes(effect, replace)) {
      return CompletableFuture.completedFuture(effect);
    }
    request.getEditBuilder().setVerb(replace ? PoolEdit.Verb.SET : PoolEdit.Verb.CREATE);
    return keeper
        .submit(request.build())
        .thenApply(result -> {
          requireDone(pool, result);
          if (!result.hasChange()) {
            throw new IllegalStateException("somebody has just created the pool " + pool.name());
          }
          return effect;
        });
  }

  /** An epoch is a version of its pool, and a new pool begins above all versions in the table. */
  private CompletionStage<?> raiseVersions(PoolTable table, long highest) {
    if (table.pools().isEmpty() && table.highestVersion() < highest) {
      StoredTable main = keeper.store().main();
      Pool last = new Pool(PoolRecord.newBuilder().setIndex(highest).build());
      Pool entry = main.latest().pool(TOMBSTONE);
      if (entry.isRemoved()) {
        return main.remove(entry, last, world.now().getEpochSecond())
            .thenApply(SnapshotTable::done);
      }
      throw new IllegalStateException("the pool " + TOMBSTONE + " is being changed");
    }
    return CompletableFuture.allOf(
        table.pools().stream()
            .filter(pool -> pool.version() < highest)
            .map(pool ->
                keeper
                    .raiseVersion(pool, highest)
                    .thenAccept(result -> requireDone(pool, result))
                    .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  private PoolRequest request(SnapshotEntry entry) {
    PoolEdit saved =
        ProtobufLimit.parse(entry.getContent().toByteArray(), PoolEdit.getDefaultInstance());
    PoolSettings settings =
        ProtobufLimit.parse(entry.getSettings().toByteArray(), PoolSettings.getDefaultInstance());
    if (kind != PoolKind.POOL
        || !Settings.columns(settings).stream().allMatch(Settings::isName)
        || !PoolLimits.isPoolName(entry.getName())
        || !PoolCodec.isValid(saved.getItemsList(), saved.getDataList().asByteStringList())) {
      throw new MalformedValueException("a list with an invalid name or item");
    }
    return PoolRequest.newBuilder()
        .setPool(entry.getName())
        .setEdit(
            PoolEdit.newBuilder()
                .setForce(true)
                .setSettings(settings.toBuilder().setWhole(true))
                .addAllItems(saved.getItemsList())
                .addAllData(saved.getDataList()))
        .build();
  }

  private static Effect effect(Pool pool, PoolEdit edit) {
    if (pool.isRemoved() || pool.isClosing()) {
      return Effect.NEW;
    }
    ItemList list = pool.known().listed();
    ItemList edited = list.edited(edit);
    return edited.names().equals(list.names())
            && edited.asMap().equals(list.asMap())
            && Settings.areSame(pool.settings(), edit.getSettings())
        ? Effect.SAME
        : Effect.DIFFERENT;
  }

  private static void requireDone(Pool pool, PoolResult result) {
    if (result.getDecision() == PoolResult.Decision.WAIT) {
      throw new IllegalStateException(result.getReason());
    }
    if (result.getDecision() != PoolResult.Decision.DONE) {
      throw new SnapshotRefusedException(
          "The pool %s can't be restored. %s".formatted(pool.name(), result.getReason()));
    }
  }
}
