package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.disk.Reserve;
import io.ringdaemon.daemon.disk.ValueFile;
import io.ringdaemon.job.JobCodec;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The jobs of a gossip ring in the data directory. Created off the loop, then confined to it. */
final class JobFile implements TableDisk<JobTable> {
  private static final long MAX_BYTES = 32 << 20;

  /** A removed job that returns does less harm than a yearly one that is forgotten. */
  private static final Duration MAX_AGE = Duration.ofDays(400);

  private final ValueFile<Copy<JobTable>> file;
  private final Optional<Copy<JobTable>> atStart;
  private final Optional<Reserve> reserve;

  /** Reads the file, so it blocks. {@code awaited}: whether jobs will wait for this disk. */
  JobFile(World world, DataDir dir, String name, boolean awaited) {
    this.file = new ValueFile<>(world, dir, name, JobCodec::encodeCopy, JobCodec::decodeCopy);
    this.atStart = file.load(MAX_AGE, MAX_BYTES).map(ValueFile.Saved::value);
    this.reserve = awaited ? Optional.of(new Reserve(dir, name)) : Optional.empty();
  }

  @Override
  public Optional<Copy<JobTable>> atStart() {
    return atStart;
  }

  @Override
  public void save(Copy<JobTable> copy) {
    file.save(() -> copy);
  }

  /** The leader asks again after a failure, and then the reserve's space is free. */
  @Override
  public CompletionStage<Void> flush(Copy<JobTable> copy) {
    return file.flush(() -> copy)
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                reserve.ifPresent(Reserve::release);
              }
            });
  }

  /** Why the last write failed; empty if it didn't. Any thread. */
  Optional<String> failure() {
    return file.failure();
  }

  /** Whether a write has needed the reserve. Any thread. */
  boolean usesReserve() {
    return reserve.filter(Reserve::released).isPresent();
  }

  void stop() {
    file.stop();
  }
}
