package io.ringdaemon.daemon.console;

import java.time.Duration;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** A command that prints a list, once or each time it changes. */
public abstract class ListCommand extends ClientCommand {
  private static final Duration PERIOD = Duration.ofSeconds(2);
  private static final String CLEAR = "\033[H\033[2J\033[3J";

  /** The response and the table made of it. */
  public record Shown(JsonNode body, Table table) {}

  @Option(names = "--watch", order = 80, description = "Keep showing changes until Ctrl-C.")
  private boolean watch;

  /** Requests the list. */
  protected abstract Shown look(DaemonClient daemon);

  @Override
  protected int ask(DaemonClient daemon) {
    Shown shown = look(daemon);
    if (!watch) {
      print(shown.body(), shown.table());
      return ExitCode.OK;
    }
    String told = "";
    boolean lost = false;
    while (true) {
      String text = watched(shown);
      if (!text.equals(told)) {
        told = text;
        out().print(text);
        if (out().checkError()) {
          return ExitCode.OK; // the reader has gone
        }
      }
      ticker().pause(PERIOD);
      try {
        shown = look(daemon);
        if (lost) {
          tell("Connected again.");
        }
        lost = false;
      } catch (CommandFailure failure) {
        if (!failure.temporary()) {
          throw failure;
        }
        if (!lost) {
          tell("Lost the connection, trying again. " + failure.getMessage());
        }
        lost = true;
      }
    }
  }

  protected final boolean watches() {
    return watch;
  }

  public final void tell(String line) {
    err().println("ring-daemon: " + line);
  }

  /** On a terminal in place of what was there; elsewhere below it: JSON a line, YAML a document. */
  private String watched(Shown shown) {
    return switch (form()) {
      case TABLE -> (Ansi.AUTO.enabled() ? CLEAR : "") + text(shown.table());
      case JSON -> shown.body().toString() + System.lineSeparator();
      case YAML -> "---\n" + text(shown.body());
    };
  }
}
