package io.ringdaemon.daemon.interop;

import io.ringdaemon.Processes;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.opentest4j.TestAbortedException;

/** A real Serf agent on loopback. */
final class SerfAgent implements AutoCloseable {
  final int port = DaemonProcess.freePort();
  private final int rpcPort = DaemonProcess.freePort();
  private final Path log;
  private final Process process;

  /** {@code seed} is the gossip port of a member; 0 for none. */
  SerfAgent(String name, Path folder, int seed) throws IOException {
    log = folder.resolve(name + ".log");
    List<String> command =
        new ArrayList<>(
            List.of(
                "serf",
                "agent",
                "-node=" + name,
                "-bind=127.0.0.1:" + port,
                "-rpc-addr=127.0.0.1:" + rpcPort));
    if (seed > 0) {
      command.add("-retry-join=127.0.0.1:" + seed);
      command.add("-retry-interval=1s");
    }
    try {
      process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
    } catch (IOException absent) {
      throw new TestAbortedException("there is no serf: apt-get install serf", absent);
    }
  }

  /** Whether it reported that a member joined, failed or left. */
  boolean reported(String event, String member) throws IOException {
    return log().matches("(?s).*EventMember" + event + ": " + member + "(-[0-9a-f]{8})?\\b.*");
  }

  String log() throws IOException {
    return Files.readString(log);
  }

  /** Runs a command of Serf against this agent, and returns its output. */
  String run(String... command) throws IOException, InterruptedException {
    List<String> all =
        new ArrayList<>(List.of("serf", command[0], "-rpc-addr=127.0.0.1:" + rpcPort));
    all.addAll(List.of(command).subList(1, command.length));
    Process run = new ProcessBuilder(all).redirectErrorStream(true).start();
    String output = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (run.waitFor() != 0) {
      throw new AssertionError(String.join(" ", all) + ": " + output);
    }
    return output;
  }

  /** SIGKILL, and waits. */
  @Override
  public void close() {
    Processes.kill(process);
  }
}
