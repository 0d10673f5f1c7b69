package io.ringdaemon.feature.silences;

import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code silence [CODE [SUBJECT]]}: lists, begins and ends silences. */
@Command(
    name = "silence",
    description = {
      "Mute a known problem for a while, or list the silences",
      "",
      "A silenced problem is a notice on all hosts. It sends no message, fires no alert, and doesn't"
          + " change the exit code of \"status\". It is reported again when the silence ends, or if"
          + " it becomes critical."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon silence",
      "  ring-daemon silence job_failing backup --for=8h --reason='NAS is replaced'",
      "  ring-daemon silence job_failing backup --undo",
      "",
      "Exit codes: 0 success, 1 no such silence, 2 wrong usage, 3 can't reach the daemon"
    })
public final class SilenceCommand extends ClientCommand {
  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "CODE",
      defaultValue = "",
      description = "The problem's code, such as host_down.")
  private String code;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "SUBJECT",
      defaultValue = "",
      description = "The host, job, pool, election or ring that has it. Default: all.")
  private String subject;

  @Option(
      names = "--for",
      paramLabel = "DURATION",
      description = "How long the silence lasts; at most 30d. Default: 1h.")
  private Optional<String> length = Optional.empty();

  @Option(names = "--reason", paramLabel = "TEXT", description = "Why; others see it.")
  private Optional<String> reason = Optional.empty();

  @Option(names = "--undo", description = "End the silence.")
  private boolean undo;

  @Override
  protected int ask(DaemonClient daemon) {
    boolean hasTerms = length.isPresent() || reason.isPresent();
    if (code.isEmpty() && (undo || hasTerms)) {
      throw new CommandFailure(ExitCode.USAGE, "Name the problem's code, such as host_down.");
    }
    if (undo && hasTerms) {
      throw new CommandFailure(ExitCode.USAGE, "--undo takes neither --for nor --reason.");
    }
    if (code.isEmpty()) {
      list(daemon.get(SilenceRoutes.PATH).orFail().body());
      return ExitCode.OK;
    }
    String path =
        "%s/%s?subject=%s"
            .formatted(
                SilenceRoutes.PATH, PercentEncoding.encode(code), PercentEncoding.encode(subject));
    ObjectNode terms = JsonTree.NODES.objectNode();
    length.ifPresent(it -> terms.put("for", inHours(it)));
    reason.ifPresent(it -> terms.put("reason", it));
    JsonNode done =
        (undo ? daemon.change("DELETE", path, null) : daemon.change("PUT", path, terms))
            .orFail()
            .body();
    if (json()) {
      printJson(done);
    } else {
      out().println(Printable.text(Table.field(done, "message")));
    }
    return ExitCode.OK;
  }

  /** The API has Go's durations, which know no days. */
  private static String inHours(String length) {
    return length.matches("\\d{1,4}d")
        ? Integer.parseInt(length.replace("d", "")) * 24 + "h"
        : length;
  }

  private void list(JsonNode body) {
    Table table = new Table("CODE", "SUBJECT", "UNTIL", "BY", "REASON");
    for (JsonNode silence : body.path("silences")) {
      table.row(
          Table.field(silence, "code"),
          Table.field(silence, "subject"),
          Table.field(silence, "until").replaceFirst("\\.\\d+", ""),
          Table.field(silence, "by"),
          Table.field(silence, "reason"));
    }
    print(body, table);
  }
}
