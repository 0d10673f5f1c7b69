package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Stalls;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.FakeDaemon;
import io.ringdaemon.daemon.console.ManualTicker;
import io.ringdaemon.daemon.work.LeasedCommand;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.daemon.work.Moment;
import io.ringdaemon.daemon.work.Renewal;
import io.ringdaemon.time.LeaseTimes;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Real commands, and a daemon that grants leases as the test says. */
@Tag("slow") // the watchdog keeps real time
@Timeout(60)
class LeadCommandTest {
  private static final String LEADER = "/api/v1/rings/default/leader";
  private static final String ASK = "POST " + LEADER + "/lease";
  private static final String RELEASE = "DELETE " + LEADER + "/lease";
  private static final String REFUSED = "{'granted':false,'waitMillis':10,'reason':'Not yet.'}";

  private final FakeDaemon daemon = new FakeDaemon().answer(RELEASE, 204, "");
  private final StringWriter err = new StringWriter();
  private final ManualTicker ticker = new ManualTicker();

  @AfterEach
  void close() {
    daemon.close();
  }

  private Outcome lead(String script, String... options) {
    String[] args =
        Stream.of(
                Stream.of("lead", "--url=" + daemon.url()),
                Stream.of(options),
                Stream.of("default", "--", "sh", "-c", script))
            .flatMap(words -> words)
            .toArray(String[]::new);
    return Outcome.of(Main.commandLineFor(ticker, args), err, args);
  }

  private static String granted(int epoch) {
    return "{'granted':true,'epoch':" + epoch + ",'leaderId':'a'}";
  }

  private List<String> requests(String kind) {
    return daemon.requests().stream().filter(request -> request.startsWith(kind)).toList();
  }

  @Test
  void theLeaseIsReleasedWhenTheCommandHasEnded() {
    daemon.answer(ASK, 200, granted(7));

    Outcome outcome = lead("exit $((LEADER_EPOCH + 30))");
    assertThat(outcome.code()).isEqualTo(37);
    assertEachLeaseIsReleased(outcome);
  }

  @Test
  void aProgramThatDetachesIsNamed() {
    var work =
        new LeasedWork(
            LeasedCommand.Kind.LEADER,
            List.of("sh", "-c", "setsid sleep 600 &"),
            LeasedCommand.Grace.LEADER,
            new PrintWriter(err));
    var lease = new Renewal.Granted(Moment.now(), Duration.ofMinutes(1));
    LeasedWork.Ended ended = run(work, lease, () -> lease);

    assertThat(ended.leftBehind()).isNotEmpty();
    assertThat(err.toString()).contains("left processes behind: " + ended.leftBehind());
  }

  @Test
  void aLeaseThatIsGrantedLateIsRequestedAgainBeforeTheCommandStarts() {
    Supplier<String> late =
        () -> {
          ticker.pause(LeaseTimes.REQUEST_TIMEOUT);
          return granted(7);
        };
    daemon.answer(ASK, 200, late).answer(ASK, 200, granted(8));

    assertThat(lead("true").err()).contains("epoch 8").doesNotContain("epoch 7");
  }

  @Test
  void aDaemonThatRefusesOrIsAwayIsAskedAgain() {
    daemon
        .answer("GET " + LEADER, 200, "{'leaderId':'a','isLeader':true}")
        .answer(ASK, 503, "{'detail':'starting'}")
        .answer(ASK, 200, () -> err.toString().contains("Not yet.") ? granted(7) : REFUSED);

    Outcome outcome = lead("exit 3");

    assertThat(outcome.code()).isEqualTo(3);
    assertThat(outcome.err())
        .containsSubsequence("Waiting for the daemon.", "Not yet.", "Starting the command.");
  }

  @ParameterizedTest
  @CsvSource({"--once, 1", "--once=false, 6"})
  void onlyASingleRunWithATimeoutWaitsWithoutAskingAgain(String option, int asked) {
    Supplier<String> longPoll =
        () -> {
          ticker.pause(Duration.ofSeconds(5));
          return "{'leaderId':'b','isLeader':false}";
        };
    daemon.answer("GET " + LEADER, 200, longPoll).answer(ASK, 200, REFUSED);

    assertThat(lead("true", "--timeout=1m", option).err()).contains("Gave up");
    assertThat(requests(ASK)).hasSize(asked);
  }

  @Test
  void theWaitForADaemonEndsAtTheTimeout() {
    daemon.answer(ASK, 503, "{'detail':'starting'}");

    assertThat(lead("true", "--timeout=15s").err()).contains("Gave up: starting");
    assertThat(ticker.elapsed()).hasSeconds(15);
  }

  @ParameterizedTest(name = "{0} refusals between the two")
  @ValueSource(ints = {0, 2})
  void aCommandThatLosesTheLeadIsEndedAndStartedAgainWithTheNextOne(
      int refused, @TempDir Path folder) {
    Path started = folder.resolve("started");
    AtomicInteger refusals = new AtomicInteger();
    daemon
        .answer("GET " + LEADER, 200, "{'leaderId':'a','isLeader':true}")
        .answer(
            ASK,
            200,
            () ->
                !Files.exists(started)
                    ? granted(7)
                    : refusals.incrementAndGet() <= refused ? REFUSED : granted(8));

    Outcome outcome = lead("touch '" + started + "'; test $LEADER_EPOCH = 8 || exec sleep 60");

    assertThat(outcome.code()).isZero();
    assertThat(outcome.err()).containsSubsequence("epoch 7", "epoch 8");
    assertEachLeaseIsReleased(outcome);
  }

  /** On a busy machine a lease can expire, and the command is then started once more. */
  private void assertEachLeaseIsReleased(Outcome outcome) {
    long leases = outcome.err().lines().filter(line -> line.contains("Starting the")).count();
    Awaitility.await()
        .untilAsserted(() -> assertThat(requests(RELEASE)).isNotEmpty().hasSize((int) leases));
  }

  /** Without renewals it would be ended after 1.2 s each time, and never get to its end. */
  @Test
  void aCommandWhoseLeaseIsRenewedRunsToItsEnd() {
    daemon.answer(ASK, 200, granted(7));

    assertThat(lead("sleep 1.5; exit 4").code()).isEqualTo(4);
  }

  @Test
  void aLostRenewalIsRepeatedUnlessTheLeaseHasExpiredSinceItWasRequested() {
    var work =
        new LeasedWork(
            LeasedCommand.Kind.LEADER,
            List.of("sleep", "60"),
            LeasedCommand.Grace.LEADER,
            new PrintWriter(new StringWriter()));
    Duration lease = Duration.ofMinutes(1); // too long for the watchdog, which keeps real time
    AtomicInteger renewals = new AtomicInteger();
    Supplier<Renewal> renewal =
        () -> {
          if (renewals.incrementAndGet() != 2) {
            throw new CommandFailure(ExitCode.UNREACHABLE, "lost");
          }
          var granted = new Renewal.Granted(Moment.now(ticker), lease);
          ticker.pause(lease);
          return granted;
        };
    var first = new Renewal.Granted(Moment.now(ticker), lease);
    run(work, first, renewal);
    assertThat(renewals).hasValue(3);
  }

  private static LeasedWork.Ended run(
      LeasedWork work, Renewal.Granted lease, Supplier<Renewal> renewal) {
    return Stalls.callAgainIfStalled(
        Duration.ofSeconds(1),
        () ->
            work.run(Map.of(), lease, renewal)
                .orElseThrow(() -> new AssertionError("it didn't start within 2 s")));
  }
}
