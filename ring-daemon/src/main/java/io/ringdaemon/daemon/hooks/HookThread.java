package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.World;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;

/**
 * Runs hooks in a thread of their own, and logs and counts each attempt.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> callers wait for one attempt before the next.
 */
public final class HookThread implements EventHooks {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private final World world;
  private final HookRun runner;
  private final Metrics metrics;
  private final ExecutorService thread;

  public HookThread(World world, String feature, HookRun runner, Metrics metrics) {
    this.runner = runner;
    this.world = world;
    this.metrics = metrics;
    this.thread = runner.threads().start("hooks-of-" + feature);
  }

  @Override
  public CompletionStage<Optional<Failure>> attempt(Event event, HookConfig hook) {
    return CompletableFuture.supplyAsync(() -> run(event, hook), thread);
  }

  private Optional<Failure> run(Event event, HookConfig hook) {
    long began = world.nanoTime();
    Result result = runner.once(hook, event.environment(), event.body());
    Hooks.count(metrics, event.ring(), event.option(), result, world.nanoTime() - began);
    String line = result.line(event.option(), hook);
    LOG.log(result.ok() ? Level.INFO : Level.WARNING, "{0} {1}", event.text(), line);
    return result.ok() ? Optional.empty() : Optional.of(new Failure(line, result.retryAfter()));
  }

  @Override
  public void stop() {
    thread.shutdownNow();
  }
}
