package io.ringdaemon.job;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobRequest.Verb;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.proto.JobRun.State;
import io.ringdaemon.proto.JobSkip;
import java.time.ZoneOffset;
import java.util.List;

/** A job that the libraries' {@code once} calls, and the leader's clock. */
final class CronJob {
  static final long SECOND = 1_000;
  static final long MINUTE = 60 * SECOND;
  static final long HOUR = 60 * MINUTE;
  static final long DAY = 24 * HOUR;
  static final long START = 1_800_000_000_000L;

  final long every;
  Job job = JobTable.EMPTY.job("j");
  JobResult answer = JobResult.getDefaultInstance();
  long now = START;
  int writes;
  private int holders;

  CronJob(long every) {
    this.every = every;
  }

  /** Each host has one process. */
  JobRequest.Builder call(String host) {
    return JobRequest.newBuilder()
        .setName("j")
        .setEvery(every)
        .setPolling(true)
        .setRun(
            JobRun.newBuilder()
                .setNode(host)
                .setHolder("h" + holders++)
                .setProcess(host.hashCode()));
  }

  JobRequest.Builder call(String host, long due) {
    return call(host, due, due + every);
  }

  JobRequest.Builder call(String host, long due, long next) {
    JobRequest.Builder request = call(host);
    request.getRunBuilder().setDue(due).setNext(next);
    return request;
  }

  String ask(JobRequest.Builder request) {
    answer = JobRules.apply(job, request.build(), now, false);
    if (!answer.getJob().equals(job)) {
      writes++;
      job = answer.getJob().toBuilder().setIndex(Math.max(now, job.getIndex() + 1)).build();
    }
    if (answer.getDecision() == Decision.GRANTED) {
      return "runs";
    }
    return answer.getSkipped() ? "skipped" : "refused";
  }

  /** A whole call, whose task takes no time. */
  String once(long time, JobRequest.Builder request) {
    now = time;
    String decision = ask(request);
    if (decision.equals("runs")) {
      JobResult grant = answer;
      end(request, State.SUCCEEDED);
      answer = grant;
    }
    return decision;
  }

  String end(JobRequest.Builder begin, State state) {
    JobRequest.Builder end = begin.clone().setVerb(Verb.END);
    end.getRunBuilder().setState(state);
    return ask(end);
  }

  JobStatus status(long time) {
    return JobStatus.of(job, time, ZoneOffset.UTC, false);
  }

  List<JobSkip> skips() {
    return JobStatus.skips(job, now);
  }
}
