package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.disk.TableFile;
import io.ringdaemon.daemon.tables.ShortLeases;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobStatus;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What is wrong with jobs, in the words of {@code status} and the health page. */
final class JobProblems {

  /** Hooks that work need less time than this to hear of an event. */
  private static final long DELIVERY_TIME = 10_000;

  private JobProblems() {}

  static List<Finding> ofJobs(List<JobView> jobs) {
    Map<JobTrouble, List<JobView>> troubled = new EnumMap<>(JobTrouble.class);
    for (JobView job : jobs) {
      JobTrouble.of(job)
          .forEach(it -> troubled.computeIfAbsent(it, any -> new ArrayList<>()).add(job));
    }
    List<Finding> problems = new ArrayList<>();
    troubled.forEach((trouble, same) -> problems.add(trouble.finding(same)));
    wrongClock(jobs).ifPresent(problems::add);
    return problems;
  }

  private static Optional<Finding> wrongClock(List<JobView> jobs) {
    List<String> names =
        jobs.stream()
            .filter(JobView::hasWrongClock)
            .map(job -> job.name() + " on " + Wording.shown(job.last().getNode()))
            .toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(
            warning(
                ProblemCode.CLOCK_WRONG,
                "wrong due time",
                "Jobs whose last due time was far from the cluster's time: "
                    + Wording.names(names)
                    + ".",
                "Their turns are measured between starts, so a late run can cost the next one.",
                "Check the clocks of these hosts and of the leader, and the due times that the program passes."));
  }

  /** Completes "The job is …". */
  static String adjective(JobStatus status) {
    return switch (status) {
      case CONFLICT -> "in conflict";
      case UNKNOWN -> "not known to run";
      default -> status.word();
    };
  }

  /** {@code cause}: why this node's last attempt failed; empty if it has made none. */
  static Optional<Finding> undelivered(List<JobView> jobs, Optional<String> cause) {
    List<String> names =
        jobs.stream()
            .filter(job -> job.job().getUndeliveredCount() > 0)
            .filter(job ->
                cause.isPresent()
                    || job.now() - job.job().getUndelivered(0).getTime() > DELIVERY_TIME)
            .map(JobView::name)
            .toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(
            warning(
                ProblemCode.HOOK_FAILED,
                "not delivered",
                "A hook hasn't heard of the events of these jobs: " + Wording.names(names) + ".",
                "The leader keeps trying for an hour.",
                cause
                    .map(it -> "Fix the cause: " + it)
                    .orElse("See the cause in the leader's status and log.")));
  }

  static Finding hookFailed(String failure) {
    return warning(
        ProblemCode.HOOK_FAILED,
        "hook failed",
        "A hook of jobs failed: " + failure,
        "An event may have reached nobody.",
        "Fix the cause. This ends when the hook next succeeds here, or the daemon restarts.");
  }

  static Finding errorsNotSaved(String why) {
    return warning(
        ProblemCode.DISK_FAILING,
        "errors not saved",
        "The standard error of failed jobs can't be saved: " + why + ".",
        "It is lost when this daemon restarts.",
        "Fix data_dir.");
  }

  /** While the jobs are one value in etcd or Consul, a service is renewed without a leader. */
  private static Optional<Finding> shortLeases(JobRing ring, List<JobView> jobs) {
    return ring.ring()
        .majority()
        .map(it -> ShortLeases.withVoters(it.patience()))
        .or(() -> ring.member().filter(JobMember::hasMoved).map(any -> ShortLeases.inStore()))
        .map(it -> it.stoppingEarly(LeaseTimes.TERM_BEFORE_END))
        .flatMap(tooShort ->
            tooShort.warning(
                "services",
                jobs.stream()
                    .filter(job -> job.last().getLease() > 0 && job.isService() && job.running())
                    .filter(job -> tooShort.includes(job.last().getLease()))
                    .filter(job -> job.ring().name().equals(ring.name()))
                    .map(JobView::name)
                    .toList()));
  }

  static List<Finding> ofRing(JobRing ring, List<JobView> jobs) {
    List<Finding> problems = new ArrayList<>();
    shortLeases(ring, jobs).ifPresent(problems::add);
    ring.member()
        .map(JobMember::leftOut)
        .filter(names -> !names.isEmpty())
        .map(JobProblems::leftOut)
        .ifPresent(problems::add);
    ring.member()
        .flatMap(JobMember::servicesWaitUntil)
        .map(JobProblems::servicesWait)
        .ifPresent(problems::add);
    otherPrograms(ring).ifPresent(problems::add);
    ring.file()
        .flatMap(TableFile::failure)
        .ifPresent(why ->
            problems.add(
                warning(
                    ProblemCode.DISK_FAILING,
                    "not saved",
                    "Jobs can't be saved: " + why + ".",
                    !ring.isGossiped()
                        ? "This host has no current copy for a restore of the store."
                        : "None begins unless the leader, or with voters a majority, can save it.",
                    "Fix data_dir.")));
    if (ring.file().filter(it -> it.usesReserve() && it.failure().isEmpty()).isPresent()) {
      problems.add(
          warning(
              ProblemCode.DISK_FAILING,
              "disk full",
              "Jobs couldn't be saved, so the space reserved for them is used up.",
              "None begins unless the leader, or with voters a majority, can save it.",
              "Free at least 16 MiB in data_dir."));
    }
    ring.member()
        .flatMap(JobMember::obstacle)
        .ifPresent(why ->
            problems.add(
                warning(
                        ProblemCode.WORK_WAITING,
                        "waiting",
                        "Jobs wait, because " + why + ".",
                        "None begins until then.",
                        !ring.isGossiped()
                            ? "Check the store: see docs/store-failures.md."
                            : "Start the missing voters, and check their data_dir: see docs/jobs-reference.md.")
                    .stoppingWork()));
    return problems;
  }

  private static Optional<Finding> otherPrograms(JobRing ring) {
    List<String> names =
        ring.ring().ring().instances().stream()
            .filter(one -> !one.desc().ofRingDaemon() && !one.health().down())
            .map(Instance::id)
            .toList();
    return ring.member()
        .filter(it -> it.hasMoved() && !names.isEmpty())
        .map(any ->
            warning(
                ProblemCode.SETTINGS_DIFFER,
                "shared ring",
                "Other programs write the ring %s, whose jobs are entries: %s."
                    .formatted(ring.name(), Wording.names(names)),
                "Their writes drop the leader's node from the ring, so jobs can't reach it, and services stop.",
                "Set jobs_as_entries: false on all hosts, and run \"ring-daemon jobs --fold\" on the leader's host: see docs/stores.md."));
  }

  private static Finding servicesWait(Instant until) {
    return warning(
            ProblemCode.WORK_WAITING,
            "services wait",
            "Services wait until about %s, because the store was restored."
                .formatted(until.truncatedTo(ChronoUnit.SECONDS)),
            "One may still run on an unknown host until its lease and stop time are over. Cron jobs go on.",
            "Wait. A daemon that restarts counts anew, and the leader's count decides.")
        .stoppingWork();
  }

  private static Finding leftOut(List<String> names) {
    return warning(
        ProblemCode.NO_GOSSIP,
        "no gossip",
        "These daemons can't use jobs that are entries in the store: " + Wording.names(names) + ".",
        "No job runs on their hosts, and the others don't let them lead.",
        "Set memberlist.join_through_store there. Or go back with \"ring-daemon jobs --fold\": see docs/stores.md.");
  }

  private static Finding warning(
      ProblemCode code, String label, String what, String effect, String action) {
    return new Finding(code, Finding.Level.WARNING, label, what, effect, action);
  }
}
