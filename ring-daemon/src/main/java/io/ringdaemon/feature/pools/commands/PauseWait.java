package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.web.health.Wording;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Waits until the workers of a paused pool have released all items. */
record PauseWait(DaemonClient daemon, String pool, PrintWriter err) {
  private static final Duration POLL = Duration.ofMillis(250);
  private static final int POLLS_PER_REPORT = 20;

  /** Longer than the longest lease and stop time together. */
  private static final Duration MAX_TIME = Duration.ofMinutes(75);

  /** {@code version}: the one that has the pause. This daemon's copy may still be older. */
  void await(long version) {
    long began = daemon.ticker().nanoTime();
    for (int polls = 1; daemon.ticker().nanoTime() - began < MAX_TIME.toNanos(); polls++) {
      Optional<Long> stopping =
          summary().filter(it -> it.path("version").asLong(0) >= version).map(this::stopping);
      if (stopping.equals(Optional.of(0L))) {
        return;
      }
      if (polls % POLLS_PER_REPORT == 0) {
        err.printf(
            "Waiting for the work on %s to stop. The pause stays if you end this command.%n",
            stopping.map(it -> Wording.count(it, "item", "items")).orElse("its items"));
        err.flush();
      }
      daemon.ticker().pause(POLL);
    }
    throw failure(
        "The pool %s is paused, but its work may not have stopped. See \"ring-daemon status\".");
  }

  /**
   * Empty while this daemon lacks a part of the pool. The pool itself can be megabytes, so this
   * reads the list of pools.
   */
  private Optional<JsonNode> summary() {
    Optional<JsonNode> found =
        daemon
            .get("/api/v1/pools")
            .orFail()
            .body()
            .path("pools")
            .valueStream()
            .filter(it -> Table.field(it, "pool").equals(pool))
            .findAny();
    if (found.isEmpty() && daemon.get("/api/v1/pools/" + PercentEncoding.encode(pool)).absent()) {
      throw failure("The pool %s was removed meanwhile.");
    }
    return found;
  }

  private long stopping(JsonNode summary) {
    if (!summary.has("stopping")) {
      throw failure("The pool %s was resumed or removed meanwhile.");
    }
    long stopping = summary.path("stopping").asLong();
    if (stopping > 0 && stopping == summary.path("stuck").asLong()) {
      throw failure(
          "The pool %1$s is paused, but some work is stuck and still runs. \"ring-daemon pool %1$s\" names its workers. Restart them.");
    }
    return stopping;
  }

  private CommandFailure failure(String format) {
    return new CommandFailure(ExitCode.NO, format.formatted(pool));
  }
}
