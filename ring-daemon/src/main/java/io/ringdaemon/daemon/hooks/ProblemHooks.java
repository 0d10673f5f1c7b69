package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.local.TaskFailures;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Backoff;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.health.Judge;
import io.ringdaemon.web.health.StateOfWork;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Runs the hooks of {@code on_problem}. Every two seconds it reads the list of problems, and asks
 * each hook's {@link ProblemTracker} for a message. A hook that fails is tried again after growing
 * pauses, and is a problem itself until then.
 *
 * <p><b>Not guaranteed:</b> a message about the end of a problem if the daemon that has announced
 * it never returns, or loses its {@link OpenAlarms}.
 *
 * <p><b>Threading:</b> one round at a time, off the loop. Each hook runs in a thread of its own, so
 * one that hangs delays no other. Without hooks there is no thread.
 */
public final class ProblemHooks implements Feature {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final String OPTION = "on_problem";
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(30);
  private static final Duration MAX_PAUSE = Duration.ofMinutes(1);

  private record Tested(List<Hook> hooks) {
    private record Hook(String hook, boolean ok, String answer) {}
  }

  /** What one round has seen. */
  private record Round(
      Snapshot now, Collection<ProblemReport> present, HiddenProblems hidden, StateOfWork work) {}

  private final AtomicBoolean isTesting = new AtomicBoolean();
  private final World world;
  private final Metrics metrics;
  private final Supplier<List<HookConfig>> configured;
  private final String url;
  private final Map<String, Receiver> receivers =
      new ConcurrentHashMap<>(); // by the ID of the hook
  private final OpenAlarms alarms;
  private final HookRun runner;
  private final ExecutorService rounds;
  private CompletableFuture<Void> round = CompletableFuture.completedFuture(null); // of the loop

  /**
   * Reads {@code file}, so it blocks.
   *
   * @param configured a reload may change them
   * @param url of this daemon's pages, for the links to runbooks
   */
  public ProblemHooks(
      World world,
      HookRun runner,
      Metrics metrics,
      CheckedLines file,
      Supplier<List<HookConfig>> configured,
      String url) {
    this.alarms = new OpenAlarms(file);
    this.runner = runner;
    this.rounds = runner.threads().start("problems");
    this.world = world;
    this.metrics = metrics;
    this.configured = configured;
    this.url = url;
  }

  /** On the loop. The timer ends with it. */
  public void watch(Service daemon) {
    Runnable check =
        TaskFailures.OFF_THE_LOOP.guarded("the hooks of on_problem", () -> check(daemon));
    var _ =
        PeriodicTask.startOnBeat(
            world.loop(),
            INTERVAL,
            () -> {
              boolean hasHooks = !configured.get().isEmpty() || !receivers.isEmpty();
              if (hasHooks && round.isDone() && !rounds.isShutdown()) {
                round = CompletableFuture.runAsync(check, rounds);
              }
            });
  }

  private void check(Service daemon) {
    Map<String, HookConfig> hooks = new LinkedHashMap<>();
    configured.get().forEach(hook -> hooks.putIfAbsent(OpenAlarms.idOf(hook), hook));
    receivers.keySet().retainAll(hooks.keySet());
    Snapshot now = daemon.snapshot();
    var judge = new Judge(now, daemon.gossip());
    Collection<ProblemReport> present = ProblemReport.of(now, judge);
    var seen =
        new Round(
            now,
            present,
            new HiddenProblems(now, judge.found().downHosts(), present),
            judge.work());
    hooks.forEach((id, hook) -> receivers.computeIfAbsent(id, Receiver::new).update(hook, seen));
    saveAlarms();
  }

  private void saveAlarms() {
    Map<String, List<ProblemReport>> open = new HashMap<>();
    receivers.forEach((hook, receiver) -> open.put(hook, receiver.open()));
    alarms.save(open);
  }

  /**
   * One hook, and what it has been told, which a reload of its options keeps. Its thread and the
   * rounds take turns by its lock.
   */
  private final class Receiver {
    private final ExecutorService thread = runner.threads().start("hooks-of-problems");
    private final String id; // the kind of the finding that this hook has failed
    private final ProblemTracker tracker;
    private final Backoff pauses = new Backoff(runner.threads().chance(), FIRST_PAUSE, MAX_PAUSE);
    private boolean isRunning;
    private long notBefore = world.nanoTime();
    private volatile Optional<String> failure = Optional.empty(); // of the latest run

    Receiver(String id) {
      this.id = id;
      this.tracker = new ProblemTracker(alarms.take(id));
    }

    synchronized List<ProblemReport> open() {
      return tracker.open();
    }

    /** A hook that works again needn't hear that it has failed. It hears what it has missed. */
    private boolean isAboutItself(ProblemReport report) {
      return failure.isPresent() && report.finding().isOfKind(id);
    }

    synchronized void update(HookConfig hook, Round seen) {
      tracker.update(
          seen.present.stream().filter(it -> !isAboutItself(it)).toList(),
          INTERVAL,
          seen.hidden.isInformed(),
          seen.hidden::includes);
      if (!isRunning && !thread.isShutdown() && world.nanoTime() - notBefore >= 0) {
        Optional<ProblemTracker.Message> message = tracker.next();
        isRunning = message.isPresent();
        message.ifPresent(it -> thread.execute(() -> deliver(hook, it, seen)));
      }
    }

    private void deliver(HookConfig hook, ProblemTracker.Message message, Round seen) {
      Result result = new Result(Result.Kind.FAILED, "internal error, see the log");
      try {
        ProblemEvent event = ProblemEvent.of(message, seen.now, seen.work.summary(), url);
        long began = world.nanoTime();
        result = runner.run(hook, event.environment(), event.body());
        Hooks.count(metrics, "", OPTION, result, world.nanoTime() - began);
        LOG.log(
            result.ok() ? Level.INFO : Level.WARNING,
            "{0}, for: {1}",
            result.line(OPTION, hook),
            event.body().path("text").asString());
      } finally {
        onResult(hook, message, result);
      }
      saveAlarms();
    }

    private synchronized void onResult(
        HookConfig hook, ProblemTracker.Message message, Result result) {
      isRunning = false;
      if (result.ok()) {
        tracker.onDelivered(message);
        pauses.reset();
        failure = Optional.empty();
      } else {
        notBefore =
            world.nanoTime() + Math.max(pauses.next().toNanos(), result.retryAfter().toNanos());
        failure = Optional.of(result.line(OPTION, hook));
      }
    }
  }

  private static Finding failed(String line) {
    return new Finding(
        ProblemCode.HOOK_FAILED,
        Finding.Level.WARNING,
        "hook failed",
        "A hook has failed: " + line + ".",
        "Its receiver isn't told of problems.",
        "Repair the receiver, or correct the hook and reload. The daemon keeps trying.");
  }

  @Override
  public Optional<Summary> summary() {
    List<Finding> failures =
        receivers.values().stream()
            .flatMap(it -> it.failure.map(line -> failed(line).ofKind(it.id)).stream())
            .sorted(Comparator.comparing(Finding::what))
            .toList();
    return failures.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Reports of problems", "/docs/problems.md", failures));
  }

  @Override
  public void routes(Router router, DaemonState state) {
    router.post("/api/v1/problem-hooks/test", request -> test(state.snapshot().node()));
  }

  private CompletionStage<Response> test(NodeStatus node) {
    List<HookConfig> hooks = configured.get();
    if (hooks.isEmpty()) {
      throw new HttpProblem(
          409, "This daemon has no on_problem hook. Add one and reload, see docs/problems.md.");
    }
    if (!isTesting.compareAndSet(false, true)) {
      throw new HttpProblem(409, "Another test message is being sent.");
    }
    ProblemEvent event = ProblemEvent.test(node, url);
    return CompletableFuture.supplyAsync(
            () ->
                Json.response(200, new Tested(hooks.stream().map(it -> test(it, event)).toList())),
            runner.threads().each("test-message"))
        .whenComplete((done, failure) -> isTesting.set(false));
  }

  private Tested.Hook test(HookConfig hook, ProblemEvent event) {
    Result result = runner.run(hook, event.environment(), event.body());
    return new Tested.Hook(hook.label(), result.ok(), result.text());
  }

  /** On the loop, so that no round begins after it. */
  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.runAsync(
        () -> {
          rounds.shutdownNow();
          receivers.values().forEach(it -> it.thread.shutdownNow());
        },
        world.loop());
  }
}
