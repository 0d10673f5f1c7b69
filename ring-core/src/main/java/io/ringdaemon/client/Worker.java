package io.ringdaemon.client;

import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.DaemonFinder;
import io.ringdaemon.client.internal.DaemonTransport;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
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
 * <p>The worker keeps trying while its daemon is away. {@link FakePool} runs a task without a
 * daemon. <b>Threading:</b> any thread.
 */
public final class Worker implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.client");

  /** The worker that holds an item. {@code address} is empty if it has given no port. */
  public record Assignment(String worker, String host, String address, long epoch) {}

  private final WorkerLoop loop;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private Worker(WorkerLoop loop) {
    this.loop = loop;
  }

  /** Works with the default options until the JVM shuts down. */
  public static void work(String pool, ItemTask task) throws IOException, InterruptedException {
    of(pool).work(task);
  }

  public static Builder of(String pool) {
    return new Builder(pool);
  }

  private void run(Runnable cleanUp) {
    try {
      loop.run();
      ended.complete(null);
    } catch (Throwable failure) { // await throws it
      ended.completeExceptionally(failure);
    } finally {
      cleanUp.run();
    }
  }

  /** Begins to stop all items, and to leave the pool. */
  public void leave() {
    loop.leave();
  }

  /**
   * Waits until the worker has left, or has given up on a task as in {@link #close}.
   *
   * @throws IOException the daemon has refused it, for example because there is no such pool
   */
  public void await() throws IOException, InterruptedException {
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
    private final String pool;
    private final DaemonFinder finder = DaemonFinder.ofApplication();
    private final Map<String, Object> fields = new HashMap<>();
    private Optional<String> id = Optional.empty();
    private Optional<PoolTransport> transport = Optional.empty();
    private Duration stopTime = Duration.ofSeconds(2);
    private BiConsumer<Level, String> log = LOG::log;

    private Builder(String pool) {
      if (pool.isEmpty()) {
        throw new IllegalArgumentException("a pool's name can't be empty");
      }
      this.pool = pool;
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
    public Builder max(int items) {
      fields.put("max", items);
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
      transport = Optional.of(value);
      return this;
    }

    /** Gets the worker's messages. Default: the logger {@code io.ringdaemon.client}. */
    public Builder log(BiConsumer<Level, String> value) {
      log = value;
      return this;
    }

    /** Starts the worker in the background. {@link Worker#await} reports a refusal. */
    public Worker start(ItemTask task) throws IOException {
      if (transport.isPresent()) {
        return start(task, transport.get(), () -> {});
      }
      DaemonTransport daemon = new DaemonTransport(finder.find().get(0));
      return start(task, over(daemon), daemon::close);
    }

    private static PoolTransport over(DaemonCaller daemon) {
      return (method, path, json, timeout) ->
          new PoolTransport.Response(200, daemon.call(method, path, json, timeout));
    }

    private Worker start(ItemTask task, PoolTransport used, Runnable cleanUp) throws IOException {
      Map<String, Object> all = new HashMap<>(fields);
      all.put("stopTime", stopTime.toMillis() + "ms");
      String name =
          id.isPresent()
              ? id.get()
              : Registration.Builder.hostName() + "-" + ProcessHandle.current().pid();
      Worker worker =
          new Worker(
              new WorkerLoop(new WorkerLoop.Settings(pool, name, stopTime, all), used, task, log));
      new Thread(() -> worker.run(cleanUp), "ring-worker").start();
      return worker;
    }

    /**
     * Works until the JVM shuts down, for example after SIGTERM, and leaves the pool before that.
     */
    public void work(ItemTask task) throws IOException, InterruptedException {
      try (Worker worker = start(task)) {
        Runtime.getRuntime().addShutdownHook(new Thread(worker::close, "ring-worker-leave"));
        worker.await();
      }
    }

    /** Asks the daemon who holds an item. Empty while nobody does. */
    public Optional<Assignment> find(String item) throws IOException {
      if (transport.isPresent()) {
        return find(item, transport.get());
      }
      try (DaemonTransport daemon = new DaemonTransport(finder.find().get(0))) {
        return find(item, over(daemon));
      }
    }

    private Optional<Assignment> find(String item, PoolTransport used) throws IOException {
      Json.Fields found =
          Json.object(WorkerLoop.call(used, "GET", WorkerLoop.path(pool, "items", item), ""));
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
}
