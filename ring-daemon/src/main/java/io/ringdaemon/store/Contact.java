package io.ringdaemon.store;

import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Backoff;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tracks when the backend last answered for a key, and what is wrong. Problems of reads and writes
 * are kept apart, because reads can work while writes fail, as in a full store.
 *
 * <p>A failed write is a problem until a write succeeds. The key may not be written again for a
 * long time, so the failed write is repeated with a revision that no key has. The backend handles
 * that like any write, with its checks of rights and space, but changes nothing.
 *
 * <p><b>Threading:</b> changed on the loop, read from any thread.
 */
final class Contact {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");
  private static final String NO_ANSWER_YET = "it has not answered yet";
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private static final long NO_SUCH_REVISION = Long.MAX_VALUE;
  private static final Duration FIRST_PAUSE = Duration.ofMillis(500);
  private static final Duration MAX_PAUSE = Duration.ofSeconds(5);

  private final World world;
  private final Requests requests;
  private final Backoff pause;
  private final String name;
  private volatile Optional<StoreTrouble> trouble;
  private volatile long lastAnswerAt;
  private volatile Optional<Instant> lastContact = Optional.empty();
  private @Nullable String readProblem = NO_ANSWER_YET;
  private @Nullable String writeProblem;
  private @Nullable String valueProblem;
  private Instant since;
  private long loggedAt;
  private boolean logged;
  private boolean stopped;

  /** Repeats the failed write without effect; null if there is none to repeat. */
  private @Nullable Runnable trialWrite;

  private Loop.@Nullable Timer nextTrial;

  /** {@code name}: the key and its backend, for messages. */
  Contact(Link link, String name) {
    this.world = link.world();
    this.requests = link.requests();
    this.pause = new Backoff(world.chance(), FIRST_PAUSE, MAX_PAUSE);
    this.name = name;
    this.since = world.now();
    this.lastAnswerAt = world.nanoTime();
    this.trouble = Optional.of(trouble(NO_ANSWER_YET));
  }

  Optional<StoreTrouble> trouble() {
    return trouble;
  }

  /** Nanoseconds since the backend last answered, or since the start. */
  long nanosSinceAnswer() {
    return world.nanoTime() - lastAnswerAt;
  }

  /** The time since the last answer with a value that can be used; empty if there was none. */
  Optional<Duration> age() {
    return lastContact.map(last -> Duration.between(last, world.now()));
  }

  /** The backend answered. {@code problem}: why the stored value can't be used, if so. */
  void answered(Optional<String> problem) {
    lastAnswerAt = world.nanoTime();
    if (problem.isEmpty()) {
      lastContact = Optional.of(world.now());
    }
    if (readProblem != null) {
      readProblem = null;
      pause.reset();
      scheduleTrial();
    }
    valueProblem = problem.orElse(null);
    update();
  }

  void writeSucceeded() {
    writeProblem = null;
    trialWrite = null;
    pause.reset();
    scheduleTrial();
    update();
  }

  void readFailed(StoreException why) {
    readProblem = why.getMessage();
    scheduleTrial();
    update();
  }

  void writeFailed(StoreException why, String key, byte[] value) {
    boolean unreachable = why.reason() == StoreException.Reason.UNREACHABLE;
    writeProblem = (unreachable ? "writes fail: " : "") + why.getMessage();
    trialWrite = why.reason().retryable() ? () -> tryWrite(key, value) : null;
    scheduleTrial();
    update();
  }

  void stop() {
    stopped = true;
    scheduleTrial();
  }

  /** Replaces the next trial. There is none while reads fail too. */
  private void scheduleTrial() {
    if (nextTrial != null) {
      nextTrial.cancel();
      nextTrial = null;
    }
    if (trialWrite != null && readProblem == null && !stopped) {
      nextTrial = world.loop().after(pause.next(), trialWrite);
    }
  }

  @SuppressWarnings("ReferenceEquality") // each trial is an object of its own
  private void tryWrite(String key, byte[] value) {
    Runnable trial = trialWrite;
    var _ =
        requests
            .write(key, value, NO_SUCH_REVISION)
            .whenComplete((refused, failure) -> {
              if (trialWrite != trial) {
                return; // a real write has ended meanwhile
              }
              if (failure == null) {
                writeSucceeded();
              } else {
                writeFailed(StoreException.of(failure), key, value);
              }
            });
  }

  private void update() {
    String text =
        readProblem != null ? readProblem : valueProblem != null ? valueProblem : writeProblem;
    if (text == null) {
      if (logged) {
        LOG.log(
            Level.INFO,
            "{0} works again after {1} s",
            name,
            Duration.between(since, world.now()).toSeconds());
      }
      logged = false;
      trouble = Optional.empty();
      return;
    }
    Optional<StoreTrouble> before = trouble;
    if (before.isEmpty()) {
      since = world.now();
    }
    trouble = Optional.of(trouble(text));
    boolean isNew =
        !logged || before.isEmpty() || !before.get().text().equals(trouble.get().text());
    if (isNew || world.nanoTime() - loggedAt > LOG_INTERVAL.toNanos()) {
      logged = true;
      loggedAt = world.nanoTime();
      LOG.log(Level.WARNING, "{0}: {1}; retrying, the last known value stays in use", name, text);
    }
  }

  private StoreTrouble trouble(String text) {
    return new StoreTrouble(name + ": " + text, since, lastContact);
  }
}
