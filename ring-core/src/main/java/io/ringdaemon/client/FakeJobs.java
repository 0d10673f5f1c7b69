package io.ringdaemon.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Hands out turns in a unit test, without a daemon. Time passes only in {@link #advance}. That
 * clock has no date, so every due time is trusted. Any thread.
 */
public final class FakeJobs {
  /** A run that has ended, with what its task has thrown. */
  public record Run(String job, Optional<Throwable> failure) {}

  private record LastTurn(Duration began, OptionalLong due, Duration every) {}

  private final Map<String, LastTurn> lastTurns = new HashMap<>();
  private final Set<String> running = new HashSet<>();
  private final List<Run> runs = new ArrayList<>();
  private Duration now = Duration.ZERO;
  private long epoch;

  public FakeJobs() {
    FakeRules.announce(FakeJobs.class, "runs every job");
  }

  /** As {@link Once#of}. Each result stands for one process; its options are ignored. */
  public Once once(String name, Duration every) {
    return new Once(name, every, Optional.of(FakeTurn::new));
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
    private final Once.Request request;

    FakeTurn(Once.Request request) {
      this.name = request.name();
      this.request = request;
    }

    @Override
    public OptionalLong take() throws IOException {
      try {
        FakeRules.checkJob(name);
      } catch (IllegalArgumentException invalid) {
        throw new IOException(invalid.getMessage(), invalid);
      }
      synchronized (FakeJobs.this) {
        LastTurn last = lastTurns.get(name);
        if ((last != null && !isOver(last)) || !running.add(name)) {
          return OptionalLong.empty();
        }
        lastTurns.put(name, new LastTurn(now, request.due(), request.every()));
        epoch++;
        return OptionalLong.of(epoch);
      }
    }

    /** As at a daemon, the shorter of the caller's period and that of the last run counts. */
    private boolean isOver(LastTurn last) {
      long since =
          request.due().isPresent() && last.due().isPresent()
              ? request.due().getAsLong() - last.due().getAsLong()
              : now.minus(last.began()).toMillis();
      return since >= Math.min(request.every().toMillis(), last.every().toMillis()) * 5 / 6;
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
