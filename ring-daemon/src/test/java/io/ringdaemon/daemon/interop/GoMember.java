package io.ringdaemon.daemon.interop;

import io.ringdaemon.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A member of a gossip cluster by dskit: the program in scripts/interop/checker/member. */
final class GoMember implements AutoCloseable {
  final String name;
  private final Path output;
  private final Process process;

  /** {@code seed} is the gossip port of a member. */
  GoMember(String name, Path folder, int seed, String... options) throws IOException {
    this.name = name;
    output = folder.resolve(name + ".out");
    List<String> command =
        new ArrayList<>(
            List.of(System.getProperty("member"), "-name=" + name, "-join=127.0.0.1:" + seed));
    command.addAll(List.of(options));
    process =
        new ProcessBuilder(command)
            .redirectError(folder.resolve(name + ".log").toFile())
            .redirectOutput(output.toFile())
            .start();
  }

  /** The last line that it printed: what it sees. */
  String printed() throws IOException {
    List<String> lines = Files.readAllLines(output);
    return lines.isEmpty() ? "" : lines.get(lines.size() - 1);
  }

  /** STOP or CONT. */
  void signal(String signal) throws IOException, InterruptedException {
    new ProcessBuilder("kill", "-" + signal, Long.toString(process.pid())).start().waitFor();
  }

  /** SIGKILL, and waits. */
  @Override
  public void close() {
    Processes.kill(process);
  }
}
