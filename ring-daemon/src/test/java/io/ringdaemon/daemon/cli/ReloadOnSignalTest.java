package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Startup;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.ShorthandFlags;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
    List<String> settings =
        List.of(
            "data_dir=" + folder,
            "server.http_listen_port=0",
            "memberlist.bind_addr=127.0.0.1",
            "memberlist.bind_port=0",
            "memberlist.cluster_label=" + label);
    return new ConfigSources(Optional.empty(), false, settings, ShorthandFlags.NONE)
        .resolve(Map.of());
  }
}
