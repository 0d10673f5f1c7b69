package io.ringdaemon.client;

import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.DaemonFinder;
import io.ringdaemon.client.internal.DaemonTransport;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.PercentEncoding;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocketFactory;

/**
 * Makes this process a worker of a pool (docs/pools.md): it calls a task in a thread for each item
 * that the process gets.
 *
 * <pre>{@code
 * Worker.work("cameras", camera -> {
 *   while (camera.held()) {
 *     store(grab(camera.name()), camera.epoch());
 *   }
 * });
 * }</pre>
 *
 * <p>The worker keeps trying while its daemon is away. In the background it also waits for a pool
 * that doesn't exist yet. When the JVM shuts down, it leaves as in {@link #close}. {@link FakePool}
 * runs a task without a daemon. <b>Threading:</b> any thread.
 */
public final class Worker implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.client");

  private static final Duration EXIT_POLL = Duration.ofMillis(20);

  /** The worker that holds an item. {@code address} is empty if it has given no port. */
  public record Assignment(String worker, String host, String address, long epoch) {}

  private final WorkerLoop loop;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final Thread exitHook = new Thread(this::leaveAtExit, "ring-worker-leave");

  private Worker(WorkerLoop loop) {
    this.loop = loop;
  }

  /** Works with the default options until the JVM shuts down. */
  public static void work(String pool, ItemTask task) throws IOException, InterruptedException {
    of(pool).work(task);
  }

  public static Builder of(String pool) {
    return new Builder(PoolRoutes.Kind.POOL, pool);
  }

  private void run(PoolRoutes routes) {
    try (routes) {
      loop.run();
      ended.complete(null);
    } catch (Throwable failure) { // await throws it
      if (!(failure instanceof RefusedException)) { // the loop reports those
        LOG.log(
            Level.ERROR, "The " + routes.kind().member() + " in " + routes + " has ended", failure);
      }
      ended.completeExceptionally(failure);
    } finally {
      unlessExiting(() -> Runtime.getRuntime().removeShutdownHook(exitHook));
    }
  }

  static void unlessExiting(Runnable changeOfHooks) {
    try {
      changeOfHooks.run();
    } catch (IllegalStateException exiting) {
      // The hooks have been started.
    }
  }

  /** A task that has called {@link System#exit} waits for this hook, so its item isn't released. */
  private void leaveAtExit() {
    leave();
    while (!ended.isDone() && !loop.waitsOnlyForExit()) {
      LockSupport.parkNanos(EXIT_POLL.toNanos());
    }
  }

  /** Why the worker is refused, or can't reach the leader; otherwise empty. */
  public Optional<String> problem() {
    return loop.problem();
  }

  /** Waits until the JVM shuts down, and leaves before that. */
  void awaitShutdown() throws IOException, InterruptedException {
    try {
      await();
    } finally {
      close();
    }
  }

  /** Begins to stop all items, and to leave the pool. */
  public void leave() {
    loop.leave();
  }

  /**
   * Waits until the worker has left, or has given up on a task as in {@link #close}. Once this has
   * been called, a refusal ends the worker.
   *
   * @throws IOException the daemon has refused it, for example because there is no such pool
   */
  public void await() throws IOException, InterruptedException {
    loop.onAwaited();
    try {
      ended.get();
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new IOException(Failures.message(cause), cause);
    }
  }

  /**
   * Leaves, and waits for that. If a task still runs 10 s after the stop time, the worker stops
   * renewing its lease, and this method returns. It doesn't wait if a task calls it.
   */
  @Override
  public void close() {
    leave();
    if (!loop.isInTask()) {
      ended.exceptionally(failure -> null).join();
    }
  }

  /** The options of a worker. Without any, it finds the daemon of this host as the commands do. */
  public static final class Builder implements ConnectionOptions<Builder> {
    private final PoolRoutes.Kind kind;
    private final String pool;
    private final DaemonFinder finder = DaemonFinder.ofApplication();
    private final Map<String, Object> fields = new HashMap<>();
    private Optional<String> id = Optional.empty();
    private Optional<List<?>> items = Optional.empty();
    private Connector connector;
    private Duration stopTime = Duration.ofSeconds(2);
    private boolean quickFailover;
    private BiConsumer<Level, String> log = LOG::log;

    private interface Connector {
      PoolRoutes connect() throws IOException;
    }

    Builder(PoolRoutes.Kind kind, String pool) {
      if (pool.isEmpty()) {
        throw new IllegalArgumentException("a name can't be empty");
      }
      this.kind = kind;
      this.pool = pool;
      this.connector =
          () -> new PoolRoutes(kind, pool, new DaemonTransport(finder.find().getFirst()));
    }

    /**
     * Creates the pool with this list if there is none. An existing list stays as it is. The daemon
     * needs {@code pools.workers_may_create}, or an operator's token.
     */
    public Builder items(Collection<String> list) {
      items = Optional.of(List.copyOf(list));
      return this;
    }

    /** The same with each item's {@linkplain Item#data data}, by its name. */
    public Builder items(Map<String, String> data) {
      items = Optional.of(PoolRoutes.withData(data));
      return this;
    }

    /** Default: {@code HOSTNAME-PID}. */
    public Builder id(String value) {
      if (value.isEmpty()) {
        throw new IllegalArgumentException("an id can't be empty");
      }
      id = Optional.of(value);
      return this;
    }

    /** The most items that the worker takes. Default: any number. */
    public Builder max(int count) {
      fields.put("max", count);
      return this;
    }

    /** Where others reach the worker: see {@link #find}. */
    public Builder port(int port) {
      fields.put("port", port);
      return this;
    }

    /** Default: the address of this host. */
    public Builder address(String host) {
      fields.put("address", host);
      return this;
    }

    /** How long the work goes on without an answer of the leader. Default: 15 s. */
    public Builder lease(Duration length) {
      fields.put("lease", length.toMillis() + "ms");
      return this;
    }

    /**
     * How long a task may take to return once its item is no longer held. Then its thread is
     * interrupted. Default: 2 s.
     */
    public Builder stopTime(Duration length) {
      stopTime = length;
      return this;
    }

    /**
     * Whether the items move at once when this process dies, if its daemon is on the same host. The
     * work must then stay in this process: a subprocess would run beside the next worker. Default:
     * false.
     */
    public Builder quickFailover(boolean on) {
      quickFailover = on;
      return this;
    }

    /** The URL of the daemon. */
    @Override
    public Builder daemon(String url) {
      finder.daemon(url);
      return this;
    }

    /** The token of an account with the role worker. */
    @Override
    public Builder token(String token) {
      finder.token(token);
      return this;
    }

    /** Trusts the certificates in this PEM file instead of those that the JVM trusts. */
    @Override
    public Builder caFile(Path pem) throws IOException {
      finder.caFile(pem);
      return this;
    }

    /** How to connect to https, for example with a client certificate. */
    @Override
    public Builder sockets(SSLSocketFactory factory) {
      finder.sockets(factory);
      return this;
    }

    /** Sends the requests with your own HTTP client. Then the four options above don't apply. */
    public Builder transport(PoolTransport value) {
      connector = () -> new PoolRoutes(kind, pool, value);
      return this;
    }

    void connect(Supplier<DaemonCaller> daemon) {
      connector = () -> new PoolRoutes(kind, pool, daemon.get());
    }

    PoolRoutes connect() throws IOException {
      return connector.connect();
    }

    void field(String name, String value) {
      fields.put(name, value);
    }

    /** Gets the worker's messages. Default: the logger {@code io.ringdaemon.client}. */
    public Builder log(BiConsumer<Level, String> value) {
      log = value;
      return this;
    }

    /**
     * Starts the worker in the background. If the daemon refuses it, for example because there is
     * no such pool yet, it logs that and keeps trying.
     */
    public Worker start(ItemTask task) throws IOException {
      return start(task, WorkerLoop.Eligibility.ALWAYS, WorkerLoop.Stop.AFTER_STOP_TIME, true);
    }

    /** {@code keepsJvmAlive}: whether the JVM goes on running for the worker's sake. */
    Worker start(
        ItemTask task, WorkerLoop.Eligibility eligible, WorkerLoop.Stop stop, boolean keepsJvmAlive)
        throws IOException {
      Map<String, Object> all = new HashMap<>(fields);
      all.put("stopTime", stopTime.toMillis() + "ms");
      String name =
          id.isPresent()
              ? id.get()
              : Registration.Builder.hostName() + "-" + ProcessHandle.current().pid();
      PoolRoutes routes = connect();
      Worker worker =
          new Worker(
              new WorkerLoop(
                  new WorkerLoop.Settings(
                      name, stopTime, all, items, eligible, stop, quickFailover),
                  routes,
                  task,
                  log));
      Thread thread = new Thread(() -> worker.run(routes), "ring-worker");
      thread.setDaemon(!keepsJvmAlive);
      unlessExiting(() -> Runtime.getRuntime().addShutdownHook(worker.exitHook));
      thread.start();
      return worker;
    }

    Duration stopTime() {
      return stopTime;
    }

    /**
     * Works until the JVM shuts down, for example after SIGTERM, and leaves the pool before that.
     */
    public void work(ItemTask task) throws IOException, InterruptedException {
      start(task).awaitShutdown();
    }

    /** Asks the daemon who holds an item. Empty while nobody does. */
    public Optional<Assignment> find(String item) throws IOException {
      try (PoolRoutes routes = connect()) {
        Json.Fields found = routes.get("/items/" + PercentEncoding.encode(item));
        return found.has("worker")
            ? Optional.of(
                new Assignment(
                    found.text("worker"),
                    found.text("host"),
                    found.optional("address"),
                    found.number("epoch")))
            : Optional.empty();
      }
    }

    /** Creates the pool, or replaces its list. Needs an operator's token, like all changes. */
    public void setItems(Collection<String> list) throws IOException {
      change("PUT", "items", list);
    }

    /** The same with each item's {@linkplain Item#data data}, by its name. */
    public void setItems(Map<String, String> data) throws IOException {
      change("PUT", "items", PoolRoutes.withData(data));
    }

    public void addItems(Collection<String> list) throws IOException {
      change("PATCH", "add", list);
    }

    public void addItems(Map<String, String> data) throws IOException {
      change("PATCH", "add", PoolRoutes.withData(data));
    }

    public void removeItems(Collection<String> list) throws IOException {
      change("PATCH", "remove", list);
    }

    private void change(String method, String field, Collection<?> list) throws IOException {
      try (PoolRoutes routes = connect()) {
        routes.sendItems(method, field, List.copyOf(list));
      }
    }
  }
}
