package io.ringdaemon;

import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.time.World;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.http.Accounts;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A {@link LoneMember} that leads, for tests of features. Its clock is virtual, and moves only
 * while the test waits for this node. So no stall of the machine ends its lead or a lease.
 */
public final class LoneNode implements AutoCloseable {
  private static final Duration STEP = Duration.ofMillis(5);

  private final SteppedLoop loop = new SteppedLoop();
  private volatile boolean runsByItself;
  private CompletableFuture<Void> background = CompletableFuture.completedFuture(null);

  public final World world = loop.world();
  public final KvStore store = new InMemoryKvStore(world);
  public final RingMember member = create(() -> LoneMember.start(world, store));

  /** Returns when it leads, and its instance owns all keys. */
  public LoneNode() {
    runUntil(
        "it leads", () -> member.election().orElseThrow().leadership().selfLeads(world.nanoTime()));
  }

  /** Routes whose requests run this node until they are answered. */
  public Site site(FakeService service) {
    return site(service, Accounts.NOT_NEEDED);
  }

  public Site site(FakeService service, Accounts accounts) {
    return new Site(service, accounts).waitingWith(this::await);
  }

  public <T> T create(Supplier<T> creation) {
    return await(CompletableFuture.supplyAsync(creation, loop));
  }

  /** Runs this node until it has a result. Any thread. */
  public <T> T await(CompletionStage<T> stage) {
    CompletableFuture<T> result = stage.toCompletableFuture();
    if (!runsByItself) {
      runUntil("an answer", result::isDone);
    }
    return result.join();
  }

  /** Runs this node until {@code condition} holds, and then the tasks that are due. */
  public synchronized void runUntil(String what, BooleanSupplier condition) {
    loop.until(what, condition);
    loop.advance(Duration.ZERO);
  }

  /**
   * From now on a thread runs this node, for tests with workers or hooks, which need real time. Its
   * clock advances in small steps, so it is never faster than the real one and skips every stall.
   */
  public void runByItself() {
    runsByItself = true;
    background = CompletableFuture.runAsync(this::keepPace, task -> new Thread(task).start());
  }

  private void keepPace() {
    while (runsByItself) {
      loop.advance(STEP);
      LockSupport.parkNanos(STEP.toNanos());
    }
  }

  /** Fails if a task has failed in the background. */
  @Override
  public void close() {
    runsByItself = false;
    background.join();
  }
}
