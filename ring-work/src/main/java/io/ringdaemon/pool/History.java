package io.ringdaemon.pool;

import java.time.Duration;

/**
 * What has happened to the work on an item. {@link Setbacks} has the rules.
 *
 * @param restarts how often it has ended by itself
 * @param streak how often in a row, without recovering
 * @param suspicion grows with each crash of a worker that holds it
 * @param lasted seconds that it lasted the last time
 * @param pause seconds of its latest pause
 * @param pausedAt the version that paused it; 0 unless it is paused now
 * @param failedOn the ID of the worker on which it has failed last; may be empty
 */
public record History(
    int restarts,
    int streak,
    int suspicion,
    int lasted,
    int pause,
    long pausedAt,
    String failedOn) {
  static final History NONE = new History(0, 0, 0, 0, 0, 0, "");

  /** Work that has lasted this many seconds was in order, however it has ended. */
  static final int STEADY = 600;

  private static final int MIN_PROBATION = 60;
  private static final int QUICK = 10;
  private static final int QUICK_ENDS = 3;

  /** Whether its work ends at once, again and again. */
  public boolean keepsRestarting() {
    return streak >= QUICK_ENDS && lasted < QUICK;
  }

  Suspicion stage() {
    return Suspicion.of(suspicion);
  }

  boolean isOnProbation() {
    return streak > 0 || stage() != Suspicion.NONE;
  }

  /** How long its work must last for the item to have recovered: well beyond the last setback. */
  Duration probation() {
    return Duration.ofSeconds(
        lasted >= STEADY ? MIN_PROBATION : Math.max(MIN_PROBATION, 2L * lasted));
  }

  History ended(int seconds) {
    return new History(
        Math.max(restarts, restarts + 1),
        Math.min(streak + 1, 100),
        suspicion,
        Math.min(seconds, STEADY),
        pause,
        0,
        failedOn);
  }

  History suspected(int level, int seconds) {
    return new History(
        restarts,
        streak,
        Math.min(level, 100),
        Math.min(seconds, STEADY),
        pause,
        pausedAt,
        failedOn);
  }

  /** No longer suspected. How long it lasted is kept only if it also ends by itself. */
  History cleared() {
    return suspected(0, streak > 0 ? lasted : 0);
  }

  History paused(int seconds, long version, String worker) {
    return new History(restarts, streak, suspicion, lasted, seconds, version, worker);
  }

  History resumed() {
    return paused(pause, 0, failedOn);
  }

  History recovered() {
    return new History(restarts, 0, 0, 0, 0, 0, "");
  }
}
