package io.ringdaemon.client;

import io.ringdaemon.client.DaemonChoice.Target;
import io.ringdaemon.client.PoolRoutes.Kind;
import io.ringdaemon.client.WorkerSession.Action;
import io.ringdaemon.client.WorkerSession.Request;
import io.ringdaemon.client.internal.LeaseLapsedException;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.client.internal.TaskInterrupt;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Passwords;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Does what a {@link WorkerSession} says: sends its requests, and runs a thread for each item. It
 * serves the workers of pools and the candidates of elections.
 *
 * <p><b>Threading:</b> only the thread of {@link #run} changes the session; others post events.
 * <b>Bounds:</b> one event for each item and request.
 */
final class WorkerLoop {
  /** Timers don't count the time for which the host is suspended. */
  private static final long MAX_SLEEP = 500;

  /** With fallbacks: enough to ask the own daemon twice. */
  private static final int LEAVE_ATTEMPTS = 4;

  /**
   * @param fields are sent with each request
   * @param items the list with which to create the pool if there is none
   */
  record Settings(
      String id,
      Duration stopTime,
      Map<String, Object> fields,
      Optional<List<?>> items,
      Eligibility eligibility,
      Stop stop,
      boolean quickFailover) {}

  /** Whether a worker takes items at the moment. Through a fallback, both must be true. */
  record Eligibility(BooleanSupplier always, BooleanSupplier throughFallback) {
    static final Eligibility ALWAYS = new Eligibility(() -> true, () -> true);

    boolean holds(boolean atOwnDaemon) {
      return always.getAsBoolean() && (atOwnDaemon || throughFallback.getAsBoolean());
    }
  }

  /** When the thread of a task that must stop is interrupted. */
  enum Stop {
    AT_ONCE,
    AFTER_STOP_TIME,
    /** The task only waits for the stop time to pass. */
    NEVER
  }

  /** A call of the task that hasn't returned. */
  private record Call(Item item, Thread thread, TaskInterrupt interrupt) {}

  private final Settings settings;
  private final PoolRoutes routes;
  private final ItemTask task;
  private final BiConsumer<Level, String> log;
  private final LeaseClock clock = new LeaseClock(System::nanoTime, System::currentTimeMillis);
  private final WorkerSession session;
  private final DaemonChoice choice = new DaemonChoice();
  private final ProofConnection proof;
  private final BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();
  private final ExecutorService requests =
      Executors.newCachedThreadPool(work -> daemonThread(work, "ring-worker-request"));

  private final Map<String, Call> running = new ConcurrentHashMap<>(); // by item
  private final List<Request> underWay = new ArrayList<>();
  private volatile long leaseEnd;
  private volatile boolean created; // the request that creates the pool has succeeded
  private volatile boolean awaited; // a thread waits for the end, so it can be told of a refusal
  private volatile String problem = ""; // of the last request
  private boolean accepted; // a request has succeeded
  private boolean eligible; // as the last request said
  private boolean atOwnDaemon = true; // it has given the last answer, and got the last request
  private String ownFailure = ""; // why the own daemon hasn't answered last time
  private List<String> unusableFallbacks = List.of(); // of the last answer; they have been logged
  private @Nullable RefusedException refusal; // why the worker can't go on

  WorkerLoop(Settings settings, PoolRoutes routes, ItemTask task, BiConsumer<Level, String> log) {
    this.settings = settings;
    this.routes = routes;
    this.task = task;
    this.proof = new ProofConnection(settings.quickFailover);
    this.log = (level, text) -> log.accept(level, Passwords.masked(text));
    byte[] random = new byte[12];
    new SecureRandom().nextBytes(random);
    String name = HexFormat.of().formatHex(random);
    long stopTime = settings.stopTime.toMillis();
    this.session =
        routes.kind() == Kind.POOL
            ? new WorkerSession(name, stopTime)
            : WorkerSession.ofCandidate(name, stopTime);
  }

  private static Thread daemonThread(Runnable work, String name) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    return thread;
  }

  /** Whether the caller is a task of this worker. Any thread. */
  boolean isInTask() {
    return running.values().stream().anyMatch(call -> call.thread.equals(Thread.currentThread()));
  }

  /** Whether the only tasks left are in {@link System#exit}, which never returns. Any thread. */
  boolean waitsOnlyForExit() {
    List<Call> calls = List.copyOf(running.values());
    return !calls.isEmpty() && calls.stream().allMatch(call -> isExiting(call.thread));
  }

  private static boolean isExiting(Thread thread) {
    return Stream.of(thread.getStackTrace())
        .anyMatch(it ->
            it.getClassName().equals("java.lang.Runtime") && it.getMethodName().equals("exit"));
  }

  /** Any thread. */
  void leave() {
    events.add(session::leave);
  }

  /**
   * From now on a refusal ends the worker. Until then it is logged, and the worker keeps trying.
   * Any thread.
   */
  void onAwaited() {
    awaited = true;
  }

  /** Why the last request has failed, or what keeps a candidate from leading. Any thread. */
  Optional<String> problem() {
    return Optional.of(problem)
        .filter(it -> !it.isEmpty())
        .or(() -> routes.obstacle().map(why -> "%s doesn't lead: %s.".formatted(settings.id, why)));
  }

  /**
   * Returns once the worker has left, or has given up waiting for its tasks. Throws if the daemon
   * has refused the worker.
   */
  void run() throws IOException, InterruptedException {
    try {
      for (advance(); !session.hasLeft() && !session.hasGivenUp(); advance()) {
        long wake = Math.min(session.advanceAt(), askIfDue());
        Runnable event =
            events.poll(Math.min(MAX_SLEEP, wake - clock.millis()), TimeUnit.MILLISECONDS);
        for (; event != null; event = events.poll()) {
          event.run();
        }
      }
    } finally {
      running.values().forEach(call -> call.item.stop());
      requests.shutdown();
    }
    if (session.hasGivenUp()) {
      log.accept(
          Level.ERROR,
          "%s still runs. The %s stops renewing its lease, and others take over when that ends."
              .formatted(work(String.join(", ", running.keySet())), routes.kind().member()));
    }
    if (session.hasLeft()) { // otherwise the connection stays open until the process ends
      proof.close();
    }
    if (refusal != null) {
      throw refusal.withMessage(problem);
    }
    if (session.hasLeft()) {
      delete();
    }
  }

  /** The subject of a message about the task. */
  private String work(String item) {
    return routes.kind() == Kind.POOL ? "The work on " + item : "The leader's task in " + routes;
  }

  private void delete() {
    long began = clock.millis();
    for (int attempts = 0; ; ) {
      long sent = clock.millis();
      Target target = choice.next(false, sent);
      try {
        routes.leave(settings.id, session.incarnation(), target);
        return;
      } catch (IOException e) {
        long now = clock.millis();
        boolean overdue = target.isOverdue(now - sent);
        choice.onMiss(target, overdue, now);
        // At first an overdue request doesn't count: the daemons may be electing their leader.
        attempts += overdue && now - began < DaemonChoice.TIMEOUT ? 0 : 1;
        if (attempts == LEAVE_ATTEMPTS || !choice.hasFallbacks() || isAnswer(e)) {
          if (accepted) {
            log.accept(
                Level.WARNING,
                "Can't leave %s, so others take over when the lease ends: %s"
                    .formatted(routes, Failures.message(e)));
          }
          return;
        }
      }
    }
  }

  private static boolean isAnswer(Exception failure) {
    return failure instanceof RefusedException refused && refused.status() < 500;
  }

  private void advance() {
    String incarnation = session.incarnation();
    List<Action> actions = session.advance(clock.millis());
    leaseEnd = session.leaseEnd();
    for (Action action : actions) {
      switch (action.kind()) {
        case START ->
            start(
                new Item(
                    action.item(),
                    action.epoch(),
                    session.dataOf(action.item()),
                    () -> leaseEnd - clock.millis()));
        case STOP -> stop(Objects.requireNonNull(running.get(action.item())));
        case OVERDUE -> onOverdue(Objects.requireNonNull(running.get(action.item())));
      }
    }
    if (!incarnation.equals(session.incarnation())) {
      log.accept(
          Level.WARNING,
          "%s has lost its lease in %s, and joins again.".formatted(settings.id, routes));
    }
  }

  private void stop(Call call) {
    call.item.stop();
    if (settings.stop == Stop.AT_ONCE) {
      call.interrupt.send(call.thread);
    }
  }

  private void onOverdue(Call call) {
    if (settings.stop != Stop.NEVER) {
      log.accept(
          Level.WARNING,
          "%s has outlasted the stop time. While the lease lasts, nobody takes over before it has ended."
              .formatted(work(call.item.name())));
      call.thread.interrupt();
    }
  }

  /** Each call has a thread of its own, so that a late interrupt can't hit another call. */
  private void start(Item item) {
    TaskInterrupt interrupt = new TaskInterrupt();
    Thread thread =
        daemonThread(
            () -> {
              Runnable returned = call(item, interrupt);
              item.stop();
              interrupt.awaitLeftWork(settings.stopTime);
              events.add(returned);
            },
            "ring-worker-item");
    running.put(item.name(), new Call(item, thread, interrupt));
    thread.start();
  }

  private void onReturned(String item, String failure) {
    running.remove(item);
    if (failure.isEmpty() && session.countReturn(item, clock.millis())) {
      log.accept(
          Level.WARNING,
          "%s keeps returning at once. Others then take over, beside whatever it has left running. It must go on until it is told to stop, and end what it has started before it returns."
              .formatted(work(item)));
    }
    session.onReturned(item, failure, clock.millis());
  }

  private void onLapsed(String item) {
    running.remove(item);
    session.onLapsed(item, clock.millis());
  }

  /** Runs the task, and returns the event of its end. */
  private Runnable call(Item item, TaskInterrupt interrupt) {
    try {
      task.run(item);
    } catch (LeaseLapsedException lapsed) {
      return () -> onLapsed(item.name());
    } catch (Throwable failure) { // an Error too, or the item would be held without any work
      interrupt.onFailure(failure);
      if (!item.wasStoppedBy(failure)) {
        String why =
            Optional.ofNullable(failure.getMessage())
                .filter(it -> !it.isEmpty())
                .orElse(failure.toString());
        log.accept(Level.ERROR, "%s has failed: %s".formatted(work(item.name()), why));
        return () -> onReturned(item.name(), why);
      }
    }
    return item.hasLapsed() ? () -> onLapsed(item.name()) : () -> onReturned(item.name(), "");
  }

  /**
   * Sends the next request if it is due, and returns when to look again. The daemon may hold a
   * request for seconds, so a release is sent in a second request beside it.
   */
  private long askIfDue() {
    if (eligible != settings.eligibility.holds(atOwnDaemon) && accepted) {
      session.onNews();
    }
    boolean mayAsk =
        underWay.isEmpty()
            || (session.hasNews() && underWay.size() == 1 && underWay.getFirst().waits());
    if (!mayAsk || refusal != null) {
      return WorkerSession.NEVER;
    }
    if (session.requestAt() > clock.millis()) {
      return session.requestAt();
    }
    Request request = session.request(clock.millis());
    Target target =
        underWay.isEmpty()
            ? choice.next(request.waits(), request.sent())
            : choice.beside(request.sent());
    underWay.add(request);
    atOwnDaemon = target.isOwn() && !choice.usesFallback();
    eligible = settings.eligibility.holds(atOwnDaemon);
    Map<String, Object> body = body(request);
    requests.execute(() -> events.add(exchange(request, target, body)));
    return WorkerSession.NEVER;
  }

  /** Sends a request, and returns the event of its outcome. */
  private Runnable exchange(Request request, Target target, Map<String, Object> body) {
    try {
      if (!created && settings.items.isPresent()) {
        routes.sendItems("POST", "items", settings.items.get());
        created = true;
      }
      PoolRoutes.Renewed renewed = routes.renew(settings.id, target, body, proof);
      return () -> onAnswer(request, target, renewed);
    } catch (IOException | RuntimeException e) {
      return () -> onFailure(request, target, e);
    }
  }

  private Map<String, Object> body(Request request) {
    Map<String, Object> body = new HashMap<>(settings.fields);
    body.putAll(
        Map.of(
            "incarnation",
            request.incarnation(),
            "seen",
            request.seen(),
            "released",
            request.released(),
            "failed",
            request.failed()));
    if (!request.previous().isEmpty()) {
      body.put("previous", request.previous());
    }
    if (request.leaving() || !eligible) {
      body.put("max", 0);
    }
    return body;
  }

  private void logUnusable(List<String> urls) {
    for (String url : urls) {
      if (!unusableFallbacks.contains(url)) {
        log.accept(
            Level.WARNING,
            "%s ignores %s of pools.fallback_urls in %s. A fallback must be a valid URL, with https if the own daemon is reached by https."
                .formatted(settings.id, url, routes));
      }
    }
    unusableFallbacks = urls;
  }

  private void onAnswer(Request request, Target target, PoolRoutes.Renewed renewed) {
    underWay.remove(request);
    boolean usedFallback = choice.usesFallback();
    choice.onAnswer(target);
    choice.onLease(request.sent(), renewed.answer().lease());
    if (target.isOwn()) {
      choice.onNamed(renewed.fallbacks());
      logUnusable(renewed.unusable());
    }
    if (!target.isOwn() && !usedFallback) {
      log.accept(
          Level.WARNING,
          "%s renews its lease in %s at %s, because its own daemon doesn't: %s"
              .formatted(settings.id, routes, target.url(), ownFailure));
    } else if (target.isOwn() && usedFallback) {
      log.accept(Level.INFO, "%s uses its own daemon again in %s.".formatted(settings.id, routes));
    } else if (!accepted || !problem.isEmpty()) {
      log.accept(
          Level.INFO, "%s is a %s in %s.".formatted(settings.id, routes.kind().member(), routes));
    }
    accepted = true;
    problem = "";
    boolean mayHold = target.isOwn() || settings.eligibility.throughFallback.getAsBoolean();
    session.onAnswer(
        request, mayHold ? renewed.answer() : recalled(renewed.answer()), clock.millis());
  }

  /** A daemon that wakes up passes on old requests, which may still ask for items. */
  private static WorkerSession.Answer recalled(WorkerSession.Answer answer) {
    Map<String, Long> all = new HashMap<>(answer.release());
    all.putAll(answer.hold());
    return new WorkerSession.Answer(answer.version(), answer.lease(), Map.of(), all);
  }

  private void onFailure(Request request, Target target, Exception failure) {
    underWay.remove(request);
    if (isAnswer(failure)) {
      choice.onAnswer(target);
    } else {
      long now = clock.millis();
      choice.onMiss(target, target.isOverdue(now - request.sent()), now);
    }
    if (failure instanceof RefusedException refused && isRefusal(refused)) {
      onRefusal(request, refused);
      return;
    }
    boolean ended = failure instanceof RefusedException refused && refused.status() == 410;
    session.onFailure(request, ended, clock.millis());
    String why = Failures.message(failure);
    ownFailure = target.isOwn() ? why : ownFailure;
    boolean asksFallback = target.isOwn() && choice.hasFallbacks() && !isAnswer(failure);
    if (!ended && !asksFallback && problem.isEmpty()) {
      problem =
          "Can't %s %s, and will keep trying: %s"
              .formatted(
                  accepted ? "renew the lease in" : "join",
                  routes,
                  target.isOwn() ? why : ownFailure + " Nor at a fallback: " + why);
      log.accept(Level.WARNING, problem);
    }
  }

  /**
   * Whether the work must stop. Once the worker has been accepted, it goes on after 401, 403 and an
   * unknown route: its token may be in rotation, or its daemon downgraded for a short time.
   */
  private boolean isRefusal(RefusedException refused) {
    return Set.of(400, 409, 422).contains(refused.status())
        || refused.type().equals("/problems/unknown-pool")
        || (!accepted
            && refused.status() < 500
            && refused.status() != 410
            && refused.status() != 429);
  }

  private void onRefusal(Request request, RefusedException refused) {
    String before = problem;
    problem =
        "%s can't be a %s in %s: %s"
            .formatted(settings.id, routes.kind().member(), routes, refused.getMessage());
    session.onRefusal(request, clock.millis());
    if (awaited || refused.status() == 400) {
      refusal = refused;
      session.leave();
    }
    if (!awaited && !problem.equals(before)) {
      log.accept(Level.ERROR, refusal == null ? problem + " It keeps trying." : problem);
    }
  }
}
