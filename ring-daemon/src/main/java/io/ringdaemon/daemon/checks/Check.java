package io.ringdaemon.daemon.checks;

import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Checks the application periodically.
 *
 * <pre>
 *   FAILING (at first: not checked yet) ───enough successes in a row────▶ PASSING
 *      ▲                                                                   │
 *      └────────────────── enough failures in a row ───────────────────────┘
 * </pre>
 *
 * <p>After an announced restart it is PASSING at first, and the first result decides at once.
 *
 * <p>A probe fails when its timeout is over; a later answer has no effect. The next probe starts an
 * interval (± 10 %) after the end of the previous one, so probes never overlap. While a probe can't
 * be cancelled, each interval counts as a failure.
 *
 * <p><b>Threading:</b> confined to the loop; {@link #failing} may be read from anywhere.
 * <b>Bounds:</b> one probe, two timers.
 */
final class Check {
  private static final double JITTER = 0.1;
  private static final Duration MAX_FIRST = Duration.ofSeconds(1);

  /** What to check, and how to judge the results. */
  record Rule(
      String name,
      Duration interval,
      Duration timeout,
      int threshold,
      int successes,
      Probe probe) {}

  /**
   * The result of a probe.
   *
   * @param wrong why it failed; empty if it succeeded
   */
  record ProbeResult(String wrong, boolean timedOut, long nanos) {}

  private enum ProbeState {
    IDLE,
    RUNNING,
    /** The probe has counted as a failure, but hasn't ended. Its result will be ignored. */
    TIMED_OUT
  }

  private final World world;
  private final Rule rule;
  private final Consumer<ProbeResult> onAnswer;
  private final Runnable onChange;
  private ProbeState probe = ProbeState.IDLE;
  private long asked; // when the latest probe began
  private final CompletableFuture<Void> firstResult = new CompletableFuture<>();
  private boolean everPassed;
  private boolean everFailed;

  /**
   * The results in a row that contradict {@link #failing}. It is -1 while the check has never
   * passed and the reason has been reported, so that further failures aren't reported again.
   */
  private int inARow;

  private volatile String failing = "not checked yet";

  /**
   * @param onAnswer called for each result
   * @param onChange called when {@link #failing} changes
   */
  Check(World world, Rule rule, Consumer<ProbeResult> onAnswer, Runnable onChange) {
    this.world = world;
    this.rule = rule;
    this.onAnswer = onAnswer;
    this.onChange = onChange;
  }

  String name() {
    return rule.name();
  }

  /** Why the check began to fail; empty if it passes. Any thread. */
  String failing() {
    return failing;
  }

  void start() {
    Duration most = rule.interval().compareTo(MAX_FIRST) < 0 ? rule.interval() : MAX_FIRST;
    after((long) (most.toNanos() * JITTER * world.chance().nextDouble()));
  }

  /** Completes on the loop with the first result. */
  CompletableFuture<Void> firstResult() {
    return firstResult;
  }

  /**
   * The check had passed before the daemon's restart. It does so now, unless it has failed since.
   */
  void resume() {
    if (!everFailed) {
      everPassed = firstResult.isDone();
      inARow = 0;
      become("");
    }
  }

  private void after(long nanos) {
    world.loop().after(Duration.ofNanos(nanos), this::run);
  }

  private void next() {
    double stretch = 1 + JITTER * (2 * world.chance().nextDouble() - 1);
    after((long) (rule.interval().toNanos() * stretch));
  }

  private void run() {
    if (probe != ProbeState.IDLE) {
      judge(new ProbeResult("no answer yet", true, world.nanoTime() - asked));
      next();
      return;
    }
    probe = ProbeState.RUNNING;
    asked = world.nanoTime();
    Loop.Timer timer = world.loop().after(rule.timeout(), this::late);
    rule.probe()
        .ask(rule.timeout())
        .whenComplete((wrong, failure) ->
            world
                .loop()
                .execute(() -> {
                  timer.cancel();
                  ended(failure == null ? wrong : String.valueOf(failure.getMessage()));
                }));
  }

  private void late() {
    probe = ProbeState.TIMED_OUT;
    String limit = "no answer within %d ms".formatted(rule.timeout().toMillis());
    judge(new ProbeResult(limit, true, world.nanoTime() - asked));
    next();
  }

  private void ended(String wrong) {
    boolean inTime = probe == ProbeState.RUNNING;
    probe = ProbeState.IDLE;
    if (inTime) {
      judge(new ProbeResult(wrong, false, world.nanoTime() - asked));
      next();
    }
  }

  private void judge(ProbeResult answer) {
    onAnswer.accept(answer);
    boolean good = answer.wrong().isEmpty();
    boolean passing = failing.isEmpty();
    everFailed |= !good;
    everPassed |= good && passing;
    if (!everPassed && !good && inARow == 0) {
      inARow = -1;
      become(answer.wrong());
    } else if (good == passing) {
      inARow = Math.min(inARow, 0);
    } else {
      inARow = Math.max(inARow, 0) + 1;
      if (inARow >= (good ? rule.successes() : rule.threshold())) {
        inARow = 0;
        everPassed |= good;
        become(answer.wrong());
      }
    }
    firstResult.complete(null);
  }

  private void become(String wrong) {
    failing = wrong;
    onChange.run();
  }
}
