package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.ListCommand;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.process.BoundedRun;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/**
 * {@code ring --template}: keeps a file up to date with a ring. Whatever fails, the last good file
 * stays.
 */
final class RingFile {
  private static final Duration POLL = Duration.ofMillis(500);
  private static final Duration RETRY = Duration.ofSeconds(2);
  private static final Duration MAX_COMMAND = Duration.ofMinutes(1);

  @Option(
      names = "--template",
      paramLabel = "FILE",
      description =
          "A Mustache template, or nginx, haproxy or thanos. --output then names the file to write.")
  private Optional<String> template = Optional.empty();

  @Option(
      names = "--exec",
      paramLabel = "COMMAND",
      description = "Shell command to run when the file has changed.")
  private Optional<String> exec = Optional.empty();

  @Option(
      names = "--hold",
      paramLabel = "DURATION",
      description = "How long a member must be gone or back before the file changes. Default: 10s.")
  private Optional<String> hold = Optional.empty();

  @Option(
      names = "--min-members",
      paramLabel = "N",
      description = "With fewer members the file stays as it is. Default: 1.")
  private Optional<Integer> minMembers = Optional.empty();

  private String printed = "";
  private boolean mustExecute;

  boolean isWanted() {
    return Stream.of(template, exec, hold, minMembers).anyMatch(Optional::isPresent);
  }

  int write(Supplier<JsonNode> ring, Optional<Path> output, boolean watch, ListCommand command) {
    RingTemplate text =
        new RingTemplate(
            template.orElseThrow(
                () ->
                    new CommandFailure(
                        ExitCode.USAGE, "--exec, --hold and --min-members need --template.")),
            GoDuration.parse(hold.orElse("10s"))
                .orElseThrow(
                    () ->
                        new CommandFailure(
                            ExitCode.USAGE, "Invalid --hold: use a duration such as 30s.")),
            minMembers.orElse(1));
    for (String trouble = "";
        !command.out().checkError();
        LockSupport.parkNanos((trouble.isEmpty() ? POLL : RETRY).toNanos())) {
      try {
        update(text.render(ring.get(), System.nanoTime()), output, command);
        trouble = "";
        if (!watch) {
          break;
        }
      } catch (CommandFailure failure) {
        if (!watch || !failure.temporary()) {
          throw failure;
        }
        if (!trouble.equals(failure.getMessage())) {
          trouble = String.valueOf(failure.getMessage());
          command.tell(trouble + " Trying again.");
        }
      }
    }
    return ExitCode.OK;
  }

  private void update(String text, Optional<Path> output, ListCommand command) {
    if (output.isEmpty() && !text.equals(printed)) {
      printed = text;
      command.out().print(text);
      mustExecute = true;
    } else if (output.isPresent() && replace(output.get(), text.getBytes(StandardCharsets.UTF_8))) {
      command.tell("Wrote " + output.get() + ".");
      mustExecute = true;
    }
    if (mustExecute && exec.isPresent()) {
      String failure =
          BoundedRun.run(List.of("sh", "-c", exec.get()), Map.of(), MAX_COMMAND)
              .failure(MAX_COMMAND);
      if (!failure.isEmpty()) {
        throw new CommandFailure(
            ExitCode.NO, "--exec failed: " + Printable.text(failure) + ".", true);
      }
    }
    mustExecute = false;
  }

  /**
   * Replaces the file in one step, with the permissions that it has. Returns whether it differed.
   */
  private static boolean replace(Path named, byte[] content) {
    try {
      boolean exists = Files.exists(named);
      if (exists && !Files.isRegularFile(named)) {
        throw new CommandFailure(ExitCode.USAGE, "--output must name a regular file.");
      }
      if (exists
          && Files.size(named) == content.length
          && Arrays.equals(Files.readAllBytes(named), content)) {
        return false;
      }
      Path file = exists ? named.toRealPath() : named;
      Path beside = file.resolveSibling("." + file.getFileName() + ".tmp");
      Files.deleteIfExists(beside);
      if (exists) {
        Files.copy(file, beside, StandardCopyOption.COPY_ATTRIBUTES);
      }
      Files.write(
          beside,
          content,
          StandardOpenOption.CREATE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.SYNC,
          LinkOption.NOFOLLOW_LINKS);
      Files.move(beside, file, StandardCopyOption.ATOMIC_MOVE);
      return true;
    } catch (IOException failure) {
      throw new CommandFailure(
          ExitCode.NO, "Can't write " + named + ": " + DataDir.text(failure) + ".", true);
    }
  }
}
