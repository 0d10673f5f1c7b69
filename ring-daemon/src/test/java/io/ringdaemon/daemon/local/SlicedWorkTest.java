package io.ringdaemon.daemon.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.internal.SlicedWork;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** With the real loop, because the order of its timers and tasks is the subject. */
class SlicedWorkTest {
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private final SlicedWork work = new SlicedWork(loop, 2);
  private final List<String> done = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() {
    loop.stop();
  }

  private void workWhileATickBecomesDue() {
    loop.after(Duration.ofMillis(5), () -> done.add("tick"));
    Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(40));
    done.add("first");
  }

  @Test
  void aDueTimerOvertakesWaitingTasks() {
    loop.execute(
        () -> {
          work.run(this::workWhileATickBecomesDue);
          work.run(() -> done.add("second"));
          work.run(() -> done.add("third"));
        });

    await().atMost(Duration.ofMinutes(1)).until(() -> done.size() == 4);
    assertThat(done).containsExactly("first", "tick", "second", "third");
  }

  @Test
  void noMoreTasksWaitThanAllowed() {
    loop.execute(
        () -> {
          work.run(this::workWhileATickBecomesDue);
          List.of("second", "third", "fourth").forEach(name -> work.run(() -> done.add(name)));
        });

    await().atMost(Duration.ofMinutes(1)).until(() -> done.size() == 5);
    assertThat(done).containsExactly("first", "second", "tick", "third", "fourth");
  }
}
