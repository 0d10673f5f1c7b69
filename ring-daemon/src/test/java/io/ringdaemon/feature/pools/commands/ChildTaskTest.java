package io.ringdaemon.feature.pools.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.client.FakePool;
import io.ringdaemon.client.Item;
import io.ringdaemon.daemon.work.Guard;
import io.ringdaemon.daemon.work.LeasedCommand.Grace;
import io.ringdaemon.time.LeaseTimes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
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
