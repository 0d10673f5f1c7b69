package io.ringdaemon.daemon.hooks;

import io.ringdaemon.text.Printable;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.health.Wording;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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
      List.of("event", "code", "level", "subject", "what", "effect", "action", "runbook", "text");

  /** {@code url}: of this daemon's pages. */
  static ProblemEvent of(ProblemTracker.Message message, NodeStatus node, String url) {
    List<ProblemReport> problems = message.problems();
    String event = message.ended() ? "problem_end" : "problem_start";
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
    describe(first, url, body).put("count", problems.size());
    ArrayNode others = body.putArray("others");
    problems.stream()
        .skip(1)
        .limit(MAX_OTHERS)
        .forEach(it -> describe(it, url, others.addObject()));
    String text =
        "%s Reported by %s. Runbook: %s"
            .formatted(
                Printable.text(summary(message), MAX_SUMMARY, ' '),
                Wording.shown(node.name()),
                url + first.finding().code().runbook());
    body.put("node", node.name()).put("text", text).put("time", node.now().toString());

    Map<String, String> environment = new HashMap<>();
    VARIABLES.forEach(
        it -> environment.put("PROBLEM_" + it.toUpperCase(Locale.ROOT), body.path(it).asString()));
    return new ProblemEvent(body, environment);
  }

  private static ObjectNode describe(ProblemReport problem, String url, ObjectNode fields) {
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

  private static String summary(ProblemTracker.Message message) {
    List<ProblemReport> problems = message.problems();
    ProblemReport first = problems.get(0);
    String label = message.ended() ? "Resolved" : first.finding().level().word();
    if (problems.size() > 1) {
      List<String> all = problems.stream().map(ProblemReport::what).distinct().toList();
      return "%s, %d problems: %s".formatted(label, all.size(), String.join(" ", all));
    }
    Finding finding = first.finding();
    return message.ended()
        ? "%s: the problem %s of %s has ended. It was: %s"
            .formatted(label, finding.code().word(), first.subject(), first.what())
        : "%s: %s %s %s"
            .formatted(label, first.what(), finding.effect(), finding.actionInTerminal())
            .strip();
  }
}
