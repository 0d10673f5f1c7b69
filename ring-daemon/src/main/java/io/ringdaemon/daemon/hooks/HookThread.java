package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.World;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;

/**
 * Runs hooks in a thread of their own, and logs and counts each attempt.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> callers limit how many attempts run at once.
 */
public final class HookThread implements EventHooks {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private final World world;
  private final HookRun runner;
  private final Metrics metrics;
  private final ExecutorService thread;
  private final Queue<CompletableFuture<Result>> unfinished = new ConcurrentLinkedQueue<>();

  public HookThread(World world, String feature, HookRun runner, Metrics metrics) {
    this.runner = runner;
    this.world = world;
    this.metrics = metrics;
    this.thread = runner.threads().start("hooks-of-" + feature);
  }

  @Override
  public CompletionStage<Optional<Failure>> attempt(Event event, HookConfig hook) {
    long began = world.nanoTime();
    return CompletableFuture.completedFuture(event)
        .thenComposeAsync(it -> begin(it, hook), thread)
        .thenApply(result -> report(event, hook, result, began));
  }

  private CompletableFuture<Result> begin(Event event, HookConfig hook) {
    CompletableFuture<Result> attempt = runner.once(hook, event.environment(), event.body());
    unfinished.removeIf(CompletableFuture::isDone);
    unfinished.add(attempt);
    return attempt;
  }

  private Optional<Failure> report(Event event, HookConfig hook, Result result, long began) {
    Hooks.count(metrics, event.ring(), event.option(), result, world.nanoTime() - began);
    String line = result.line(event.option(), hook);
    LOG.log(result.ok() ? Level.INFO : Level.WARNING, "{0} {1}", event.text(), line);
    return result.ok() ? Optional.empty() : Optional.of(new Failure(line, result.retryAfter()));
  }

  @Override
  public void stop() {
    thread.shutdownNow();
    unfinished.forEach(it -> it.cancel(true));
  }
}
