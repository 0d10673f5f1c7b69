package io.ringdaemon.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Hands out turns in a unit test, without a daemon. Time passes only in {@link #advance}. Any
 * thread.
 */
public final class FakeJobs {
  /** A run that has ended, with what its task has thrown. */
  public record Run(String job, Optional<Throwable> failure) {}

  private final Map<String, Duration> lastTurns = new HashMap<>();
  private final Set<String> running = new HashSet<>();
  private final List<Run> runs = new ArrayList<>();
  private Duration now = Duration.ZERO;

  public FakeJobs() {
    FakeRules.announce(FakeJobs.class, "runs every job");
  }

  /** As {@link Once#of}. Each result stands for one process; its options are ignored. */
  public Once once(String name, Duration every) {
    return new Once(name, every, Optional.of(() -> new FakeTurn(name, every)));
  }

  public synchronized void advance(Duration time) {
    now = now.plus(time);
  }

  /** The oldest first. */
  public synchronized List<Run> runs() {
    return List.copyOf(runs);
  }

  private final class FakeTurn implements Once.Turn {
    private final String name;
    private final Duration every;

    FakeTurn(String name, Duration every) {
      this.name = name;
      this.every = every;
    }

    @Override
    public boolean take() throws IOException {
      try {
        FakeRules.checkJob(name);
      } catch (IllegalArgumentException invalid) {
        throw new IOException(invalid.getMessage(), invalid);
      }
      synchronized (FakeJobs.this) {
        // As at a daemon, the caller's period counts, not that of the last run.
        Duration last = lastTurns.get(name);
        Duration turn = every.multipliedBy(5).dividedBy(6);
        if ((last != null && now.minus(last).compareTo(turn) < 0) || !running.add(name)) {
          return false;
        }
        lastTurns.put(name, now);
        return true;
      }
    }

    @Override
    public void end(Optional<Throwable> failure) {
      synchronized (FakeJobs.this) {
        running.remove(name);
        runs.add(new Run(name, failure));
      }
    }

    @Override
    public void close() {}
  }
}
