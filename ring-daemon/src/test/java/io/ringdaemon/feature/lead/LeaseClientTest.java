package io.ringdaemon.feature.lead;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.FakeDaemon;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeaseClientTest {
  private static final String LEADER = "/api/v1/rings/default/leader";
  private static final Duration LONG = Duration.ofMinutes(1);

  private final FakeDaemon daemon = new FakeDaemon();
  private final LeaseClient leases = new LeaseClient(daemon.client(), "default");

  @AfterEach
  void close() {
    daemon.close();
  }

  /** Its daemon counts from the request on, and grants the next lease when this one is over. */
  @Test
  void aLeaseBeginsWhenItIsRequestedHoweverLateTheAnswerComes() {
    daemon.answer("POST " + LEADER + "/lease", 200, "{'granted':true,'epoch':7}");

    LeaseClient.Lease lease = leases.ask(LONG);

    assertThat(lease.epoch()).isEqualTo(7);
    assertThat(lease.asked().nanos()).isLessThanOrEqualTo(daemon.lastRequestAt());
    assertThat(lease.forCommand().asked()).isEqualTo(lease.asked());
    assertThat(lease.forCommand().left()).hasSeconds(3);
  }

  @Test
  void aDaemonThatIsStartingCountsAsUnreachable() {
    daemon.answer("POST " + LEADER + "/lease", 503, "{'detail':'starting'}");

    assertThatThrownBy(() -> leases.ask(LONG))
        .isInstanceOfSatisfying(
            CommandFailure.class,
            failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.UNREACHABLE));
  }

  @Test
  void theLeaderIsAwaitedFromTheStateThatIsKnown() {
    daemon.answer("GET " + LEADER, 200, "{'leaderId':'a'}");

    leases.look(Duration.ofSeconds(10));
    leases.look(Duration.ofSeconds(10));
    leases.look(Duration.ZERO);

    assertThat(daemon.requests())
        .containsExactly(
            "GET " + LEADER, "GET " + LEADER + "?index=7&wait=10000ms", "GET " + LEADER);
  }
}
