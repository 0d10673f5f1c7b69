package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.World;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Runs the hooks of a feature's events in order. Failures are logged, counted and skipped.
 *
 * <p><b>Threading:</b> any thread; hooks run in one thread of their own. <b>Bounds:</b> callers
 * wait for one event before they pass the next.
 */
public final class EventHooks {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  /**
   * What has happened.
   *
   * @param option the option that has its hooks
   * @param text for the log
   * @param environment of a command
   * @param body of a webhook
   */
  public record Event(
      String ring, String option, String text, Map<String, String> environment, String body) {}

  private final World world;
  private final Metrics metrics;
  private final ExecutorService thread;
  private final Map<String, String> failures = new ConcurrentSkipListMap<>();

  public EventHooks(World world, String feature, Metrics metrics) {
    this.world = world;
    this.metrics = metrics;
    this.thread =
        Executors.newSingleThreadExecutor(
            task -> {
              Thread made = new Thread(task, "hooks-of-" + feature);
              made.setDaemon(true);
              return made;
            });
  }

  /** Completes off the loop, when all have ended. */
  public CompletionStage<Void> run(Event event, List<HookConfig> hooks) {
    return CompletableFuture.runAsync(
        () -> {
          for (int i = 0; i < hooks.size() && !thread.isShutdown(); i++) {
            run(event, event.option() + "." + i, hooks.get(i));
          }
        },
        thread);
  }

  private void run(Event event, String place, HookConfig hook) {
    long began = world.nanoTime();
    Result result = HookRun.run(hook, event.environment(), event.body());
    Hooks.count(metrics, event.ring(), event.option(), result, world.nanoTime() - began);
    String line =
        "%s %s: %s%s"
            .formatted(
                event.option(),
                hook.label(),
                result.kind().word,
                result.detail().isEmpty() ? "" : ": " + result.detail());
    LOG.log(result.ok() ? Level.INFO : Level.WARNING, "{0} {1}", event.text(), line);
    if (result.ok()) {
      failures.remove(place);
    } else {
      failures.put(place, line);
    }
  }

  /** The hooks whose last run failed, one line each. */
  public List<String> failures() {
    return List.copyOf(failures.values());
  }

  /** Ends the hook that runs. */
  public void stop() {
    thread.shutdownNow();
  }
}
