package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.client.internal.StandIns;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A ring's candidate, and the fallback that its daemon names. */
@Timeout(60)
class FallbackTest {
  private static final String LEAD =
      """
      {"version": 1, "leaseMillis": 600000, "hold": {"leader": 1}, "release": {},
       "fallback": {"urls": ["http://other"], "host": "own"}}\
      """;

  private final BlockingQueue<Json.Fields> answeredByFallback = new LinkedBlockingQueue<>();
  private final AtomicInteger ownRequests = new AtomicInteger();
  private final AtomicInteger fallbackRequests = new AtomicInteger();

  /** The own daemon answers once. The fallback refuses once, and then always grants the lead. */
  private final class Daemon implements DaemonCaller, StandIns {
    private final boolean isOwn;

    Daemon(boolean isOwn) {
      this.isOwn = isOwn;
    }

    @Override
    public String call(String method, String path, String json, Duration timeout)
        throws IOException {
      if (isOwn && ownRequests.getAndIncrement() > 0) {
        throw new IOException("connection refused");
      }
      if (!isOwn && fallbackRequests.getAndIncrement() == 0) {
        throw new RefusedException(400, "", "Unknown field");
      }
      if (!isOwn && method.equals("POST")) {
        answeredByFallback.add(Json.object(json));
      }
      return LEAD;
    }

    @Override
    public Optional<DaemonCaller> standIn(String url) {
      return Optional.of(new Daemon(false));
    }

    @Override
    public void close() {}
  }

  /** Always answers. From request number {@code httpsFrom} on, it is reached by HTTPS. */
  private final class SecuredDaemon implements DaemonCaller, StandIns {
    private final int httpsFrom;
    private final CountDownLatch answers;

    SecuredDaemon(int httpsFrom, CountDownLatch answers) {
      this.httpsFrom = httpsFrom;
      this.answers = answers;
    }

    @Override
    public String call(String method, String path, String json, Duration timeout) {
      ownRequests.incrementAndGet();
      answers.countDown();
      return LEAD;
    }

    @Override
    public Optional<DaemonCaller> standIn(String url) {
      return ownRequests.get() < httpsFrom ? Optional.of(this) : Optional.empty();
    }

    @Override
    public void close() {}
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aFallbackThatCannotBeUsedIsLoggedOnce(int httpsFrom) throws Exception {
    var answers = new CountDownLatch(httpsFrom + 2);
    BlockingQueue<String> logged = new LinkedBlockingQueue<>();
    Candidate.Builder options =
        Candidate.of("web")
            .id("c")
            .log((level, text) -> {
              if (text.contains("pools.fallback_urls")) {
                logged.add(level + " " + text);
              }
            })
            .ofRegistration(() -> new SecuredDaemon(httpsFrom, answers), () -> true);

    Candidate candidate = options.start(term -> term.await(Duration.ofHours(1)));
    try (candidate) {
      assertThat(logged.take()).startsWith("WARNING c ignores http://other ").contains("https");
      answers.await();
    }
    assertThat(logged).isEmpty();
  }

  @Test
  void itLeadsThroughTheFallbackOnlyWhileItsRegistrationHasKeys() throws Exception {
    var hasKeys = new AtomicBoolean(true);
    var began = new CountDownLatch(1);
    var ended = new CountDownLatch(1);
    LeaderTask task =
        term -> {
          began.countDown();
          try {
            term.await(Duration.ofHours(1));
          } finally {
            ended.countDown();
          }
        };
    Candidate.Builder options = Candidate.of("web").id("c").log((level, text) -> {});

    try (Candidate candidate =
        options.ofRegistration(() -> new Daemon(true), hasKeys::get).start(task)) {
      began.await();
      Json.Fields first = answeredByFallback.take();
      assertThat(first.text("fallback")).isEqualTo("own");
      assertThat(first.has("max")).isFalse();
      assertThat(candidate.held()).isTrue();

      hasKeys.set(false);
      ended.await();
      Json.Fields last = answeredByFallback.take();
      while (!last.object("released").has("leader")) {
        last = answeredByFallback.take();
      }
      assertThat(last.number("max")).isZero();
      assertThat(candidate.held()).isFalse();
    }
  }
}
