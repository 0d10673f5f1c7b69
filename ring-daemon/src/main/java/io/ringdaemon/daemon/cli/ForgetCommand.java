package io.ringdaemon.daemon.cli;

import io.ringdaemon.change.Change;
import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.console.Progress;
import io.ringdaemon.daemon.console.Prompt;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code forget}: remove instances from a ring, or from all. Asks before healthy ones. */
@Command(
    name = "forget",
    customSynopsis = {
      "ring-daemon forget [OPTIONS] ID",
      "       ring-daemon forget [OPTIONS] NAME ID...",
      "       ring-daemon forget [OPTIONS] [NAME] --all-unhealthy",
      "       ring-daemon forget [OPTIONS] --all-rings ID...|--all-unhealthy"
    },
    description = {
      "Remove an instance that isn't coming back",
      "",
      "Instances that are still running rejoin immediately. Also ends the maintenance of a host with that name.",
      "Unless you name a ring, a host that is down is forgotten with all its instances, also those of its applications."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon forget default ring-2",
      "  ring-daemon forget --all-rings --all-unhealthy",
      "",
      "Exit codes: 0 success, 1 not found or refused, 2 wrong usage, or healthy and neither --yes",
      "            nor a terminal to ask, 3 can't reach the daemon"
    })
final class ForgetCommand extends ClientCommand {
  private static final Set<String> HEALTHY = Set.of("healthy", "suspect");

  @Parameters(
      arity = "0..*",
      paramLabel = "NAME ID",
      hideParamSyntax = true,
      description =
          "The ring and the instances. A single word is an instance of the only ring of daemons.")
  private List<String> words = List.of();

  @Option(
      names = "--all-rings",
      description =
          "Forget in all rings of this daemon. Fails if an ID stays in a ring of other hosts.")
  private boolean allRings;

  @Option(names = "--all-unhealthy", description = "Forget all instances that are down or failing.")
  private boolean allUnhealthy;

  @Option(
      names = "--force",
      description =
          "With --all-unhealthy: forget them even if no instance of another program has a fresh"
              + " heartbeat, so that all may be running.")
  private boolean force;

  @Option(
      names = {"-y", "--yes"},
      description = "Don't ask for confirmation.")
  private boolean yes;

  private final Prompt prompt;

  ForgetCommand() {
    this(Prompt.terminal());
  }

  ForgetCommand(Prompt prompt) {
    this.prompt = prompt;
  }

  @Override
  protected int ask(DaemonClient daemon) {
    boolean named = !allRings && words.size() > (allUnhealthy ? 0 : 1);
    List<String> ids = words.subList(named ? 1 : 0, words.size());
    if (ids.isEmpty() != allUnhealthy) {
      throw new ParameterException(
          commandLine(),
          allUnhealthy
              ? "Use either --all-unhealthy or the IDs of instances."
              : "Name instances, or use --all-unhealthy.");
    }
    if (force && !allUnhealthy) {
      throw new ParameterException(commandLine(), "--force needs --all-unhealthy.");
    }
    List<String> rings =
        allRings
            ? ringNames(daemon)
            : List.of(
                ringToChange(daemon, named ? Optional.of(words.getFirst()) : Optional.empty()));
    return allUnhealthy ? forgetUnhealthy(daemon, rings) : forget(daemon, rings, ids, !named);
  }

  private int forgetUnhealthy(DaemonClient daemon, List<String> rings) {
    var forgotten = new Forgotten();
    var progress = new Progress(err(), rings.size());
    List<String> failures = new ArrayList<>();
    for (String ring : rings) {
      progress.next("forgetting in " + ring);
      try {
        forgetUnhealthy(daemon, ring, forgotten);
      } catch (CommandFailure failure) {
        failures.add(inOneOf(rings, ring, failure));
      }
    }
    progress.clear();
    return report(forgotten, Set.of(), failures);
  }

  /** What failed in one ring, so that the others go on. Thrown if there are no others. */
  private static String inOneOf(List<String> rings, String ring, CommandFailure failure) {
    if (rings.size() == 1 || failure.exitCode() == ExitCode.UNREACHABLE) {
      throw failure;
    }
    return Printable.text("In the ring \"" + ring + "\": " + failure.getMessage());
  }

  private int report(Forgotten forgotten, Set<String> absent, List<String> failures) {
    int code = failures.isEmpty() ? forgotten.report(absent) : forgotten.reportSome();
    failures.forEach(failure -> err().println("ring-daemon: " + failure));
    return code;
  }

  /** The daemon forgets some at a time. */
  private void forgetUnhealthy(DaemonClient daemon, String ring, Forgotten forgotten) {
    String path = ringPath(ring) + "/instances?unhealthy=true" + (force ? "&force=true" : "");
    Set<String> all = new HashSet<>();
    int before;
    int count;
    do {
      before = all.size();
      JsonNode ids = daemon.change("DELETE", path, null).orFail().body().path("forgotten");
      count = ids.size();
      for (JsonNode id : ids) {
        if (all.add(id.asString(""))) {
          forgotten.add(ring, id.asString(""));
        }
      }
    } while (count >= Change.MAX_IDS && all.size() > before); // those that run come back
  }

  private int forget(DaemonClient daemon, List<String> rings, List<String> ids, boolean withHosts) {
    for (String ring : rings) {
      askAboutHealthy(daemon.get(ringPath(ring)).orFail().body(), ids);
    }
    var forgotten = new Forgotten();
    var absent = new LinkedHashSet<>(ids);
    var progress = new Progress(err(), rings.size() * ids.size());
    List<String> failures = new ArrayList<>();
    for (String ring : rings) {
      for (String id : ids) {
        progress.next("forgetting " + id + " in " + ring);
        Answer answer =
            daemon.change(
                "DELETE", ringPath(ring) + "/instances/" + PercentEncoding.encode(id), null);
        if (answer.absent()) {
          continue;
        }
        try {
          answer.orFail();
          forgotten.add(ring, id);
          absent.remove(id);
        } catch (CommandFailure failure) {
          failures.add(inOneOf(rings, ring, failure));
        }
      }
    }
    progress.clear();
    for (String id : ids) {
      if (daemon.change("DELETE", "/api/v1/maintenance/" + PercentEncoding.encode(id), null).ok()) {
        forgotten.addMaintenance(id);
        absent.remove(id);
      }
    }
    for (String id : withHosts ? ids : List.<String>of()) {
      Answer answer =
          daemon.change("DELETE", "/api/v1/members/" + PercentEncoding.encode(id), null);
      if (answer.ok()) {
        forgotten.addHost(id, answer.body(), absent.remove(id));
      } else if (answer.status() >= 500) {
        failures.add(Printable.text("Not all of " + id + " was forgotten. Repeat this command."));
      }
    }
    if (allRings) {
      for (String id : ids) {
        if (failures.addAll(leftElsewhere(daemon, id))) {
          absent.remove(id);
        }
      }
    }
    return report(forgotten, absent, failures);
  }

  /**
   * A sentence for each ring of other hosts that has the instance. A limited account isn't told.
   */
  private static List<String> leftElsewhere(DaemonClient daemon, String id) {
    Answer answer = daemon.get("/api/v1/instances/" + PercentEncoding.encode(id) + "/other-rings");
    if (answer.status() == 403) {
      return List.of();
    }
    List<String> left = new ArrayList<>();
    for (JsonNode ring : answer.orFail().body().path("rings")) {
      List<String> hosts = ring.path("hosts").valueStream().map(JsonNode::asString).toList();
      String remedy =
          hosts.isEmpty()
              ? "Repeat this on a host that has it. If none has, delete that key on the page /memberlist."
              : "Repeat this on " + String.join(" or ", hosts) + ".";
      left.add(
          Printable.text(
              "%s is still in the ring with the key \"%s\", which this daemon doesn't have. %s"
                  .formatted(id, Table.field(ring, "key"), remedy)));
    }
    return List.copyOf(left);
  }

  private void askAboutHealthy(JsonNode view, List<String> ids) {
    var healthy = new ArrayList<String>();
    for (JsonNode instance : view.path("instances")) {
      if (HEALTHY.contains(Table.field(instance, "status"))
          && ids.contains(Table.field(instance, "id"))) {
        healthy.add(Table.field(instance, "id"));
      }
    }
    if (yes || healthy.isEmpty()) {
      return;
    }
    String names = Printable.text(String.join(", ", healthy));
    boolean one = healthy.size() == 1;
    String fact = names + (one ? " is" : " are") + " healthy";
    String what = one ? "it" : "them";
    String reply =
        prompt
            .ask(fact + " and will rejoin immediately. Forget " + what + " anyway? [y/N] ")
            .orElseThrow(() ->
                new CommandFailure(
                    ExitCode.USAGE, fact + ". Use --yes to forget " + what + " anyway."));
    if (!Set.of("y", "yes").contains(reply.strip().toLowerCase(Locale.ROOT))) {
      throw new CommandFailure(ExitCode.NO, "Nothing was forgotten.");
    }
  }

  /** The forgotten instances, and how they are printed. */
  private final class Forgotten {
    private final ObjectNode json = JsonTree.NODES.objectNode();
    private final List<String> lines = new ArrayList<>();

    void add(String ring, String id) {
      json.withArray("/forgotten").addObject().put("ring", ring).put("id", id);
      lines.add(Printable.text("Forgot " + id + " in the ring \"" + ring + "\"."));
    }

    /** {@code isFirst}: nothing was printed about this host yet. */
    void addHost(String host, JsonNode answer, boolean isFirst) {
      answer.path("forgotten").forEach(it -> add(Table.field(it, "ring"), Table.field(it, "id")));
      if (isFirst) {
        json.withArray("/hostsForgotten").add(host);
        lines.add(Printable.text("Forgot the host " + host + "."));
      }
      for (JsonNode step : answer.path("remaining")) {
        json.withArray("/remaining").add(step);
        lines.add(Printable.text(step.asString("")));
      }
    }

    void addMaintenance(String host) {
      json.withArray("/maintenanceEnded").add(host);
      lines.add(Printable.text("Ended the maintenance of " + host + "."));
    }

    /** Some rings failed, so an empty list doesn't mean that all is well. */
    int reportSome() {
      if (!lines.isEmpty() || json()) {
        report(Set.of());
      }
      return ExitCode.NO;
    }

    int report(Set<String> absent) {
      if (json()) {
        json.withArray("/forgotten");
        absent.forEach(json.withArray("/notFound")::add);
        printJson(json);
      } else {
        lines.forEach(out()::println);
        if (lines.isEmpty() && absent.isEmpty()) {
          out().println("Nothing to forget. All instances are healthy.");
        }
      }
      absent.forEach(id ->
          err()
              .println(
                  Printable.text("ring-daemon: There's no instance \"" + id + "\"" + where())));
      return absent.isEmpty() ? ExitCode.OK : ExitCode.NO;
    }

    private String where() {
      return allRings ? " in any ring." : ". \"ring-daemon ring\" lists them.";
    }
  }
}
