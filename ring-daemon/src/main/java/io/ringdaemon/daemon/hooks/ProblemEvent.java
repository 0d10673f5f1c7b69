package io.ringdaemon.daemon.hooks;

import io.ringdaemon.text.Printable;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus.Event;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** What a hook of {@code on_problem} is told: as JSON for a webhook, as variables for a command. */
record ProblemEvent(ObjectNode body, Map<String, String> environment) {
  private static final int MAX_OTHERS = 50;
  private static final int MAX_FIELD = 1_000;

  /** Chat services cut a text at 990 characters, and the link after this part must survive. */
  private static final int MAX_SUMMARY = 700;

  /**
   * So that a long text leaves room for the start of its effect, which says whether work goes on.
   */
  private static final int MAX_WHAT = 320;

  private static final int MAX_ACTION = 250;

  private static final List<String> VARIABLES =
      List.of(
          "event", "code", "level", "subject", "what", "effect", "action", "runbook", "text",
          "reason");

  /**
   * The event of a message.
   *
   * @param work whether work goes on, for an end
   * @param url of this daemon's pages
   */
  static ProblemEvent of(ProblemTracker.Message message, Snapshot now, String work, String url) {
    String event = message.ended() ? "problem_end" : "problem_start";
    Function<ProblemReport, Optional<EndReason>> reasons =
        it -> Optional.of(it).filter(any -> message.ended()).map(ended -> EndReason.of(ended, now));
    String summary = message.ended() ? ends(message, now, work) : starts(message.problems());
    return of(event, message, summary, reasons, now.node(), url);
  }

  /** What {@code status --test-message} sends. */
  static ProblemEvent test(NodeStatus node, String url) {
    Finding test =
        Finding.notice(ProblemCode.INFO, "This is a test of on_problem.", "Nothing is wrong.", "");
    var report = new ProblemReport(node.name(), test, true);
    var message =
        new ProblemTracker.Message(false, List.of(report), node.now().toEpochMilli(), false);
    return of(
        "problem_test",
        message,
        "Test: " + test.what() + " " + test.effect(),
        any -> Optional.empty(),
        node,
        url);
  }

  private static ProblemEvent of(
      String event,
      ProblemTracker.Message message,
      String summary,
      Function<ProblemReport, Optional<EndReason>> reasons,
      NodeStatus node,
      String url) {
    List<ProblemReport> problems = message.problems();
    ProblemReport first = problems.getFirst();
    String id =
        "%s/%d/%d/%s/%s/%s"
            .formatted(
                node.name(),
                node.started().toEpochMilli(),
                message.round(),
                first.finding().code().word(),
                cut(first.subject()),
                event);
    ObjectNode body = JsonNodeFactory.instance.objectNode().put("id", id).put("event", event);
    describe(first, reasons.apply(first), url, body).put("count", problems.size());
    if (message.missed()) {
      body.put("missed", true);
    }
    ArrayNode others = body.putArray("others");
    problems.stream()
        .skip(1)
        .limit(MAX_OTHERS)
        .forEach(it -> describe(it, reasons.apply(it), url, others.addObject()));
    String text =
        "%s Reported by %s. Runbook: %s"
            .formatted(
                Printable.text(summary, MAX_SUMMARY, ' '),
                Wording.shown(node.name()),
                url + first.finding().code().runbook());
    body.put("node", node.name()).put("text", text).put("time", node.now().toString());

    Map<String, String> environment = new HashMap<>();
    VARIABLES.forEach(it ->
        environment.put("PROBLEM_" + it.toUpperCase(Locale.ROOT), body.path(it).asString("")));
    return new ProblemEvent(body, environment);
  }

  private static ObjectNode describe(
      ProblemReport problem, Optional<EndReason> reason, String url, ObjectNode fields) {
    reason.ifPresent(it -> fields.put("reason", it.word()));
    Finding finding = problem.finding();
    return fields
        .put("code", finding.code().word())
        .put("level", problem.text().level().apiWord())
        .put("subject", cut(problem.subject()))
        .put("what", cut(problem.text().what()))
        .put("effect", cut(problem.text().effect()))
        .put("action", cut(problem.text().action()))
        .put("runbook", url + finding.code().runbook());
  }

  private static String cut(String text) {
    return Printable.text(text, MAX_FIELD, ' ');
  }

  /** With several problems, the effect and the action are those of the worst. */
  private static String starts(List<ProblemReport> problems) {
    ProblemReport.Text first = problems.getFirst().text();
    String label = first.level().word();
    if (problems.size() == 1) {
      return fitted(label + ": " + first.what(), first.effect(), first.action());
    }
    String whats =
        grouped(problems, it -> List.of(it.finding().code(), it.severity(), it.kinds())).stream()
            .map(ProblemEvent::whatAll)
            .collect(Collectors.joining(" "));
    return fitted(
        "%s, %d problems: %s".formatted(label, problems.size(), whats),
        "About the first: " + first.effect(),
        first.action());
  }

  private static String whatAll(List<ProblemReport> alike) {
    String what = alike.getFirst().text().what();
    return alike.size() == 1
        ? what
        : "%s The same for %s.".formatted(what, subjects(alike.subList(1, alike.size())));
  }

  /** Shortens the effect, so that the action is never lost. */
  private static String fitted(String what, String effect, String action) {
    String start = Printable.text(what, MAX_WHAT, ' ');
    String end = Printable.text(action, MAX_ACTION, ' ');
    int room = MAX_SUMMARY - start.length() - end.length() - " … ".length();
    return ProblemReport.sentences(start, Printable.text(effect, Math.max(0, room), ' '), end);
  }

  private static String ends(ProblemTracker.Message message, Snapshot now, String work) {
    // A repair comes last, so that no message about anything else begins with "Resolved".
    Map<EndReason, List<ProblemReport>> byReason = new TreeMap<>(Comparator.reverseOrder());
    for (ProblemReport ended : message.problems()) {
      byReason.computeIfAbsent(EndReason.of(ended, now), any -> new ArrayList<>()).add(ended);
    }
    StringJoiner text = new StringJoiner(" ");
    if (message.missed()) {
      text.add("This couldn't be reported while it lasted.");
    }
    byReason.forEach((reason, same) -> text.add(end(reason, same, now)));
    return fitted("", text.toString(), work);
  }

  private static String end(EndReason reason, List<ProblemReport> problems, Snapshot now) {
    String which =
        grouped(problems, it -> it.finding().code()).stream()
            .map(same -> same.getFirst().finding().code().word() + " of " + subjects(same))
            .collect(Collectors.joining("; "));
    String was = problems.size() == 1 ? " It was: " + problems.getFirst().text().what() : "";
    return switch (reason) {
      case REPAIRED ->
          problems.size() == 1
              ? "Resolved: the problem %s has ended.%s".formatted(which, was)
              : "Resolved: %d problems have ended: %s.".formatted(problems.size(), which);
      case FORGOTTEN ->
          problems.stream().allMatch(it -> it.hosts().isEmpty())
              ? forgotten(problems, now)
              : "Not known to be repaired, because %s left the cluster: %s.%s"
                  .formatted(Wording.names(awayHosts(problems, now)), which, was);
      case REMOVED ->
          "No longer reported, because the work was paused, removed or shut down: %s.%s"
              .formatted(which, was);
      case CLEARED ->
          "No longer reported, because the drain was repeated or undone, or the daemon restarted: %s. Check that the host got its update."
              .formatted(which);
    };
  }

  /** An operator who has forgotten a host knows that it is down, and has often replaced it. */
  private static String forgotten(List<ProblemReport> hosts, Snapshot now) {
    List<String> requests =
        hosts.stream()
            .flatMap(host ->
                latestForget(host, now)
                    .filter(Event::isForgetOfOperator)
                    .map(it -> host.subject() + " " + it.text() + ".")
                    .stream())
            .toList();
    if (requests.size() == hosts.size()) {
      return "No longer reported: " + String.join(" ", requests);
    }
    boolean isOne = hosts.size() == 1;
    return "Not repaired: %s %s still down, but forgotten, so the cluster has stopped waiting. Start or replace %s if you need %3$s."
        .formatted(subjects(hosts), isOne ? "is" : "are", isOne ? "it" : "them");
  }

  private static Optional<Event> latestForget(ProblemReport host, Snapshot now) {
    return now.rings().stream()
        .flatMap(ring -> ring.events().stream())
        .filter(it -> it.kind().equals("forgotten"))
        .filter(it ->
            it.instance().equals(host.subject()) || host.finding().forget().contains(it.instance()))
        .max(Comparator.comparing(Event::at));
  }

  private static List<String> awayHosts(List<ProblemReport> problems, Snapshot now) {
    return problems.stream()
        .flatMap(it ->
            it.hosts().isEmpty()
                ? Stream.of(it.subject())
                : EndReason.missingHosts(it, now).stream())
        .distinct()
        .toList();
  }

  private static String subjects(List<ProblemReport> problems) {
    return Wording.names(problems.stream().map(ProblemReport::subject).distinct().toList());
  }

  private static Collection<List<ProblemReport>> grouped(
      List<ProblemReport> problems, Function<ProblemReport, Object> key) {
    return problems.stream()
        .collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()))
        .values();
  }
}
