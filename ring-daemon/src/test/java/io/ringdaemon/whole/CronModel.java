package io.ringdaemon.whole;

import io.ringdaemon.web.TextResponse;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Cron, which calls {@code ring-daemon job --every=1m} at each full minute: see {@code CronRun}. A
 * run takes three seconds.
 */
final class CronModel extends Program {
  static final String WORK = "backup";
  static final Duration PERIOD = Duration.ofMinutes(1);

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration PAUSE = Duration.ofMillis(500);

  private final Workload work;
  private int calls; // that haven't ended
  private boolean isLeaving;

  CronModel(Workload work, SimHost host) {
    super(work.cluster, host, work.ledger);
    this.work = work;
  }

  @Override
  void begin() {
    loop.after(
        PERIOD.minusNanos(loop.nanoTime() % PERIOD.toNanos()).plus(cluster.between(0, 300)),
        () -> {
          if (!isLeaving) {
            calls++;
            new Call().ask();
            begin();
          }
        });
  }

  @Override
  boolean mustGoOn(String name) {
    return false;
  }

  @Override
  void onStop() {
    isLeaving = true;
    if (calls == 0) {
      kill();
    }
  }

  private final class Call {
    private final long dueAt = loop.nanoTime();
    private final String query = "?every=1m&holder=" + newId();

    private void post(String verb, String more, Consumer<TextResponse> then) {
      send("POST", "/api/v1/jobs/" + WORK + "/" + verb + query + more, "", TIMEOUT, then);
    }

    private boolean mayRepeat(TextResponse answer, long since) {
      return (answer.status() == 0 || answer.status() >= 500)
          && loop.nanoTime() - since < PERIOD.toNanos();
    }

    void ask() {
      post(
          "begin",
          "&wait=5s&waited=%dms".formatted((loop.nanoTime() - dueAt) / 1_000_000),
          answer -> {
            if (answer.status() == 200) {
              work.onTurn(dueAt / PERIOD.toNanos());
              ledger.onStart(
                  WORK, WholeCluster.json(answer).path("epoch").asLong(), CronModel.this);
              run(3);
            } else if (answer.body().contains("/job-waiting") || mayRepeat(answer, dueAt)) {
              loop.after(PAUSE, this::ask);
            } else {
              end();
            }
          });
    }

    private void run(int seconds) {
      if (seconds == 0) {
        ledger.onEnd(WORK, CronModel.this);
        report(loop.nanoTime());
      } else {
        post("renew", "", answer -> {});
        loop.after(Duration.ofSeconds(1), () -> run(seconds - 1));
      }
    }

    private void report(long endedAt) {
      post(
          "end",
          "&exit_code=0&waited=%dms".formatted((loop.nanoTime() - endedAt) / 1_000_000),
          answer -> {
            if (mayRepeat(answer, endedAt)) {
              loop.after(PAUSE, () -> report(endedAt));
            } else {
              end();
            }
          });
    }

    private void end() {
      calls--;
      if (isLeaving) {
        onStop();
      }
    }
  }
}
