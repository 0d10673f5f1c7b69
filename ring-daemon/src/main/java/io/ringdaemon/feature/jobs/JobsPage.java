package io.ringdaemon.feature.jobs;

import io.ringdaemon.proto.JobRun;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.Table;
import io.ringdaemon.web.page.Tile;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/** Lists all jobs, each with a link to its {@link JobPage}. */
final class JobsPage {
  private JobsPage() {}

  static FeaturePage of(Feature.Summary summary, List<JobStatus> jobs, Instant now) {
    Table<JobStatus> all =
        new Table<>("All jobs", "Start one with \"ring-daemon job NAME -- COMMAND\".", jobs)
            .link("Job", JobStatus::name, JobPage::schedule, JobPage::address)
            .status("Status", JobPage::level, JobStatus::status, JobsPage::lastRun)
            .time("Last run began", now, it -> Instant.ofEpochMilli(it.last().getBegan()))
            .text("Duration", it -> JobPage.duration(it.last(), it.now()))
            .text("Ring", it -> it.ring().name(), it -> it.ring().strength())
            .warnIf(JobStatus::warns)
            .actions(JobPage::actions);
    return new FeaturePage(
        summary,
        "Cron jobs and services that run on one host at a time.",
        FeaturePage.problemsOr(
            summary, jobs.isEmpty() ? "No job has run yet." : "No job is failing or overdue."),
        jobs.isEmpty() ? List.of() : tiles(jobs, now),
        List.of(all));
  }

  private static String lastRun(JobStatus job) {
    return JobStatus.state(job.last()) + " on " + job.last().getNode();
  }

  private static List<Tile> tiles(List<JobStatus> jobs, Instant now) {
    long warning = count(jobs, JobStatus::warns);
    long services = count(jobs, it -> it.every().isEmpty());
    JobStatus latest =
        jobs.stream().max(Comparator.comparingLong(it -> it.last().getBegan())).orElseThrow();
    return List.of(
        new Tile(
            "Healthy",
            Wording.number(count(jobs, it -> it.status().equals("healthy")))
                + " of "
                + Wording.number(jobs.size()),
            warning == 0 ? "no problems" : Wording.number(warning) + " with problems",
            warning == 0 ? "" : "alarm"),
        new Tile(
            "Running now",
            Wording.number(count(jobs, it -> it.last().getState() == JobRun.State.RUNNING)),
            "of "
                + Wording.count(services, "service", "services")
                + " and "
                + Wording.count(jobs.size() - services, "cron job", "cron jobs")),
        new Tile(
            "Paused", Wording.number(count(jobs, it -> it.job().getPaused())), "until resumed"),
        new Tile(
            "Latest run began",
            When.of(Instant.ofEpochMilli(latest.last().getBegan()), now).age() + " ago",
            latest.name() + " on " + Wording.shown(latest.last().getNode())));
  }

  private static long count(List<JobStatus> jobs, Predicate<JobStatus> condition) {
    return jobs.stream().filter(condition).count();
  }
}
