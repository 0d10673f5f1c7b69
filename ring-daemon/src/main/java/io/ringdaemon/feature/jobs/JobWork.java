package io.ringdaemon.feature.jobs;

import io.ringdaemon.job.JobRules;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.web.Work;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A job as the {@link Work} that a drain of the host {@code self} looks at. */
record JobWork(JobView job, String self) implements Work.Parts {
  /** A service keeps failing on a host if so many of its latest runs there have failed lately. */
  private static final int REPEATED = 2;

  /** {@code activity} and {@code offer}: see {@link Work.Share}. */
  Work asWork(String activity, Work.Offer offer) {
    boolean isPaused = job.job().getPaused();
    return new Work(
        job.isService() ? Work.Kind.SERVICE : Work.Kind.CRON_JOB,
        job.name(),
        isPaused ? Work.Places.NONE : places(),
        new Work.Share(activity, offer, job.isService() && !isPaused ? this : Work.Parts.NONE));
  }

  /** A service needs its last host, unless it has ended there. A cron job needs those that ask. */
  private Work.Places places() {
    Stream<String> last = Stream.of(job.last().getNode());
    if (job.isService()) {
      boolean isHeld = job.running() || job.last().getState() == JobRun.State.LOST;
      return Work.Places.one(last.filter(any -> isHeld), Stream.empty(), failingHosts());
    }
    return Work.Places.one(last, job.job().getRunsList().stream().map(JobRun::getNode), Set.of());
  }

  private Set<String> failingHosts() {
    Map<String, List<JobRun>> byHost =
        job.job().getRunsList().stream().collect(Collectors.groupingBy(JobRun::getNode));
    byHost
        .values()
        .removeIf(runs -> runs.stream().takeWhile(this::hasFailedLately).count() < REPEATED);
    return byHost.keySet();
  }

  private boolean hasFailedLately(JobRun run) {
    return run.getState() == JobRun.State.FAILED
        && job.now() - run.getEnded() < JobRules.RECOVERED.toMillis();
  }

  /** The service is this host's until another host has run it for a long time. */
  @Override
  public Stream<String> own() {
    for (JobRun run : job.job().getRunsList()) {
      // A later epoch than that of the last run belongs to a command that couldn't be started.
      if (run.getNode().equals(self) && run.getEpoch() <= job.last().getEpoch()) {
        return Stream.of(job.name());
      }
      long ended = run.getState() == JobRun.State.RUNNING ? job.now() : run.getEnded();
      if (ended - run.getBegan() >= JobRules.RECOVERED.toMillis()) {
        break;
      }
    }
    return Stream.empty();
  }

  @Override
  public Optional<Work.Run> runOf(String part) {
    return Optional.of(
        job.running()
            ? new Work.Run(job.last().getNode(), Long.toString(job.last().getEpoch()))
            : Work.Run.NOWHERE);
  }
}
