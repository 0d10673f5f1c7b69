package io.ringdaemon.daemon.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One run of a daemon, from its start to its end. */
public interface Life {
  /** Starts the daemon of a command line, whose log is appended to a file. */
  interface Starter {
    Life start(List<String> command, Path log) throws IOException;
  }

  long pid();

  /** Sends a signal, such as TERM or STOP, without waiting for its effect. */
  void signal(String name);

  /** Ends it in the quickest way, because its test is over. Doesn't wait. */
  void discard();

  CompletableFuture<Integer> exitCode();

  static Life ofProcess(List<String> command, Path log) throws IOException {
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    return new OfProcess(process, process.onExit().thenApply(Process::exitValue));
  }

  /** The launcher becomes the JVM, so this is the daemon's own process. */
  record OfProcess(Process process, CompletableFuture<Integer> exitCode) implements Life {
    @Override
    public long pid() {
      return process.pid();
    }

    @Override
    public void signal(String name) {
      try {
        switch (name) {
          case "TERM" -> process.destroy();
          case "KILL" -> process.destroyForcibly();
          default -> new ProcessBuilder("kill", "-" + name, "" + pid()).start().onExit().join();
        }
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }

    @Override
    public void discard() {
      process.destroyForcibly();
    }
  }
}
