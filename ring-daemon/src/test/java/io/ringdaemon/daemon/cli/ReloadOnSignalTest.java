package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoopbackConfig;
import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Startup;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ReloadOnSignalTest {
  @TempDir Path folder;

  @Test
  void aSignalDuringTheStartIsNotLost() {
    ReloadOnSignal signal =
        new ReloadOnSignal(() -> config("changed-label"), config("first-label"));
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

  @Test
  void anEditIsReportedUntilItIsReloaded() throws IOException {
    Path file = folder.resolve("ring.yaml");
    Supplier<DaemonConfig> source = () -> config(Files.exists(file) ? "edited" : "first-label");
    var signal = new ReloadOnSignal(source, source.get());
    var watch = new ConfigFileWatch(ConfigSources.of(file), source);
    Daemon daemon = Startup.start(source.get(), false);
    try {
      signal.started(daemon);
      signal.withDaemon(watch::check);
      assertThat(daemon.snapshot().featureProblems().toString()).doesNotContain("not reloaded");

      Files.createFile(file);
      signal.withDaemon(watch::check);
      assertThat(daemon.snapshot().featureProblems().toString())
          .contains("was changed, but not reloaded");

      signal.reload();
      signal.withDaemon(watch::check);
      assertThat(daemon.snapshot().featureProblems().toString()).doesNotContain("not reloaded");
    } finally {
      daemon.leave();
      daemon.awaitStop();
    }
  }

  private DaemonConfig config(String label) {
    return LoopbackConfig.of(folder, "one", "memberlist.cluster_label=" + label);
  }
}
