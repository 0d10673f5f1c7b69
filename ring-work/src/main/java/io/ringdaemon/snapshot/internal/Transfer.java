package io.ringdaemon.snapshot.internal;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.proto.SnapshotEntry;
import io.ringdaemon.proto.SnapshotPart;
import io.ringdaemon.proto.SnapshotRequest;
import io.ringdaemon.proto.SnapshotResult;
import io.ringdaemon.proto.SnapshotResult.Effect;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Reads, checks or restores one table, in steps that each fit into a message. A read keeps the
 * version with which it began, so it shows one moment although the table goes on changing. A
 * restore keeps none, so the data that it replaces can be freed.
 *
 * <p>Confined to the loop. <b>Bounds:</b> one version of the table, and {@link #MAX_PART}.
 */
final class Transfer<V> {
  /** Holds the longest list of a pool. */
  private static final int MAX_PART = 5 << 20;

  /** Daemons use no clock that is further off, and refuse epochs that are twice as far ahead. */
  private static final Duration MAX_AHEAD = Duration.ofHours(12);

  private final World world;
  private final SnapshotTable<V> table;
  private final SnapshotRequest.Action action;
  private final Iterator<SnapshotEntry> unread;
  private @Nullable V version; // of a check, with the parts so far
  private ByteString unsent;
  private ByteString received = ByteString.EMPTY;

  Transfer(World world, SnapshotTable<V> table, SnapshotRequest.Action action, V committed) {
    this.world = world;
    this.table = table;
    this.action = action;
    this.version = action == SnapshotRequest.Action.CHECK ? committed : null;
    this.unread =
        action == SnapshotRequest.Action.READ
            ? table.entries(committed).iterator()
            : Collections.emptyIterator();
    this.unsent =
        SnapshotPart.newBuilder().setHighest(table.highest(committed)).build().toByteString();
  }

  CompletionStage<SnapshotResult> next(SnapshotRequest step) {
    if (step.getAction() != action) {
      throw new SnapshotRefusedException("All steps of a transfer must have the same action.");
    }
    if (action == SnapshotRequest.Action.READ) {
      return CompletableFuture.completedFuture(read());
    }
    received = received.concat(step.getData());
    if (received.size() > MAX_PART) {
      throw new SnapshotRefusedException("An entry of the snapshot exceeds 5 MiB.");
    }
    if (step.getMore()) {
      return CompletableFuture.completedFuture(SnapshotResult.getDefaultInstance());
    }
    SnapshotPart part = takePart();
    return switch (action) {
      case CHECK -> CompletableFuture.completedFuture(check(part, step.getReplace()));
      case RESTORE ->
          table.restore(part, step.getReplace(), step.getActor()).thenApply(Transfer::result);
      default ->
          throw new SnapshotRefusedException("The leader doesn't know this request. Upgrade it.");
    };
  }

  /** Protobuf reads messages that follow each other as one, so each entry can be encoded alone. */
  private SnapshotResult read() {
    while (unsent.size() < SnapshotPort.MAX_SLICE && unread.hasNext()) {
      unsent =
          unsent.concat(SnapshotPart.newBuilder().addEntries(unread.next()).build().toByteString());
    }
    int length = Math.min(SnapshotPort.MAX_SLICE, unsent.size());
    // A view would keep its whole entry in memory for as long as the result is remembered.
    ByteString slice = ByteString.copyFrom(unsent.substring(0, length).asReadOnlyByteBuffer());
    unsent = unsent.substring(length);
    return SnapshotResult.newBuilder()
        .setData(slice)
        .setMore(!unsent.isEmpty() || unread.hasNext())
        .build();
  }

  private SnapshotPart takePart() {
    SnapshotPart part =
        ProtobufLimit.parse(received.toByteArray(), SnapshotPart.getDefaultInstance());
    received = ByteString.EMPTY;
    Instant highest = Instant.ofEpochMilli(table.unit().toMillis(part.getHighest()));
    if (highest.isAfter(world.now().plus(MAX_AHEAD))) {
      throw new SnapshotRefusedException(
          "The snapshot has epochs of %s, more than 12 hours ahead of this cluster's time, %s. New epochs couldn't exceed them. Check the clocks."
              .formatted(highest, world.now()));
    }
    return part;
  }

  private SnapshotResult check(SnapshotPart part, boolean replace) {
    V before = Objects.requireNonNull(version);
    SnapshotTable.Trial<V> trial = table.check(before, part, replace);
    version = trial.table();
    SnapshotResult.Builder result = result(trial.effects()).toBuilder();
    trial
        .effects()
        .forEach((name, effect) -> {
          if (SnapshotTable.writes(effect, replace)) {
            result.putVersions(name, table.version(before, name));
          }
        });
    return result.build();
  }

  private static SnapshotResult result(Map<String, Effect> effects) {
    return SnapshotResult.newBuilder().putAllEffects(effects).build();
  }
}
