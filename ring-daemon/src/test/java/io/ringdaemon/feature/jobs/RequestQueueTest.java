package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ringdaemon.daemon.local.NettyLoop;
import io.ringdaemon.metrics.Metrics;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** With the real loop, because the order of its timers and tasks is the subject. */
class RequestQueueTest {
  private final NettyLoop loop = new NettyLoop(Metrics.noop());
  private final RequestQueue requests = new RequestQueue(loop);
  private final List<String> done = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() {
    loop.stop();
  }

  private void workWhileATickBecomesDue() {
    loop.after(Duration.ofMillis(5), () -> done.add("tick"));
    Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(30));
    done.add("first");
  }

  @Test
  void aDueTimerOvertakesWaitingRequests() {
    loop.execute(
        () -> {
          requests.execute(this::workWhileATickBecomesDue);
          requests.execute(() -> done.add("second"));
          requests.execute(() -> done.add("third"));
        });

    await().atMost(Duration.ofMinutes(1)).until(() -> done.size() == 4);
    assertThat(done).containsExactly("first", "tick", "second", "third");
  }
}
