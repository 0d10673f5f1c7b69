package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.text.Failures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/** How long refusals are delayed; the delays pass when the test says so. */
final class WrongCredentialsTest {
  private final Accounts accounts =
      Accounts.parse("accounts", "reader token looker read-token-0123456789");
  private final List<Long> delays = new ArrayList<>();
  private final List<Runnable> delayed = new ArrayList<>();
  private final Gate gate =
      new Gate(
          () -> accounts,
          Optional.empty(),
          Metrics.noop(),
          new Timers() {
            @Override
            public long nanoTime() {
              return 0;
            }

            @Override
            public Executor after(Duration time) {
              long delay = time.toMillis();
              delays.add(delay);
              return delayed::add;
            }
          });

  private CompletableFuture<Identity> guess(String address) {
    return gate.identify(
            PlainHttp.request("GET", "/", Map.of("authorization", "Bearer wrong"), "", address),
            Access.READ,
            true)
        .toCompletableFuture();
  }

  private void pass() {
    List<Runnable> due = List.copyOf(delayed);
    delayed.clear();
    due.forEach(Runnable::run);
  }

  private static int status(CompletableFuture<Identity> refusal) {
    return refusal
        .handle((identity, failure) -> ((HttpProblem) Failures.unwrapped(failure)).status())
        .getNow(0);
  }

  @Test
  void eachPendingRefusalOfAnAddressDelaysItsNextOneUntilTheyAreSent() {
    for (int i = 0; i < 3; i++) {
      assertThat(guess("10.0.0.7")).isNotDone();
    }
    assertThat(guess("10.0.0.8")).isNotDone();
    assertThat(delays).containsExactly(500L, 1000L, 1500L, 500L);
    pass();
    delays.clear();

    assertThat(guess("10.0.0.7")).isNotDone();

    assertThat(delays).containsExactly(500L);
  }

  @Test
  void refusalsThatWereSentMakeRoomForFurtherOnes() {
    List<CompletableFuture<Identity>> pending = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      pending.add(guess("10.0." + i / 250 + "." + i % 250));
    }
    for (int i = 0; i < 1000; i++) {
      assertThat(status(guess("10.1.0.1"))).isEqualTo(429);
    }
    pass();
    assertThat(pending).allMatch(refusal -> status(refusal) == 401);

    CompletableFuture<Identity> next = guess("10.1.0.1");

    assertThat(next).isNotDone();
    pass();
    assertThat(next).failsWithin(Duration.ZERO);
  }
}
