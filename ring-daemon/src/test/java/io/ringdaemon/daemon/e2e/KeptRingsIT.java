package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.process.ProcessGroup;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The clients in other languages pass the cases of the Java client's RingKeeperTest. */
@Tag("slow")
@Timeout(300)
class KeptRingsIT {
  private static final Path TESTS = Programs.ROOT.resolve("ring-daemon/src/test/resources/clients");
  private static final String CASES =
      Programs.ROOT.resolve("ring-core/src/test/resources/client/kept-rings.txt").toString();

  @Test
  void python() throws Exception {
    assertThat(run("python3", TESTS.resolve("kept_rings.py").toString(), CASES)).contains("OK");
  }

  @Test
  void go() throws Exception {
    assertThat(run("go", "test", "-C", "docs/clients/go", "-count=1", "-run=Ke[ep]", "."))
        .startsWith("ok");
  }

  private static String run(String program, String... arguments) throws Exception {
    var found = ProcessGroup.find(program, System.getenv("PATH") + ":/usr/sbin:/usr/local/go/bin");
    assumeTrue(found.isPresent(), "needs " + program);
    List<String> command = new ArrayList<>(List.of(found.get().toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(Programs.ROOT.toFile()).redirectErrorStream(true);
    builder
        .environment()
        .putAll(
            Map.of(
                "PYTHONPATH", "docs/clients/python",
                "PYTHONDONTWRITEBYTECODE", "1"));
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
