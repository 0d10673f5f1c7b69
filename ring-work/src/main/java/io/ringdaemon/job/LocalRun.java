package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import java.util.Optional;

/**
 * A run on this host. Its holder asks the daemon several times a second, and is answered from the
 * leader's last confirmation, so that a change of the leader stops no service.
 *
 * <p>Pure; times are elapsed milliseconds.
 */
final class LocalRun {
  static final String DRAINED = "This host is drained.";

  private final JobRequest renewal;
  private final RunKind kind;
  private final long epoch;
  private final boolean service;
  private JobResult last; // the leader's latest answer
  private long answered; // when the request of that answer was sent
  private long confirmed; // the lease counts from then
  private long sent; // when the latest request was
  private long asked; // when the holder last asked

  /** The leader has {@code granted} a request that this daemon had {@code sent}. */
  LocalRun(JobRequest request, JobResult granted, long sent, long now) {
    this.renewal = request.toBuilder().setVerb(JobRequest.Verb.RENEW).build();
    this.kind = RunKind.of(granted.getJob());
    this.epoch = granted.getJob().getRuns(0).getEpoch();
    this.service = JobRules.isService(granted.getJob());
    this.last = granted;
    this.answered = sent;
    this.confirmed = sent - granted.getLeaseCut();
    this.sent = sent;
    this.asked = now;
  }

  String name() {
    return renewal.getName();
  }

  /**
   * The holder asks for a renewal. Returns what to send to the leader, if that is due. Once the
   * holder has been told to stop, nothing is sent: the leader may get requests whose answers are
   * lost, and would keep the service here.
   */
  Optional<JobRequest> onRenewal(boolean inStore, long now) {
    asked = now;
    if (now - sent < kind.renewalInterval(inStore).toMillis() || kind.left(now - confirmed) == 0) {
      return Optional.empty();
    }
    sent = now;
    return Optional.of(renewal);
  }

  /** Answers may arrive in another order than their requests were sent in. */
  void onAnswer(JobResult answer, long requestSent) {
    if (requestSent > answered) {
      last = answer;
      answered = requestSent;
      confirmed = Math.max(confirmed, requestSent - answer.getLeaseCut());
    }
  }

  /** What the holder is told. A grant has a reason only if a graceful holder must stop. */
  JobResult answer(boolean drained, long now) {
    Job job = last.getJob();
    long left = kind.left(now - confirmed);
    if (service && drained && !renewal.getGraceful()) {
      return JobRules.result(Decision.REFUSED, job, DRAINED);
    }
    if (left == 0) {
      String why = "No leader has confirmed it for %d s.".formatted((now - confirmed) / 1_000);
      return JobRules.result(Decision.REFUSED, job, why);
    }
    JobResult.Builder result = last.toBuilder().setLeaseLeft(left);
    if (renewal.getGraceful() && last.getDecision() == Decision.GRANTED) {
      result.setReason(drained ? DRAINED : job.getPaused() ? "The job is paused." : "");
    }
    return result.build();
  }

  /** The time until a holder that no longer asks is forgotten. */
  long untilTimeout(long now) {
    return asked + kind.holderTimeout() - now;
  }

  /** What tells the leader that the run has ended after that timeout, if that is certain. */
  Optional<JobRequest> endAfterTimeout() {
    JobRequest.Builder end = renewal.toBuilder().setVerb(JobRequest.Verb.END);
    end.getRunBuilder().setEpoch(epoch).setState(JobRun.State.LOST).setReason("Its lease expired.");
    return kind.endsWithHolderTimeout() ? Optional.of(end.build()) : Optional.empty();
  }
}
