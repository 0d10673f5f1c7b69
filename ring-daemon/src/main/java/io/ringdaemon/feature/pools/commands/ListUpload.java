package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.local.Background;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;

/**
 * Sends a long list, and shows how much of it is stored. It waits for as long as that grows.
 *
 * @param path of the pool in the API
 */
record ListUpload(DaemonClient daemon, String path, PrintWriter err) {
  /** The daemon sends a shorter list in one message. A character has up to three bytes. */
  private static final int MIN_CHARACTERS = 20_000;

  private static final int MIN_ITEMS = 1_000;
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(3);
  private static final Duration MAX_STALL = Duration.ofMinutes(1);
  private static final Duration MAX_TIME = Duration.ofHours(1);

  static boolean isNeeded(Map<String, String> items) {
    return items.size() > MIN_ITEMS
        || items.entrySet().stream()
                .mapToInt(it -> it.getKey().length() + it.getValue().length())
                .sum()
            > MIN_CHARACTERS;
  }

  Answer send(String method, String target, JsonNode body) {
    awaitRestart();
    CompletableFuture<Optional<Answer>> answer =
        CompletableFuture.supplyAsync(
            () -> Optional.of(daemon.changeOnceWithin(method, target, body, MAX_TIME)),
            ListUpload::inBackground);
    int shown = 0;
    long grownAt = daemon.ticker().nanoTime();
    while (daemon.ticker().nanoTime() - grownAt < MAX_STALL.toNanos()) {
      Optional<Answer> done = awaitBriefly(answer);
      if (done.isPresent()) {
        return done.get();
      }
      int percent = percentStored();
      if (percent > 0 && percent != shown) {
        shown = percent;
        grownAt = daemon.ticker().nanoTime();
        err.println("Storing the list: " + percent + " %");
        err.flush();
      }
    }
    throw new CommandFailure(
        ExitCode.UNREACHABLE,
        "No answer from %s, and no progress for a minute. The list may still be stored. Check \"ring-daemon status\", and send it again."
            .formatted(daemon));
  }

  private void awaitRestart() {
    try {
      var _ = daemon.get("/version");
    } catch (CommandFailure busyOrAway) {
      return; // the upload has more patience, and then says what is wrong
    }
  }

  private static void inBackground(Runnable request) {
    Background.thread("upload", request).start();
  }

  private static Optional<Answer> awaitBriefly(CompletableFuture<Optional<Answer>> answer) {
    try {
      return answer
          .copy()
          .completeOnTimeout(Optional.empty(), REPORT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
          .join();
    } catch (CompletionException failed) {
      throw failed.getCause() instanceof CommandFailure failure ? failure : failed;
    }
  }

  /** 0 if the daemon doesn't say, because it is busy. */
  private int percentStored() {
    DaemonClient second = daemon.another();
    try {
      return second.get(path + "/upload", REPORT_INTERVAL).body().path("percentStored").asInt(0);
    } catch (CommandFailure silent) {
      return 0;
    } finally {
      second.close();
    }
  }
}
