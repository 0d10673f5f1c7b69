package io.ringdaemon.daemon.hooks;

import io.ringdaemon.text.Printable;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** What a hook of {@code on_problem} is told: as JSON for a webhook, as variables for a command. */
record ProblemEvent(ObjectNode body, Map<String, String> environment) {
  private static final int MAX_OTHERS = 50;
  private static final int MAX_FIELD = 1_000;

  /** Chat services cut a text at 990 characters, and the link after this part must survive. */
  private static final int MAX_SUMMARY = 620;

  private static final List<String> VARIABLES =
      List.of(
          "event", "code", "level", "subject", "what", "effect", "action", "runbook", "text",
          "reason");

  /** {@code url}: of this daemon's pages. */
  static ProblemEvent of(ProblemTracker.Message message, Snapshot now, String url) {
    String event = message.ended() ? "problem_end" : "problem_start";
    Function<ProblemReport, Optional<EndReason>> reasons =
        it -> Optional.of(it).filter(any -> message.ended()).map(ended -> EndReason.of(ended, now));
    return of(event, message, summary(message, reasons), reasons, now.node(), url);
  }

  /** What {@code status --test-message} sends. */
  static ProblemEvent test(NodeStatus node, String url) {
    Finding test =
        Finding.notice(ProblemCode.INFO, "This is a test of on_problem.", "Nothing is wrong.", "");
    var report = new ProblemReport(node.name(), test.what(), test, true);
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
    ProblemReport first = problems.get(0);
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
    VARIABLES.forEach(
        it ->
            environment.put("PROBLEM_" + it.toUpperCase(Locale.ROOT), body.path(it).asString("")));
    return new ProblemEvent(body, environment);
  }

  private static ObjectNode describe(
      ProblemReport problem, Optional<EndReason> reason, String url, ObjectNode fields) {
    reason.ifPresent(it -> fields.put("reason", it.word()));
    Finding finding = problem.finding();
    return fields
        .put("code", finding.code().word())
        .put("level", finding.level().apiWord())
        .put("subject", cut(problem.subject()))
        .put("what", cut(problem.what()))
        .put("effect", cut(finding.effect()))
        .put("action", cut(finding.actionInTerminal()))
        .put("runbook", url + finding.code().runbook());
  }

  private static String cut(String text) {
    return Printable.text(text, MAX_FIELD, ' ');
  }

  private static String summary(
      ProblemTracker.Message message, Function<ProblemReport, Optional<EndReason>> reasons) {
    List<ProblemReport> problems = message.problems();
    ProblemReport first = problems.get(0);
    Finding finding = first.finding();
    if (message.ended()) {
      String late = message.missed() ? "This couldn't be reported while it lasted. " : "";
      Map<EndReason, List<ProblemReport>> byReason =
          problems.stream()
              .collect(
                  Collectors.groupingBy(
                      it -> reasons.apply(it).orElseThrow(), TreeMap::new, Collectors.toList()));
      List<String> parts = new ArrayList<>();
      byReason.forEach((reason, same) -> parts.add(0, end(reason, same))); // a repair comes last
      return late + String.join(" ", parts);
    }
    String label = finding.level().word();
    if (problems.size() > 1) {
      return "%s, %d problems: %s %s"
          .formatted(
              label, whats(problems).size(), String.join(" ", whats(problems)), finding.effect())
          .strip();
    }
    return "%s: %s %s %s"
        .formatted(label, first.what(), finding.effect(), finding.actionInTerminal())
        .strip();
  }

  private static List<String> whats(List<ProblemReport> problems) {
    return problems.stream().map(ProblemReport::what).distinct().toList();
  }

  private static String end(EndReason reason, List<ProblemReport> problems) {
    ProblemReport first = problems.get(0);
    String subjects =
        Wording.names(problems.stream().map(ProblemReport::subject).distinct().toList());
    String was = String.join(" ", whats(problems));
    return switch (reason) {
      case REPAIRED ->
          problems.size() == 1
              ? "Resolved: the problem %s of %s has ended. It was: %s"
                  .formatted(first.finding().code().word(), subjects, was)
              : "Resolved: %d problems have ended. They were: %s".formatted(problems.size(), was);
      case FORGOTTEN ->
          "Not repaired: %s %s still down, but forgotten, so the cluster has stopped waiting. Start or replace %s if you need %3$s."
              .formatted(
                  subjects,
                  problems.size() == 1 ? "is" : "are",
                  problems.size() == 1 ? "it" : "them");
      case REMOVED ->
          "No longer reported, because it was paused or removed: %s. It was: %s"
              .formatted(subjects, was);
    };
  }
}
