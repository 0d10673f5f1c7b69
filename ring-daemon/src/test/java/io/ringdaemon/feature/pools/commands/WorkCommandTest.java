package io.ringdaemon.feature.pools.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class WorkCommandTest {
  @Test
  void anItemIsNeverPartOfAShellsScript() {
    assertThat(WorkCommand.hasItemInScript(List.of("nice", "/bin/bash", "-ec", "record {}")))
        .isTrue();
    assertThat(WorkCommand.hasItemInScript(List.of("sh", "-c", "record \"$1\"", "sh", "{}")))
        .isFalse();
    assertThat(WorkCommand.hasItemInScript(List.of("ping", "-c", "{}"))).isFalse();
  }
}
