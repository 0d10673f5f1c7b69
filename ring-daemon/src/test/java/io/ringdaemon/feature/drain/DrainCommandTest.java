package io.ringdaemon.feature.drain;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.console.FakeDaemon;
import io.ringdaemon.daemon.console.ManualTicker;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DrainCommandTest {
  private static final String GET = "GET /api/v1/drain";
  private static final String PUT = "PUT /api/v1/drain";
  private static final String CHECK = "GET /api/v1/drain/check";
  private static final String WORKING = "{'drained':false}";
  private static final String DRAINED = "{'drained':true}";
  private static final String IN_MAINTENANCE = "{'drained':true,'maintenanceUntil':'later'}";
  private static final String STRANDED =
      "{'drained':true,'maintenanceUntil':'later','warnings':['Stranded.']}";

  private final FakeDaemon daemon = new FakeDaemon().answer("DELETE /api/v1/drain", 200, WORKING);

  @AfterEach
  void close() {
    daemon.close();
  }

  private Outcome drain(String... options) {
    return Outcome.of(
        new ManualTicker(),
        Stream.concat(Stream.of("drain", "--url=" + daemon.url()), Stream.of(options))
            .toArray(String[]::new));
  }

  private List<String> changes() {
    return daemon.requests().stream().filter(it -> !it.startsWith("GET")).toList();
  }

  @Test
  void aPlainDrainChangesNothingIfWorkWouldStopUnlessItIsForced() {
    daemon.answer(CHECK, 200, "{'stops':['No standby.','A lock.'],'locks':['A lock.']}");
    daemon.answer(GET, 200, WORKING).answer(GET, 200, DRAINED).answer(PUT, 200, DRAINED);

    Outcome refused = drain();
    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.err()).contains("Would stop: No standby.");
    assertThat(refused.out()).contains("drain --force");
    assertThat(changes()).isEmpty();

    assertThat(drain("--force").err()).contains("This will stop: No standby.");
    assertThat(drain().code()).as("a repeat only waits").isZero();
    assertThat(changes()).containsExactly(PUT, PUT);
  }

  @Test
  void aHeldLockIsOnlyAWarningInAPlainDrain() {
    daemon.answer(CHECK, 200, "{'stops':['A lock.'],'locks':['A lock.']}");
    daemon.answer(GET, 200, DRAINED).answer(PUT, 200, DRAINED);

    assertThat(drain().err()).contains("This will stop: A lock.");
    assertThat(daemon.requests()).containsSequence(CHECK, PUT);
  }

  @Test
  void aSafeDrainThatFailsIsUndoneAndReported() {
    daemon.answer(CHECK, 200, "{}").answer(PUT, 200, IN_MAINTENANCE);
    daemon.answer(GET, 200, WORKING).answer(GET, 200, STRANDED);

    assertThat(drain("--safe").code()).isEqualTo(1);
    assertThat(changes()).endsWith("DELETE /api/v1/drain?safe=true&failed=Stranded.");
  }

  @Test
  void aSafeDrainThatNeverGetsItsTurnIsReportedToo() {
    daemon.answer(CHECK, 200, "{}").answer(GET, 200, WORKING);
    daemon.answer(PUT, 200, "{'waiting':['Busy.']}");

    assertThat(drain("--safe", "--timeout=3s").out()).contains("wasn't drained. Busy.");
    assertThat(changes()).endsWith("DELETE /api/v1/drain?safe=true&failed=Busy.");
  }

  @Test
  void aDrainWhoseAnswerWasLostIsStillThisCommandsToUndo() {
    daemon.answer(CHECK, 200, "{}").answer(PUT, 503, "{}").answer(PUT, 200, IN_MAINTENANCE);
    daemon.answer(GET, 200, WORKING).answer(GET, 200, STRANDED);
    daemon.forget("DELETE /api/v1/drain").answer("DELETE /api/v1/drain", 503, "{}");

    Outcome outcome = drain("--safe");
    assertThat(changes()).endsWith("DELETE /api/v1/drain?safe=true&failed=Stranded.");
    assertThat(outcome.code()).as("after an undo that has failed").isEqualTo(3);
    assertThat(outcome.err()).contains("may still be drained");
  }

  @Test
  void oneFailedLookDoesNotEndASafeDrain() {
    daemon.answer(CHECK, 200, "{}").answer(PUT, 200, IN_MAINTENANCE);
    daemon.answer(GET, 200, WORKING).answer(GET, 503, "{}").answer(GET, 200, IN_MAINTENANCE);

    assertThat(drain("--safe").code()).isZero();
  }

  @Test
  void aRepeatThatFailsLeavesTheFirstDrainAsItWas() {
    daemon.answer(CHECK, 200, "{}").answer(GET, 200, STRANDED);
    assertThat(drain("--safe", "--for=3h").code()).isEqualTo(1);
    assertThat(changes()).isEmpty();

    daemon.forget(GET).answer(GET, 200, IN_MAINTENANCE).answer(PUT, 400, "{'detail':'Too long.'}");
    assertThat(drain("--safe", "--for=1000h").code()).isEqualTo(2);
    assertThat(changes()).containsExactly(PUT + "?safe=true&for=1000h");
  }
}
