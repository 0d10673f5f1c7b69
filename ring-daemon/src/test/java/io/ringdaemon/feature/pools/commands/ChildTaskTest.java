package io.ringdaemon.feature.pools.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.client.FakePool;
import io.ringdaemon.client.Item;
import io.ringdaemon.client.PoolTransport;
import io.ringdaemon.client.Worker;
import io.ringdaemon.daemon.work.Guard;
import io.ringdaemon.daemon.work.LeasedCommand.Grace;
import io.ringdaemon.time.LeaseTimes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class ChildTaskTest {
  @TempDir Path folder;

  private static ChildTask task(List<String> command, Duration lease) {
    return new ChildTask(
        "cameras", command, lease, Grace.ofService(Duration.ZERO), Guard.none(), false, line -> {});
  }

  private void run(String data, String script) throws Exception {
    List<String> command = List.of("sh", "-c", script, folder.resolve("out").toString());
    ChildTask task = task(command, LeaseTimes.DEFAULT);
    try (FakePool pool = new FakePool(item -> item.await(Duration.ofMinutes(5)))) {
      Item item = pool.grant("door", data);
      task.run(item);
    }
  }

  @Test
  void aChildIsKilledASecondBeforeItsItemMoves() throws Exception {
    try (FakePool pool = new FakePool(item -> item.await(Duration.ofMinutes(5)))) {
      Item item = pool.grant("door");
      assertThat(task(List.of(), LeaseTimes.DEFAULT).lease(item).left())
          .isEqualTo(item.leaseLeft());
      assertThat(task(List.of(), LeaseTimes.MIN).lease(item).left())
          .isEqualTo(item.leaseLeft().plus(LeaseTimes.TERM_BEFORE_END));
      assertThat(LeaseTimes.KILL_AFTER_TERM.plusSeconds(1)).isLessThan(ChildTask.STOP_MARGIN);
    }
  }

  /** A daemon whose answers hold "door" with this lease, and that keeps the requests. */
  private static final class ScriptedDaemon implements PoolTransport {
    private final BlockingQueue<String> requests = new LinkedBlockingQueue<>();
    private volatile long leaseMillis;

    ScriptedDaemon(long leaseMillis) {
      this.leaseMillis = leaseMillis;
    }

    @Override
    public Response send(String method, String path, String json, Duration timeout) {
      requests.add(json);
      String answer = "{'version':1,'leaseMillis':%d,'digest':'a','hold':{'door':1},'release':{}}";
      return new Response(200, answer.formatted(leaseMillis).replace('\'', '"'));
    }

    Worker start(Consumer<String> say) throws IOException {
      List<String> command = List.of("sleep", "600");
      return Worker.of("cameras")
          .transport(this)
          .log((level, text) -> {})
          .start(
              new ChildTask(
                  "cameras",
                  command,
                  LeaseTimes.DEFAULT,
                  Grace.ofService(Duration.ZERO),
                  Guard.none(),
                  false,
                  say));
    }
  }

  @Test
  @Tag("slow")
  @Timeout(60)
  void aChildThatIsStoppedForItsLeaseIsNotReportedAsFinished() throws Exception {
    var daemon = new ScriptedDaemon(5_000);
    // The renewals go on, but are too short for a child, until it has been stopped.
    Consumer<String> say =
        line -> daemon.leaseMillis = line.startsWith("Starting") ? 1_700 : 60_000;
    try (Worker _ = daemon.start(say)) {
      String request = daemon.requests.take();
      while (!request.contains("previous")) {
        assertThat(request).as("nothing is released").doesNotContain("door");
        request = daemon.requests.take();
      }
    }
  }

  @Test
  @Tag("slow")
  @Timeout(60)
  void anItemWhoseLeaseIsTooShortForAChildWaitsForALongerOne() throws Exception {
    var daemon = new ScriptedDaemon(1_700);
    CountDownLatch starting = new CountDownLatch(1);
    try (Worker _ = daemon.start(line -> starting.countDown())) {
      for (int i = 0; i < 10; i++) { // longer than the second after which it would be released
        assertThat(daemon.requests.take()).doesNotContain("door");
      }
      assertThat(starting.getCount()).isOne();
      daemon.leaseMillis = 60_000;
      starting.await();
    }
  }

  @Test
  void theChildGetsTheDataAsItIs() throws Exception {
    String data = "{\"a\": \"$(exit 1) `x` ${HOME} \\\\c * '\"}\n #two\n";

    run(data, "printf %s \"$POOL_DATA\" >\"$0\"");

    assertThat(folder.resolve("out")).content().isEqualTo(data);
  }

  @Test
  void dataThatNoVariableCanHoldFailsWithoutBeingShown() {
    assertThatThrownBy(() -> run("secret\0", ":"))
        .hasMessageContaining("NUL")
        .hasMessageNotContaining("secret");
  }
}
