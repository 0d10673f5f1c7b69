package io.ringdaemon.job;

import io.ringdaemon.command.Command;
import io.ringdaemon.command.CommandCodec;
import io.ringdaemon.job.internal.JobTickets;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.kv.Quota;
import io.ringdaemon.proto.ChangeRequest;
import io.ringdaemon.proto.ChangeResult;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobList;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.internal.TableAges;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.LongStream;

/** Converts jobs and commands about them to protobuf and back (docs/dev/formats.md, "Jobs"). */
public final class JobCodec implements Codec<JobTable> {
  public static final JobCodec INSTANCE = new JobCodec();

  private static final int MAX_REQUEST = 2 << 10;
  private static final int MAX_JOB = 32 << 10;

  /** A request on its way to the leader. */
  record LeaderRequest(JobRequest request) implements Command {
    @Override
    public boolean isRepeatable() {
      return !JobEdits.isEdit(request);
    }

    @Override
    public String lane() {
      return JobTickets.of(request).lane().name();
    }

    @Override
    public String holder() {
      return JobTickets.of(request).holder();
    }

    @Override
    public boolean isEnd() {
      return JobTickets.of(request).isEnd();
    }

    @Override
    public boolean needsLeader() {
      return true;
    }
  }

  private JobCodec() {}

  @Override
  public String id() {
    return "jobTable";
  }

  @Override
  public Quota quota() {
    return Quota.TABLES;
  }

  @Override
  public Duration minTombstoneAge(String key) {
    return TableAges.TOMBSTONES;
  }

  @Override
  public JobTable empty() {
    return JobTable.EMPTY;
  }

  @Override
  public byte[] encode(JobTable table) {
    return encodeCopy(new TableDisk.Copy<>(table, true));
  }

  /** The form on disk. */
  public static byte[] encodeCopy(TableDisk.Copy<JobTable> copy) {
    return JobList.newBuilder()
        .addAllJobs(copy.table().entries().stream().map(JobEntry::job).toList())
        .setBlank(!copy.complete())
        .build()
        .toByteArray();
  }

  @Override
  public JobTable stored(JobTable table) {
    return table.withoutTombstones(Instant.EPOCH, 0).value();
  }

  @Override
  public JobTable decode(byte[] bytes) {
    return decodeCopy(bytes).table();
  }

  public static TableDisk.Copy<JobTable> decodeCopy(byte[] bytes) {
    JobList list = ProtobufLimit.parse(bytes, JobList.getDefaultInstance());
    return new TableDisk.Copy<>(
        JobTable.of(list.getJobsList().stream().map(JobCodec::checked).toList()), !list.getBlank());
  }

  static Job checked(Job job) {
    check(
        job.getName(),
        job.getSerializedSize() <= MAX_JOB && job.getRemoved() == (job.getRunsCount() == 0),
        job.getTerm(),
        job.getIndex(),
        job.getTimestamp(),
        job.getEvery(),
        job.getOverdue(),
        job.getTurn(),
        job.getResumed());
    job.getUndeliveredList().forEach(event -> check(job.getName(), true, event.getTime()));
    return job;
  }

  private static void check(String name, boolean valid, long... times) {
    if (!valid || !JobRules.isName(name) || !LongStream.of(times).allMatch(DateLimit::isTime)) {
      throw new MalformedValueException("a job with an invalid name, size or time");
    }
  }

  static final class Commands extends CommandCodec<LeaderRequest, JobResult> {
    @Override
    protected void encode(LeaderRequest command, ChangeRequest.Builder into) {
      into.setJob(command.request());
    }

    @Override
    protected LeaderRequest command(ChangeRequest from) {
      JobRequest job = from.getJob();
      check(
          job.getName(),
          job.getSerializedSize() <= MAX_REQUEST,
          job.getEvery(),
          job.getOverdue(),
          job.getWaited(),
          job.getShift(),
          job.getRun().getDue(),
          job.getRun().getNext(),
          job.getRun().getStopTime(),
          job.getRun().getLease(),
          job.getRun().getKillDelay());
      return new LeaderRequest(job);
    }

    @Override
    protected void encode(JobResult result, ChangeResult.Builder into) {
      into.setJob(result);
    }

    @Override
    protected JobResult effect(ChangeResult from) {
      return from.getJob().toBuilder().setJob(checked(from.getJob().getJob())).build();
    }
  }
}
