package io.ringdaemon.job;

import static io.ringdaemon.job.CronJob.HOUR;
import static io.ringdaemon.job.CronJob.SECOND;
import static io.ringdaemon.job.CronJob.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.JobRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PeriodChangesTest {
  private final CronJob job = new CronJob(HOUR);

  private String call(long every, long due, long delay, boolean hasDueTime) {
    String process = "every " + every;
    JobRequest.Builder call = hasDueTime ? job.call(process, due, due + every) : job.call(process);
    call.setEvery(every).getRunBuilder().setApplication("shop");
    return job.once(due + delay, call);
  }

  /** Programs with these periods in hours ask in this order. Returns the hours with a conflict. */
  private List<Integer> conflicts(int from, int to, boolean hasDueTimes, int... periods) {
    List<Integer> found = new ArrayList<>();
    for (int hour = from; hour <= to; hour++) {
      for (int i = 0; i < periods.length; i++) {
        if (hour % periods[i] == 0) {
          call(periods[i] * HOUR, START + hour * HOUR, i * SECOND, hasDueTimes);
        }
      }
      if (job.status(job.now) == JobStatus.CONFLICT) {
        found.add(hour);
      }
    }
    return found;
  }

  @ParameterizedTest
  @CsvSource({
    "1, 3, true",
    "1, 3, false",
    "3, 1, true",
    "3, 1, false",
    "2, 3, true",
    "3, 2, false"
  })
  void twoProgramsAreAConflictAfterTwoOfTheLongerPeriodsUntilOneEnds(
      int first, int second, boolean hasDueTimes) {
    assertThat(conflicts(0, 18, hasDueTimes, first, second)).startsWith(6).contains(12, 18);
    assertThat(job.answer.getSkipped()).isTrue();
    assertThat(conflicts(19, 40, hasDueTimes, first)).allMatch(hour -> hour < 24);
  }

  @Test
  void soAreThree() {
    assertThat(conflicts(0, 12, true, 1, 2, 3)).contains(12);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void slowDeploysAndTheirRollbacksAreNone(boolean hasDueTimes) {
    assertThat(conflicts(0, 5, hasDueTimes, 1, 3)).isEmpty();
    assertThat(conflicts(6, 11, hasDueTimes, 3)).isEmpty();
    assertThat(conflicts(12, 17, hasDueTimes, 3, 1)).isEmpty();
    assertThat(conflicts(18, 30, hasDueTimes, 1)).isEmpty();
  }

  @Test
  void aProgramThatPollsDuringADeployHardlyChangesTheJob() {
    call(HOUR, START, 0, false);
    for (int second = 1; second < 600; second++) {
      call(3 * HOUR, START, second * SECOND, false);
    }

    assertThat(job.writes).isEqualTo(3);
  }
}
