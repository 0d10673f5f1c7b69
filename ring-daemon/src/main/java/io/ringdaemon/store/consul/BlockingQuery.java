package io.ringdaemon.store.consul;

import io.ringdaemon.store.Backend;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Follows a key in Consul, or all keys with a prefix. Each request waits until there is a greater
 * index than the last one seen:
 *
 * <pre>
 *   ASKING ──a greater index: report it, ask again──▶ ASKING, once the rate limit allows it
 *     │ └────the same index: nothing changed───────────┘
 *     └──a smaller index, an error, no answer in time──▶ failed: the follower reads the key again
 * </pre>
 *
 * <p>A smaller index means that Consul lost data or was restored. The follower then starts without
 * an index, and decides how long to wait after a failure.
 *
 * <p><b>Threading:</b> confined to the loop; {@link #cancel} from any thread. <b>Bounds:</b> one
 * request at a time, each with a time limit.
 *
 * @param <S> what is reported
 */
final class BlockingQuery<S> implements Backend.Following {
  private static final Duration MAX_WAIT = Duration.ofSeconds(10);
  private static final Duration SLACK = Duration.ofSeconds(1);
  private static final double JITTER = 0.1;

  /** Converts answers for a follower. */
  record Reader<S>(
      Function<ConsulHttp.ConsulResponse, S> conversion, Backend.Follower<S> follower) {}

  private record State<S>(S now, long index) {}

  private final World world;
  private final ConsulHttp http;
  private final String path;
  private final PollLimit limit;
  private final Reader<S> reader;
  private final String options;
  private long index;
  private boolean stopped;
  private Loop.@Nullable Timer timer;
  private @Nullable CompletableFuture<?> pending;

  /** Creates a query. Its {@code path} ends where the first option begins. */
  BlockingQuery(
      World world, ConsulHttp http, String path, PollLimit limit, long index, Reader<S> reader) {
    this.world = world;
    this.http = http;
    this.path = path;
    this.limit = limit;
    this.index = Math.max(1, index);
    this.reader = reader;
    this.options =
        "&wait="
            + longestWait(http.config().watchTimeout()).toMillis()
            + (http.config().consistentReads() ? "ms&consistent" : "ms&stale");
  }

  /**
   * The longest {@code wait} that fits into {@code timeout}, because Consul adds up to a sixteenth.
   */
  static Duration longestWait(Duration timeout) {
    Duration allowed = timeout.minus(SLACK).multipliedBy(16).dividedBy(17);
    return allowed.compareTo(MAX_WAIT) < 0 ? allowed : MAX_WAIT;
  }

  /** Sends the next request as soon as the rate limit allows it. */
  void ask() {
    if (stopped) {
      return;
    }
    Duration pause = limit.take(world.nanoTime());
    if (pause.isZero()) {
      send();
    } else {
      double longer = 1 + world.chance().nextDouble() * JITTER;
      timer = world.loop().after(Duration.ofNanos((long) (pause.toNanos() * longer)), this::send);
    }
  }

  private void send() {
    if (stopped) {
      return;
    }
    CompletableFuture<ConsulHttp.ConsulResponse> request =
        http.await(path + "index=" + index + options);
    pending = request;
    var _ =
        request
            .thenApply(answer -> new State<>(reader.conversion.apply(answer), answer.index()))
            .whenComplete((state, failure) -> world.loop().execute(() -> answered(state, failure)));
  }

  private void answered(@Nullable State<S> state, @Nullable Throwable failure) {
    if (stopped) {
      return;
    }
    if (failure != null || state == null) {
      fail(failure == null ? new IllegalStateException("no answer") : failure);
    } else if (state.index() < index) {
      fail(new IllegalStateException("index %d after %d".formatted(state.index(), index)));
    } else {
      if (state.index() > index) {
        index = state.index();
        reader.follower.changed(state.now());
      }
      ask();
    }
  }

  private void fail(Throwable why) {
    stopped = true;
    reader.follower.failed(why);
  }

  @Override
  public void cancel() {
    world.loop().execute(this::stop);
  }

  private void stop() {
    stopped = true;
    if (timer != null) {
      timer.cancel();
    }
    if (pending != null) {
      pending.cancel(true);
    }
  }
}
