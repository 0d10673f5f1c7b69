package io.ringdaemon.daemon.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** The launchers of the released programs, which {@code scripts/dev/released} builds if needed. */
public final class Releases {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));
  private static final String SCRIPT = ROOT.resolve("scripts/dev/released").toString();

  /** The launcher of the working tree. */
  public static final Path PRESENT = ROOT.resolve("scripts/ring-daemon");

  private Releases() {}

  public static int count() throws Exception {
    return commits().size();
  }

  public static Path last() throws Exception {
    return launcher(count());
  }

  /** {@code minor} is 1 for the release 0.1.0. */
  public static Path launcher(int minor) throws Exception {
    return Path.of(run(new ProcessBuilder(SCRIPT, commits().get(minor - 1))));
  }

  private static List<String> commits() throws Exception {
    return run(new ProcessBuilder(SCRIPT, "--list")).lines().toList();
  }

  /** Runs a program that must succeed, and returns what it prints. */
  public static String run(ProcessBuilder program) throws Exception {
    Process process = program.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(String.join(" ", program.command())).isZero();
    return output.strip();
  }
}
