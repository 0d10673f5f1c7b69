package io.ringdaemon.whole;

import io.ringdaemon.client.PoolTransport;
import io.ringdaemon.daemon.assembly.Insides;
import io.ringdaemon.daemon.hooks.Poster;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.time.World;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.http.Accounts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One whole daemon that leads, for tests of features. Its clock moves only while the test waits for
 * it, so no stall of the machine ends its lead or a lease.
 *
 * <p><b>Threading:</b> any thread. One at a time runs the daemon.
 */
public final class LoneDaemon implements Site.Driver, AutoCloseable {
  public static final String NAME = "host-1";

  private static final Duration STEP = Duration.ofMillis(5);

  public final SimHost host;
  public final World world;
  public final RingMember member;
  public final KvStore store;
  private final WholeCluster cluster;
  private volatile boolean runsByItself;
  private CompletableFuture<Void> background = CompletableFuture.completedFuture(null);

  /** {@code settings}: as with {@code --set}. Its webhooks are real. */
  public LoneDaemon(String... settings) {
    List<String> all =
        new ArrayList<>(
            List.of("on_problem=[]", "locks.enabled=false", "pools.workers_may_create=false"));
    all.addAll(List.of(settings));
    cluster = new WholeCluster(1, Layout.ONE_HOST, all.toArray(String[]::new));
    cluster.poster =
        (url, headers, json, limit) ->
            CompletableFuture.completedFuture(Poster.REAL.post(url, headers, json, limit).join());
    host = cluster.start().leader();
    RingRuntime ring = Insides.ring(host.daemon().orElseThrow(), "default").orElseThrow();
    world = host.loop().world();
    member = ring.member();
    store = ring.store().store();
  }

  public List<Feature> features() {
    return host.daemon().orElseThrow().features();
  }

  /** A fake daemon with the real features of this one. */
  public FakeService service() {
    FakeService service = new FakeService();
    features().forEach(service::with);
    return service;
  }

  /** The routes of its features. */
  public Site site() {
    return site(service());
  }

  /** Routes whose requests run this daemon until they are answered. */
  public Site site(FakeService service) {
    return site(service, Accounts.NOT_NEEDED);
  }

  public Site site(FakeService service, Accounts accounts) {
    return new Site(service, accounts).drivenBy(this);
  }

  /** For the client library. */
  public static PoolTransport transport(Site site) {
    return (method, path, json, timeout) -> {
      TextResponse response =
          site.ask(method, path, Map.of("content-type", "application/json"), json);
      return new PoolTransport.Response(response.status(), response.body());
    };
  }

  /** Runs {@code creation} on the loop. */
  public <T> T create(Supplier<T> creation) {
    return await(begin(() -> CompletableFuture.supplyAsync(creation, world.loop())));
  }

  @Override
  public synchronized <T> T begin(Supplier<T> request) {
    return request.get();
  }

  @Override
  public <T> T await(CompletionStage<T> stage) {
    CompletableFuture<T> result = stage.toCompletableFuture();
    if (!runsByItself) {
      runUntil(result::isDone);
    }
    return result.join();
  }

  /** Runs the daemon until {@code condition} holds, and then the tasks that are due. */
  public synchronized void runUntil(BooleanSupplier condition) {
    cluster.time.runUntil(Duration.ofMinutes(10), condition);
    cluster.runFor(Duration.ZERO);
  }

  /**
   * From now on a thread runs the daemon, for tests with the library's real workers. Its clock
   * advances in small steps, so it is never faster than the real one and skips every stall.
   */
  public void runByItself() {
    runsByItself = true;
    background = CompletableFuture.runAsync(this::keepPace, task -> new Thread(task).start());
  }

  private void keepPace() {
    while (runsByItself) {
      synchronized (this) {
        cluster.runFor(STEP);
      }
      LockSupport.parkNanos(STEP.toNanos());
    }
  }

  /** Fails if a task has failed in the background. */
  @Override
  public void close() {
    runsByItself = false;
    try (cluster) {
      background.join();
    }
  }
}
