package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.FakeDaemon;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class JobsCommandTest {
  private static final String JOBS = "GET /api/v1/jobs";
  private static final String STDERR = JOBS + "/backup/runs/7/stderr";
  private static final String JOB =
      "{'job':'backup','status':'failing','runs':[{'epoch':7,'host':'h2','state':'failed'}],"
          + "'skips':[{'afterEpoch':7,'count':2,'reason':'The job is paused.'}]}";

  private final FakeDaemon daemon =
      new FakeDaemon()
          .answer(JOBS, 200, "{'jobs':[" + JOB + "]}")
          .answer(JOBS + "/backup", 200, JOB);

  @AfterEach
  void close() {
    daemon.close();
  }

  @Test
  void skipsAndTheErrorFollowTheTableButTheListKeepsOneLineForEachJob() {
    daemon.answer(STDERR, 200, "{'stderr':'first" + "\\nmore".repeat(4) + "\\ndisk full'}");

    Outcome all = Outcome.of("jobs", "--url=" + daemon.url());
    assertThat(all.out()).hasLineCount(2);
    assertThat(all.err())
        .contains("backup skipped 2 turns", "backup on h2", "  disk full\n")
        .doesNotContain("first");
    assertThat(Outcome.of("jobs", "backup", "--url=" + daemon.url()).out())
        .contains("The job is paused.", "  first\n", "  disk full\n");
  }

  @Test
  void dueTimesFollowTheTable() {
    daemon.answer(
        JOBS + "/report",
        200,
        "{'job':'report','nextDueAt':'2027-01-04T03:00:00Z','skips':[],"
            + "'runs':[{'host':'h2','state':'succeeded','dueAt':'2027-01-01T03:00:00Z'}]}");

    assertThat(Outcome.of("jobs", "report", "--url=" + daemon.url()).out())
        .contains(
            "\n\nreport is next due at 2027-01-04T03:00:00Z.",
            "report was due at 2027-01-01T03:00:00Z: succeeded on h2.\n");
  }

  @Test
  void aReaderIsToldWhyTheErrorIsMissing() {
    daemon.answer(STDERR, 403, "{'detail':'It needs the operator role.'}");

    Outcome outcome = Outcome.of("jobs", "backup", "--url=" + daemon.url());
    assertThat(outcome.code()).isZero();
    assertThat(outcome.out()).contains("Can't be shown. It needs the operator role.");
  }
}
