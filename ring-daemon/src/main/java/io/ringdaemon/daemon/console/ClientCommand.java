package io.ringdaemon.daemon.console;

import io.ringdaemon.daemon.config.ConfigText;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import tools.jackson.databind.JsonNode;

/** A command that connects to a running daemon. */
public abstract class ClientCommand extends CliCommand {
  public static final String RINGS = "/api/v1/rings";
  private static final String PARTITION_RINGS = "/api/v1/partition-rings";

  /** Name of the mixin with the options of the connection. */
  public static final String CONNECTION = "connection";

  @Mixin(name = CONNECTION)
  private ClientOptions daemon = new ClientOptions();

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      order = 90,
      completionCandidates = Forms.class,
      description = "table, json or yaml (default: table).")
  private String output = "table";

  private Form form = Form.TABLE;

  static final class Forms implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Stream.of(Form.values()).map(Form::name).iterator();
    }
  }

  /** How answers are printed. */
  protected enum Form {
    TABLE,
    JSON,
    YAML
  }

  @Override
  public final Integer call() {
    if (!outputIsFile()) {
      form = chosenForm();
    }
    int code = ask(daemon.client(ticker()));
    out().flush();
    return code;
  }

  private Form chosenForm() {
    for (Form one : Form.values()) {
      if (one.name().equalsIgnoreCase(output)) {
        return one;
      }
    }
    throw new ParameterException(
        commandLine(),
        Printable.text("Invalid --output \"" + output + "\". Choose from: table, json, yaml."));
  }

  /** Sends the request, prints the response and returns the exit code. */
  protected abstract int ask(DaemonClient daemon);

  /** Whether the output is for programs: JSON or YAML. */
  protected final boolean json() {
    return form != Form.TABLE;
  }

  /** Whether {@code --output} names a file instead of a format. */
  protected boolean outputIsFile() {
    return false;
  }

  protected final Form form() {
    return form;
  }

  protected final void print(JsonNode body, Table table) {
    if (json()) {
      printJson(body);
    } else {
      out().print(text(table));
    }
  }

  protected final void printJson(JsonNode body) {
    out().print(text(body));
  }

  protected final String text(JsonNode body) {
    return Printable.document(
        form == Form.YAML ? ConfigText.yaml(body) : body.toPrettyString() + System.lineSeparator());
  }

  protected final String text(Table table) {
    return table.text(Ansi.AUTO.enabled());
  }

  /** The ring that was named, or the first one, as for {@code GET /leader}. */
  protected final String ring(DaemonClient daemon, Optional<String> name) {
    return name.orElseGet(() -> first("ring", ringNames(daemon)));
  }

  /**
   * The ring to change: the one that was named, or the only ring of daemons. Rings of applications
   * come and go with their processes, and must not change what an operator's command means.
   */
  protected final String ringToChange(DaemonClient daemon, Optional<String> name) {
    return name.orElseGet(() -> {
      List<String> ofDaemons = ringsOfDaemons(daemon);
      return only("ring", ofDaemons.isEmpty() ? ringNames(daemon) : ofDaemons);
    });
  }

  /** The names of the rings that aren't rings of applications. */
  public static List<String> ringsOfDaemons(DaemonClient daemon) {
    return daemon
        .get(RINGS)
        .orFail()
        .body()
        .path("rings")
        .valueStream()
        .filter(ring -> !ring.path("ofApplications").asBoolean(false))
        .map(ring -> Table.field(ring, "ring"))
        .toList();
  }

  protected final List<String> ringNames(DaemonClient daemon) {
    return names(daemon, RINGS, "rings", "ring");
  }

  /** The path of the partition ring that was named, or of the first one. */
  protected final String partitionRingPath(DaemonClient daemon, Optional<String> name) {
    return partitionRingPath(
        name.orElseGet(() -> first("partition ring", partitionRingNames(daemon))));
  }

  /** The path of the partition ring to change: the one that was named, or the only one. */
  protected final String partitionRingToChange(DaemonClient daemon, Optional<String> name) {
    return partitionRingPath(
        name.orElseGet(() -> only("partition ring", partitionRingNames(daemon))));
  }

  private static String partitionRingPath(String ring) {
    return PARTITION_RINGS + "/" + PercentEncoding.encode(ring);
  }

  private static List<String> partitionRingNames(DaemonClient daemon) {
    return names(daemon, PARTITION_RINGS, "partitionRings", "partitionRing");
  }

  private static List<String> names(DaemonClient daemon, String path, String list, String field) {
    List<String> names = new ArrayList<>();
    JsonNode all = daemon.get(path).orFail().body().path(list);
    all.forEach(one -> names.add(Table.field(one, field)));
    return names;
  }

  private String first(String kind, List<String> names) {
    if (names.isEmpty()) {
      throw new ParameterException(commandLine(), "The daemon has no " + kind + "s yet.");
    }
    return names.getFirst();
  }

  private String only(String kind, List<String> names) {
    if (names.size() > 1) {
      throw new ParameterException(
          commandLine(),
          "Name one of the %ss: %s.".formatted(kind, Printable.text(String.join(", ", names))));
    }
    return first(kind, names);
  }

  public static String ringPath(String ring) {
    return RINGS + "/" + PercentEncoding.encode(ring);
  }

  /** Says on standard error if the daemon has answered from a copy that may be old. */
  protected final void warnIfOutdated(JsonNode body) {
    if (body.hasNonNull("outdated")) {
      err()
          .println(
              "Warning: " + Printable.text(Table.field(body, "outdated")) + " Ask another daemon.");
      err().flush();
    }
  }
}
