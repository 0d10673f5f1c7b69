package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoopbackConfig;
import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Startup;
import io.ringdaemon.daemon.config.DaemonConfig;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ReloadOnSignalTest {
  @TempDir Path folder;

  @Test
  void aSignalDuringTheStartIsNotLost() {
    ReloadOnSignal signal = new ReloadOnSignal(() -> config("changed-label"));
    signal.reload();
    Daemon daemon = Startup.start(config("first-label"), false);
    try {
      signal.started(daemon);
      assertThat(daemon.configuration().toString()).contains("changed-label");
    } finally {
      daemon.leave();
      daemon.awaitStop();
    }
  }

  private DaemonConfig config(String label) {
    return LoopbackConfig.of(folder, "one", "memberlist.cluster_label=" + label);
  }
}
