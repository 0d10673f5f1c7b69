package io.ringdaemon.feature.jobs;

import io.ringdaemon.proto.JobRun;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.Table;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** Shows each job and the latest runs. */
final class JobsPage {
  private record Run(String job, JobRun run) {}

  private JobsPage() {}

  static FeaturePage of(Feature.Summary summary, List<JobStatus> jobs, Instant now) {
    Table<JobStatus> all =
        new Table<>(
                "Jobs",
                "No job has run yet. Start one with \"ring-daemon job NAME -- COMMAND\".",
                jobs)
            .text("Job", JobStatus::name)
            .text("Schedule", it -> it.every().isEmpty() ? "service" : "every " + it.every())
            .text("Status", JobStatus::status)
            .text("Ring", it -> it.ring().name() + " (" + it.ring().strength() + ")")
            .text("Last run", it -> JobStatus.state(it.last()) + " on " + it.last().getNode())
            .time("Began", now, it -> Instant.ofEpochMilli(it.last().getBegan()))
            .warnIf(JobStatus::warns)
            .actions(JobsPage::actions);
    List<Run> runs =
        jobs.stream()
            .flatMap(it -> it.job().getRunsList().stream().map(run -> new Run(it.name(), run)))
            .sorted(Comparator.comparingLong(it -> -it.run.getBegan()))
            .toList();
    Table<Run> history =
        new Table<>("Latest runs", "No runs.", runs)
            .text("Job", Run::job)
            .text("Host", it -> it.run.getNode())
            .time("Began", now, it -> Instant.ofEpochMilli(it.run.getBegan()))
            .text(
                "Ended after",
                it ->
                    it.run.getEnded() == 0
                        ? ""
                        : Wording.age(Duration.ofMillis(it.run.getEnded() - it.run.getBegan())))
            .text("Result", it -> JobStatus.state(it.run), it -> it.run.getReason())
            .text("Exit code", it -> it.run.hasExitCode() ? "" + it.run.getExitCode() : "");
    return new FeaturePage(
        summary,
        "Cron jobs and services that run on one host at a time.",
        summary.problems(),
        List.of(all, history));
  }

  private static List<Table.Action> actions(JobStatus it) {
    Stream<String> verbs =
        it.job().getPaused() ? Stream.of("Resume", "Remove") : Stream.of("Pause");
    return verbs
        .map(
            verb ->
                new Table.Action(
                    verb,
                    it.name(),
                    verb.equals("Remove"),
                    Map.of("job", it.name(), "action", verb.toLowerCase(Locale.ROOT))))
        .toList();
  }
}
