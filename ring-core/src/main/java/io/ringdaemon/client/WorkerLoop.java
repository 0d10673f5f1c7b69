package io.ringdaemon.client;

import io.ringdaemon.client.WorkerSession.Action;
import io.ringdaemon.client.WorkerSession.Request;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.PercentEncoding;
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
import org.jspecify.annotations.Nullable;

/**
 * Does what a {@link WorkerSession} says: sends its requests, and runs a thread for each item.
 *
 * <p><b>Threading:</b> only the thread of {@link #run} changes the session; others post events.
 * <b>Bounds:</b> one event for each item and request.
 */
final class WorkerLoop {
  /** Without a leader, a daemon answers after up to 6 s. */
  static final Duration TIMEOUT = Duration.ofSeconds(8);

  /** Timers don't count the time for which the host is suspended. */
  private static final long MAX_SLEEP = 500;

  /** {@code fields} are sent with each request. */
  record Settings(String pool, String id, Duration stopTime, Map<String, Object> fields) {}

  /** A call of the task that hasn't returned. */
  private record Call(Item item, Thread thread) {}

  private final Settings settings;
  private final PoolTransport transport;
  private final ItemTask task;
  private final BiConsumer<Level, String> log;
  private final LeaseClock clock = new LeaseClock(System::nanoTime, System::currentTimeMillis);
  private final WorkerSession session;
  private final BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();
  private final ExecutorService requests =
      Executors.newCachedThreadPool(work -> daemonThread(work, "ring-worker-request"));

  private final Map<String, Call> running = new ConcurrentHashMap<>(); // by item
  private final List<Request> underWay = new ArrayList<>();
  private volatile long leaseEnd;
  private boolean accepted; // a request has succeeded
  private String problem = ""; // of the last request
  private @Nullable RefusedException refusal; // why the worker can't go on

  WorkerLoop(
      Settings settings, PoolTransport transport, ItemTask task, BiConsumer<Level, String> log) {
    this.settings = settings;
    this.transport = transport;
    this.task = task;
    this.log = log;
    byte[] random = new byte[12];
    new SecureRandom().nextBytes(random);
    this.session =
        new WorkerSession(HexFormat.of().formatHex(random), settings.stopTime.toMillis());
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

  /** Any thread. */
  void leave() {
    events.add(session::leave);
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
          "The work on %s still runs. The worker stops renewing its lease, and its items move when that ends."
              .formatted(String.join(", ", running.keySet())));
    }
    if (refusal != null) {
      throw refusal.withMessage(
          "%s can't work in the pool %s: %s"
              .formatted(settings.id, settings.pool, refusal.getMessage()));
    }
    if (session.hasLeft()) {
      delete();
    }
  }

  private void delete() {
    try {
      call(transport, "DELETE", path() + "?incarnation=" + session.incarnation(), "");
    } catch (IOException e) {
      if (accepted) {
        log.accept(
            Level.WARNING,
            "Can't leave the pool, so the items move when the lease ends: " + Failures.message(e));
      }
    }
  }

  private void advance() {
    String incarnation = session.incarnation();
    List<Action> actions = session.advance(clock.millis());
    leaseEnd = session.leaseEnd();
    for (Action action : actions) {
      switch (action.kind()) {
        case START ->
            start(new Item(action.item(), action.epoch(), () -> leaseEnd - clock.millis()));
        case STOP -> Objects.requireNonNull(running.get(action.item())).item.stop();
        case OVERDUE -> {
          log.accept(
              Level.WARNING,
              "The work on %s has outlasted the stop time. While the lease lasts, the item moves only when the work has ended."
                  .formatted(action.item()));
          Objects.requireNonNull(running.get(action.item())).thread.interrupt();
        }
      }
    }
    if (!incarnation.equals(session.incarnation())) {
      log.accept(Level.WARNING, "The worker has lost its lease and its items, and joins again.");
    }
  }

  /** Each call has a thread of its own, so that a late interrupt can't hit another call. */
  private void start(Item item) {
    Thread thread =
        daemonThread(
            () -> {
              String failure = failureOf(item);
              item.stop();
              events.add(
                  () -> {
                    running.remove(item.name());
                    session.onReturned(item.name(), failure, clock.millis());
                  });
            },
            "ring-worker-item");
    running.put(item.name(), new Call(item, thread));
    thread.start();
  }

  /** Runs the task. Empty if it succeeds. */
  private String failureOf(Item item) {
    try {
      task.run(item);
      return "";
    } catch (Throwable failure) { // an Error too, or the item would be held without any work
      // Clears the interrupt, which would close a log that writes to a channel.
      boolean interrupted = Thread.interrupted() || failure instanceof InterruptedException;
      if (interrupted && !item.held()) {
        return "";
      }
      String why =
          Optional.ofNullable(failure.getMessage())
              .filter(it -> !it.isEmpty())
              .orElse(failure.toString());
      log.accept(Level.ERROR, "The work on %s has failed: %s".formatted(item.name(), why));
      return why;
    }
  }

  /**
   * Sends the next request if it is due, and returns when to look again. The daemon may hold a
   * request for seconds, so a release is sent in a second request beside it.
   */
  private long askIfDue() {
    boolean mayAsk =
        underWay.isEmpty()
            || (session.hasNews() && underWay.size() == 1 && underWay.get(0).waits());
    if (!mayAsk || refusal != null) {
      return WorkerSession.NEVER;
    }
    if (session.requestAt() > clock.millis()) {
      return session.requestAt();
    }
    Request request = session.request(clock.millis());
    underWay.add(request);
    requests.execute(() -> events.add(exchange(request)));
    return WorkerSession.NEVER;
  }

  /** Sends a request, and returns the event of its outcome. */
  private Runnable exchange(Request request) {
    try {
      Json.Fields body =
          Json.object(
              call(
                  transport,
                  "POST",
                  path() + (request.waits() ? "?wait=3s" : "?wait=0s"),
                  json(request)));
      var answer =
          new WorkerSession.Answer(
              body.number("version"),
              body.millis("leaseMillis").toMillis(),
              body.object("hold").numbers(),
              body.object("release").numbers());
      return () -> onAnswer(request, answer);
    } catch (IOException | RuntimeException e) {
      return () -> onFailure(request, e);
    }
  }

  private String json(Request request) {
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
    if (request.leaving()) {
      body.put("max", 0);
    }
    return Json.write(body);
  }

  private void onAnswer(Request request, WorkerSession.Answer answer) {
    underWay.remove(request);
    if (!accepted || !problem.isEmpty()) {
      log.accept(Level.INFO, "%s works in the pool %s.".formatted(settings.id, settings.pool));
    }
    accepted = true;
    problem = "";
    session.onAnswer(request, answer, clock.millis());
  }

  private void onFailure(Request request, Exception failure) {
    underWay.remove(request);
    boolean ended = failure instanceof RefusedException refused && refused.status() == 410;
    session.onFailure(request, ended, clock.millis());
    if (failure instanceof RefusedException refused && isFinal(refused)) {
      refusal = refused;
      session.leave();
    } else if (!ended && problem.isEmpty()) {
      problem = Failures.message(failure);
      log.accept(
          Level.WARNING,
          "Can't %s, and will keep trying: %s"
              .formatted(accepted ? "renew the worker's lease" : "join the pool", problem));
    }
  }

  /**
   * Whether the worker must give up. Once it has been accepted, it retries after 401, 403 and an
   * unknown route: its token may be in rotation, or its daemon downgraded for a short time.
   */
  private boolean isFinal(RefusedException refused) {
    return Set.of(400, 409, 422).contains(refused.status())
        || refused.type().equals("/problems/unknown-pool")
        || (!accepted
            && refused.status() < 500
            && refused.status() != 410
            && refused.status() != 429);
  }

  private String path() {
    return path(settings.pool, "workers", settings.id);
  }

  static String path(String pool, String kind, String name) {
    return "/api/v1/pools/"
        + PercentEncoding.encode(pool)
        + "/"
        + kind
        + "/"
        + PercentEncoding.encode(name);
  }

  /**
   * Returns the body of a success. A user's transport returns a refusal, and a {@link DaemonCaller}
   * throws it.
   */
  static String call(PoolTransport transport, String method, String path, String json)
      throws IOException {
    try {
      PoolTransport.Response response = transport.send(method, path, json, TIMEOUT);
      if (response.status() / 100 == 2) {
        return response.json();
      }
      Json.Fields problem = Json.object(response.json());
      throw new RefusedException(
          response.status(), problem.optional("type"), problem.optional("detail"));
    } catch (RefusedException e) {
      boolean unknownRoute =
          (e.status() == 404 || e.status() == 405)
              && !e.type().matches("/problems/unknown-(pool|item)");
      throw unknownRoute ? e.withMessage("This daemon knows no pools. Upgrade it.") : e;
    }
  }
}
