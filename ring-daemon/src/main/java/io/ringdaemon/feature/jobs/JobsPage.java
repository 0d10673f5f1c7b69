package io.ringdaemon.feature.jobs;

import io.ringdaemon.job.JobStatus;
import io.ringdaemon.web.Card;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.Table;
import io.ringdaemon.web.page.Tile;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/** Lists all jobs, each with a link to its {@link JobPage}. */
final class JobsPage {
  private JobsPage() {}

  static FeaturePage of(Feature.Summary summary, List<JobView> jobs, Instant now) {
    Table<JobView> all =
        new Table<>("All jobs", "Start one with \"ring-daemon job NAME -- COMMAND\".", jobs)
            .link("Job", JobView::name, JobPage::schedule, it -> JobPage.address(it).href())
            .status("Status", JobPage::level, it -> it.status().word(), JobsPage::lastRun)
            .time("Last run began", now, it -> Instant.ofEpochMilli(it.last().getBegan()))
            .text("Duration", it -> JobPage.duration(it.last(), it.now()))
            .text("Ring", it -> it.ring().name(), it -> it.ring().strength())
            .warnIf(JobView::warns)
            .actions(JobPage::actions);
    if (count(jobs, it -> it.nextDue().isPresent()) > 0) {
      all.text("Next due", JobPage::untilNext, it -> JobPage.utc(it.nextDue().orElse(0)));
    }
    return new FeaturePage(
        summary,
        "Cron jobs and services that run on one host at a time.",
        findings(summary, jobs),
        jobs.isEmpty() ? List.of() : tiles(jobs, now),
        List.of(all));
  }

  /** A pause leaves the headline as it is, so that the buttons stay in their places. */
  private static List<Finding> findings(Feature.Summary summary, List<JobView> jobs) {
    List<Finding> findings = new ArrayList<>(summary.problems());
    if (findings.stream().noneMatch(Finding::needsAttention)) {
      findings.add(Finding.banner(Finding.Level.WELL, "", well(jobs), "", ""));
    }
    return findings;
  }

  static Card card(List<JobView> jobs) {
    return new Card(
        well(jobs),
        jobs.stream()
            .map(it ->
                new Card.Line(
                    it.name(),
                    JobPage.address(it).href(),
                    JobPage.level(it),
                    it.status().word(),
                    "last run on " + it.last().getNode()))
            .toList(),
        List.of());
  }

  private static String well(List<JobView> jobs) {
    return jobs.isEmpty() ? "No job has run yet." : "No job is failing or overdue.";
  }

  private static String lastRun(JobView job) {
    return job.state(job.last()) + " on " + job.last().getNode();
  }

  private static List<Tile> tiles(List<JobView> jobs, Instant now) {
    long warning = count(jobs, JobView::warns);
    long services = count(jobs, JobView::isService);
    JobView latest =
        jobs.stream().max(Comparator.comparingLong(it -> it.last().getBegan())).orElseThrow();
    return List.of(
        new Tile(
            "Healthy",
            Wording.number(count(jobs, it -> it.status() == JobStatus.HEALTHY))
                + " of "
                + Wording.number(jobs.size()),
            warning == 0 ? "no problems" : Wording.number(warning) + " with problems",
            warning == 0 ? "" : "alarm"),
        new Tile(
            "Running now",
            Wording.number(count(jobs, JobView::running)),
            "of "
                + Wording.count(services, "service", "services")
                + " and "
                + Wording.count(jobs.size() - services, "cron job", "cron jobs")),
        new Tile(
            "Paused", Wording.number(count(jobs, it -> it.job().getPaused())), "until resumed"),
        new Tile(
            "Latest run began",
            When.of(Instant.ofEpochMilli(latest.last().getBegan()), now).relative(),
            latest.name() + " on " + Wording.shown(latest.last().getNode())));
  }

  private static long count(List<JobView> jobs, Predicate<JobView> condition) {
    return jobs.stream().filter(condition).count();
  }
}
