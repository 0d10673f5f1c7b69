package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.process.BoundedRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows docs/develop.md in zsh. */
@Tag("slow")
class DevelopIT {
  @TempDir Path folder;

  private void succeeds(String command) throws IOException {
    String script =
        "cd \"$1\"\n" + Docs.blocks("develop.md", "sh").get(0) + "cd \"$2\"\n" + command;
    BoundedRun.Ended ended =
        BoundedRun.run(
            List.of(
                "zsh",
                "-ec",
                script + "\necho passed",
                "zsh",
                Programs.ROOT.toString(),
                folder.toString()),
            Map.of("PYTHONDONTWRITEBYTECODE", "1", "JAVA_OPTS", "-Djava.io.tmpdir=" + folder),
            Duration.ofMinutes(3));
    assertThat(ended.output()).endsWith("passed");
  }

  @Test
  void theTestsPassTwiceAndLeaveNothing() throws IOException {
    List<String> examples = Docs.blocks("develop.md", "python");
    Files.writeString(folder.resolve("test_report.py"), String.join("\n", examples));

    succeeds("python3 -m unittest test_report");
    succeeds("python3 -m unittest test_report");

    assertThat(folder.toFile().list()).containsExactly("test_report.py");
  }
}
