package io.ringdaemon.feature.jobs;

import io.ringdaemon.job.JobStatus;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.SharedNames;
import io.ringdaemon.web.health.Wording;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** What an operator should know about jobs, although it may be as intended. */
final class JobNotices {
  private static final int MAX_OF_A_KIND = 10;

  private JobNotices() {}

  static List<Finding> of(List<JobView> jobs) {
    List<Finding> notices = new ArrayList<>();
    List<JobView> paused =
        jobs.stream()
            .filter(it -> it.pause().isPresent())
            .sorted(Comparator.comparingLong(it -> it.pause().orElseThrow().at()))
            .toList();
    paused.stream().limit(MAX_OF_A_KIND).map(JobNotices::paused).forEach(notices::add);
    if (paused.size() > MAX_OF_A_KIND) {
      List<String> more = paused.stream().skip(MAX_OF_A_KIND).map(JobView::name).toList();
      notices.add(
          Finding.notice(
              ProblemCode.PAUSED,
              "More jobs are paused: " + Wording.names(more) + ".",
              "",
              "See all: ring-daemon jobs"));
    }
    jobs.stream()
        .filter(it -> !it.job().getOtherAccount().isEmpty())
        .flatMap(it ->
            SharedNames.notice("job " + it.name(), JobStatus.accounts(it.job(), it.now()).stream())
                .stream())
        .limit(MAX_OF_A_KIND)
        .forEach(notices::add);
    return notices;
  }

  private static Finding paused(JobView job) {
    return Finding.notice(
        ProblemCode.PAUSED,
        "The job %s was paused%s."
            .formatted(job.name(), job.pause().orElseThrow().text(Instant.ofEpochMilli(job.now()))),
        "It doesn't run, and never becomes overdue.",
        "To end that: ring-daemon jobs %s --resume".formatted(job.name()));
  }
}
