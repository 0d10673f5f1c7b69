package io.ringdaemon.web.api;

import io.ringdaemon.text.Printable;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Silence;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.api.RingMetrics.Gauges;
import io.ringdaemon.web.health.Judge;
import io.ringdaemon.web.health.ProblemList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** The metrics from which the alerts of docs/monitoring/alerts.yml follow. */
final class ProblemMetrics {
  private static final int MAX_OF_A_CODE = 100;
  private static final int MAX_SUBJECT = 200;

  private ProblemMetrics() {}

  static void add(Gauges gauges, Snapshot now, Judge judge) {
    counts(gauges, judge.problems());
    active(gauges, judge, now.node().name());
    hosts(gauges, judge, now);
    for (Silence silence : now.silences()) {
      gauges.add(
          "ring_daemon_silence_end_timestamp_seconds",
          "When a silence ends.",
          (double) silence.until().getEpochSecond(),
          "code",
          silence.code().word(),
          "subject",
          silence.subject());
    }
  }

  private static void counts(Gauges gauges, ProblemList list) {
    Map<Map.Entry<ProblemCode, Level>, Integer> counts = new LinkedHashMap<>();
    counts.put(Map.entry(ProblemCode.HOST_DOWN, Level.ALARM), 0); // so that a sum exists
    list.problems()
        .map(ProblemList.Problem::finding)
        .forEach(it -> counts.merge(Map.entry(it.code(), it.level()), 1, Integer::sum));
    counts.forEach((kind, count) ->
        gauges.add(
            "ring_daemon_problems",
            "Problems that status shows, by code and level.",
            count,
            "code",
            kind.getKey().word(),
            "level",
            kind.getValue().apiWord()));
  }

  /** A cause that several daemons see has the same labels on each, so that it is one alert. */
  private static void active(Gauges gauges, Judge judge, String self) {
    Map<ProblemCode, Map<String, Level>> byCode = new EnumMap<>(ProblemCode.class);
    judge.cases().stream()
        .filter(it -> !it.isExplained() && !it.isSilenced())
        .sorted(Comparator.comparing(Judge.Case::level).reversed())
        .forEach(it -> {
          var subjects = byCode.computeIfAbsent(it.code(), any -> new HashMap<>());
          boolean namesReporter =
              it.code().scope() == ProblemCode.Scope.NODE && it.subject().equals(self);
          if (subjects.size() < MAX_OF_A_CODE) {
            subjects.putIfAbsent(
                namesReporter && !it.code().isOfOneHost()
                    ? ""
                    : Printable.text(it.subject(), MAX_SUBJECT, ' '),
                it.level());
          }
        });
    byCode.forEach((code, subjects) ->
        subjects.forEach((subject, level) ->
            gauges.add(
                "ring_daemon_problem_active",
                "1 for each problem that deserves an alert: no other problem, maintenance or silence covers it.",
                1,
                "code",
                code.word(),
                "level",
                level.apiWord(),
                "subject",
                subject,
                "host",
                code.isOfOneHost() ? self : code == ProblemCode.HOST_DOWN ? subject : "")));
  }

  private static void hosts(Gauges gauges, Judge judge, Snapshot now) {
    gauges.add(
        "ring_daemon_host_info",
        "Always 1; its label is this daemon's name.",
        1,
        "host",
        now.node().name());
    Map<String, String> addresses = new HashMap<>();
    for (MemberStatus member : now.members()) {
      addresses.put(member.name(), member.httpAddress());
    }
    for (String host : judge.absentHosts()) {
      gauges.add(
          "ring_daemon_host_absent",
          "1 for each host that is reported as down, is in maintenance, or has a silence of host_down.",
          1,
          "host",
          host,
          "address",
          addresses.getOrDefault(host, "").replaceFirst("^\\w+://", ""));
    }
  }
}
