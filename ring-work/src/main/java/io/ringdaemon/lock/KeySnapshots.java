package io.ringdaemon.lock;

import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Difference;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.lock.internal.Capacity;
import io.ringdaemon.lock.internal.StrongTable;
import io.ringdaemon.proto.LockKey;
import io.ringdaemon.proto.SnapshotEntry;
import io.ringdaemon.proto.SnapshotPart;
import io.ringdaemon.proto.SnapshotResult.Effect;
import io.ringdaemon.snapshot.internal.SnapshotRefusedException;
import io.ringdaemon.snapshot.internal.SnapshotTable;
import io.ringdaemon.table.SharedTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The keys of a ring's locks in a snapshot. It has no sessions, and only the names of the keys that
 * they held.
 */
record KeySnapshots(LockContext context, LockKeeper keeper) implements SnapshotTable<LockTable> {
  /** The ID of the tombstone that keeps the highest index if no key is written. */
  private static final String TOMBSTONE = LockEntry.session("snapshot");

  private static final int MAX_VALUE = 512 << 10;

  private record Plan(LockTable table, LockTable changes, Map<String, Effect> effects) {}

  @Override
  public CompletionStage<LockTable> committed() {
    return keeper
        .<LockTable>apply(
            state -> SharedTable.Outcome.unchanged(state.table(), state), table -> LockTable.EMPTY)
        .thenApply(SnapshotTable::done);
  }

  @Override
  public TimeUnit unit() {
    return TimeUnit.MICROSECONDS;
  }

  @Override
  public long highest(LockTable table) {
    return table.index();
  }

  @Override
  public long version(LockTable table, String name) {
    return table.entry(LockEntry.key(name)).map(LockEntry::index).orElse(0L);
  }

  @Override
  public Stream<SnapshotEntry> entries(LockTable table) {
    return table.keys("").stream()
        .filter(entry -> !entry.isTombstone())
        .map(entry -> entry(entry.name(), (LockedKey) entry.content()));
  }

  private static SnapshotEntry entry(String name, LockedKey key) {
    SnapshotEntry.Builder entry = SnapshotEntry.newBuilder().setName(name);
    if (key.isHeld()) {
      return entry.setHeld(true).setSummary("held, so it is left out").build();
    }
    LockKey saved =
        LockKey.newBuilder()
            .setValue(key.value())
            .setFlags(key.flags())
            .setLockIndex(key.lockIndex())
            .build();
    return entry
        .setContent(saved.toByteString())
        .setSummary(key.value().size() + (key.value().size() == 1 ? " byte" : " bytes"))
        .build();
  }

  @Override
  public Trial<LockTable> check(LockTable table, SnapshotPart part, boolean replace) {
    Plan plan = plan(table, part, replace, Math.max(table.index(), part.getHighest()) + 1);
    return new Trial<>(plan.table, plan.effects);
  }

  @Override
  public CompletionStage<Map<String, Effect>> restore(
      SnapshotPart part, boolean replace, String actor) {
    return keeper
        .<Plan>edit(
            SharedTable.Rule.atMostOnce(state -> {
              Plan plan =
                  plan(state.table(), part, replace, keeper.nextIndexAbove(part.getHighest()));
              return new SharedTable.Outcome<>(plan, plan.table, plan.changes, Map.of());
            }),
            Plan::changes)
        .thenApply(result -> SnapshotTable.done(result).effects);
  }

  private Plan plan(LockTable table, SnapshotPart part, boolean replace, long index) {
    List<LockEntry> written = new ArrayList<>();
    Map<String, Effect> effects = new HashMap<>();
    for (SnapshotEntry entry : part.getEntriesList()) {
      LockKey saved =
          ProtobufLimit.parse(entry.getContent().toByteArray(), LockKey.getDefaultInstance());
      if (entry.getHeld()
          || entry.getName().length() > LockTableCodec.MAX_KEY
          || saved.getValue().size() > MAX_VALUE
          || !DateLimit.isTime(saved.getLockIndex())) {
        throw new MalformedValueException("a key that is held, or too large");
      }
      Effect effect = table.key(entry.getName()).map(key -> effect(key, saved)).orElse(Effect.NEW);
      effects.put(entry.getName(), effect);
      if (SnapshotTable.writes(effect, replace)) {
        written.add(restored(table, entry.getName(), saved, index));
      }
    }
    if (written.isEmpty() && table.index() >= part.getHighest()) {
      return new Plan(table, LockTable.EMPTY, effects);
    }
    LockTable changes =
        LockTable.of(
            written.isEmpty()
                ? List.of(new LockEntry(TOMBSTONE, index, new LockEntry.Removed(0)))
                : written);
    LockTable next = table.after(new Difference<>(changes, List.of()));
    if (next.totals().bytes() > table.totals().bytes()) {
      requireRoom(next);
    }
    SnapshotTable.requireFit(keeper.shared().tooLarge(next, 1));
    return new Plan(next, changes, effects);
  }

  private static Effect effect(LockedKey key, LockKey saved) {
    if (key.value().equals(saved.getValue()) && key.flags() == saved.getFlags()) {
      return Effect.SAME;
    }
    return key.isHeld() ? Effect.IN_USE : Effect.DIFFERENT;
  }

  /** A key that exists keeps its creation and its lock-delay, as with any write. */
  private static LockEntry restored(LockTable table, String name, LockKey saved, long index) {
    String id = LockEntry.key(name);
    Optional<LockedKey> before = table.key(name);
    return new LockEntry(
        id,
        index,
        new LockedKey(
            saved.getValue(),
            saved.getFlags(),
            "",
            Math.max(saved.getLockIndex(), before.map(LockedKey::lockIndex).orElse(0L)),
            before.map(LockedKey::createIndex).orElse(index),
            table.entry(id).map(it -> LockRules.delayedUntil(it.content())).orElse(0L)));
  }

  /**
   * Keys that were ever acquired may use the reserve for elections, because they may have done so
   * when they were saved.
   */
  private void requireRoom(LockTable after) {
    LockTable plain =
        LockTable.of(
            after.entries().stream()
                .filter(it -> it.content() instanceof LockedKey key && key.lockIndex() == 0)
                .toList());
    boolean strong = keeper.mode() != StrongTable.Mode.ADVISORY;
    if (strong && !(Capacity.fits(plain) && Capacity.fitsWithReserve(after))) {
      throw new SnapshotRefusedException(
          "The snapshot's keys don't fit: with locks.strong, all sessions and keys may take %s here. Remove keys of this cluster, or use advisory locks."
              .formatted(Capacity.TEXT));
    }
    LockRules rules = new LockRules(context.maxMemory());
    if (!strong && (rules.isFull(plain, false) || rules.isFull(after, true))) {
      throw new SnapshotRefusedException(
          "The snapshot's keys don't fit: all sessions and keys may take %d KiB of memory here. Remove keys of this cluster, or raise -Xmx in JAVA_OPTS on all hosts."
              .formatted(context.maxMemory() >> 10));
    }
  }
}
