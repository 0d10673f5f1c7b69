package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.ListCommand;
import io.ringdaemon.daemon.console.Ticker;
import io.ringdaemon.daemon.process.BoundedRun;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
      description =
          "How long a member must be gone or back before the file changes. For nginx and haproxy, only failures wait. Default: 10s.")
  private Optional<String> hold = Optional.empty();

  @Option(
      names = "--min-members",
      paramLabel = "N",
      description =
          "With fewer members the file stays as it is. Default: 1, for thanos the ring's replication_factor.")
  private Optional<Integer> minMembers = Optional.empty();

  // Without --output: the last text, and whether --exec has yet to succeed for it.
  private String printed = "";
  private boolean mustExecute;

  boolean isWanted() {
    return Stream.of(template, exec, hold, minMembers).anyMatch(Optional::isPresent);
  }

  int write(
      Supplier<JsonNode> ring,
      Optional<Path> output,
      boolean watch,
      ListCommand command,
      Ticker ticker) {
    RingTemplate text =
        new RingTemplate(
            template.orElseThrow(() ->
                new CommandFailure(
                    ExitCode.USAGE, "--exec, --hold and --min-members need --template.")),
            GoDuration.parse(hold.orElse("10s"))
                .orElseThrow(() ->
                    new CommandFailure(
                        ExitCode.USAGE, "Invalid --hold: use a duration such as 30s.")),
            minMembers);
    for (String trouble = "";
        !command.out().checkError();
        ticker.pause(trouble.isEmpty() ? POLL : RETRY)) {
      try {
        JsonNode now = ring.get();
        if (output.isPresent()) {
          OutputFile file = OutputFile.read(output.get());
          update(text.render(now, file.text(), ticker.nanoTime()), file, command);
        } else {
          update(text.render(now, printed, ticker.nanoTime()), command);
        }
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

  private void update(String text, ListCommand command) {
    if (!text.equals(printed)) {
      printed = text;
      command.out().print(text);
      mustExecute = true;
    }
    if (mustExecute) {
      execute();
      mustExecute = false;
    }
  }

  private void update(String text, OutputFile file, ListCommand command) {
    if (!text.equals(file.text()) || !file.exists()) {
      if (exec.isPresent()) {
        file.setPending(true); // first, so that no crash comes between the two
      }
      file.replace(text, command::tell);
    }
    if (exec.isPresent() && file.isPending()) {
      execute();
      file.setPending(false);
    }
  }

  private void execute() {
    String failure =
        exec.map(line -> BoundedRun.run(List.of("sh", "-c", line), Map.of(), MAX_COMMAND))
            .map(run -> run.failure(MAX_COMMAND))
            .orElse("");
    if (!failure.isEmpty()) {
      throw new CommandFailure(
          ExitCode.NO, "--exec failed: " + Printable.text(failure) + ".", true);
    }
  }
}
