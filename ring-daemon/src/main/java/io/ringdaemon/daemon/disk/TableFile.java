package io.ringdaemon.daemon.disk;

import io.ringdaemon.table.TableDisk;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A gossiped table in the data directory. Created off the loop, then confined to it. */
public final class TableFile<V> implements TableDisk<V> {
  private static final long MAX_BYTES = 32 << 20;

  /**
   * An older file is ignored. The limit is above a year, because forgetting a yearly job is worse
   * than bringing back a removed one.
   */
  private static final Duration MAX_AGE = Duration.ofDays(400);

  private final ValueFile<Copy<V>> file;
  private Optional<Copy<V>> atStart;
  private final Optional<Reserve> reserve;

  /** Reads the file, so it blocks. {@code awaited}: whether changes will wait for this disk. */
  public TableFile(
      World world,
      DataDir dir,
      String name,
      Function<Copy<V>, byte[]> encoder,
      Function<byte[], Copy<V>> decoder,
      boolean awaited) {
    this.file = new ValueFile<>(world, dir, name, encoder, decoder);
    this.atStart = file.load(MAX_AGE, MAX_BYTES).map(ValueFile.Saved::value);
    this.reserve = awaited ? Optional.of(new Reserve(dir, name)) : Optional.empty();
  }

  @Override
  public Optional<Copy<V>> atStart() {
    return atStart;
  }

  /** Begins with this copy if there was no usable file, and writes it. Before any other use. */
  public void createIfMissing(Copy<V> first) {
    if (atStart.isEmpty()) {
      atStart = Optional.of(first);
      var unused = flush(first); // failure() reports it
    }
  }

  @Override
  public void save(Copy<V> copy) {
    file.save(() -> copy);
  }

  /** The leader asks again after a failure, and then the reserve's space is free. */
  @Override
  public CompletionStage<Void> flush(Copy<V> copy) {
    return file.flush(() -> copy)
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                reserve.ifPresent(Reserve::release);
              }
            });
  }

  /** Why the last write failed; empty if it didn't. Any thread. */
  public Optional<String> failure() {
    return file.failure();
  }

  /** Whether a write has needed the reserve. Any thread. */
  public boolean usesReserve() {
    return reserve.filter(Reserve::released).isPresent();
  }

  public void stop() {
    file.stop();
  }
}
