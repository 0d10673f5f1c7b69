package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.process.ProcessGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Python client's own tests, which need no daemon. */
@Tag("slow")
class PythonClientIT {
  private static final Path PROJECT = Programs.ROOT.resolve("clients/python");

  @Test
  void itsTestsPass(@TempDir Path folder) throws Exception {
    var python = ProcessGroup.find("python3", System.getenv("PATH"));
    assumeTrue(python.isPresent(), "needs python3");
    Path log = folder.resolve("log");
    Process process =
        new ProcessBuilder(python.get().toString(), "-B", "-m", "unittest", "--buffer")
            .directory(PROJECT.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      boolean ended = process.waitFor(12, TimeUnit.MINUTES);

      String output = Files.readString(log);
      assertThat(ended).as(output).isTrue();
      assertThat(process.exitValue()).as(output).isZero();
      assertThat(output).containsPattern("Ran [1-9]\\d* tests");
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
