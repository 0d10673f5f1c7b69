package io.ringdaemon.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class JobMoveTest {
  private static Job.Builder job(String name, long turn, long index) {
    return Job.newBuilder()
        .setName(name)
        .setEvery(60_000)
        .setTurn(turn)
        .setIndex(index)
        .setTimestamp(1)
        .addRuns(JobRun.newBuilder().setEpoch(turn));
  }

  private static JobTable table(Job.Builder... jobs) {
    return JobTable.of(Stream.of(jobs).map(Job.Builder::build).toList());
  }

  @Test
  void eachJobKeepsItsLaterTurnAndThePauseOfItsEntry() {
    JobTable entries =
        table(
            job("a", 20, 20),
            job("b", 20, 40).setTerm(7).setPaused(true),
            job("removed", 0, 20).clearRuns().setRemoved(true));
    JobTable value =
        table(
            job("a", 10, 50).setPaused(true),
            job("b", 30, 30),
            job("new", 30, 30),
            job("removed", 10, 10));

    assertThat(JobMove.reconciled(entries, value).jobs())
        .isEqualTo(
            table(job("a", 20, 20), job("b", 30, 41).setTerm(7).setPaused(true), job("new", 30, 31))
                .jobs());
  }
}
