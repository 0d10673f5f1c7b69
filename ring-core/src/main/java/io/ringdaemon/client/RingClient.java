package io.ringdaemon.client;

import io.ringdaemon.replication.Answer;
import io.ringdaemon.replication.Batch;
import io.ringdaemon.replication.BatchOptions;
import io.ringdaemon.replication.BatchTracker;
import io.ringdaemon.replication.Cancellation;
import io.ringdaemon.replication.QuorumCall;
import io.ringdaemon.replication.QuorumOptions;
import io.ringdaemon.replication.Request;
import io.ringdaemon.ring.EmptyRingException;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.KeyMove;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.PackedOwners;
import io.ringdaemon.ring.ReplicationSet;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.TooFewHealthyInstancesException;
import io.ringdaemon.shard.Lookback;
import io.ringdaemon.shard.SubringCache;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.time.ExecutorLoop;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.URI;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Follows a ring of a ring-daemon, and looks up owners in this process with the same results as the
 * daemon.
 *
 * <pre>{@code
 * try (RingClient ring = RingClient.connect("default")) {
 *   ring.await(Duration.ofSeconds(10));
 *   Instance owner = ring.owner("user-17");
 * }
 * }</pre>
 *
 * <p>If the daemon can't be reached, lookups continue with the last view, and {@link #age} grows.
 * The client then tries all its daemons, in the given order, until one answers. While daemons stop
 * and start, it keeps the last usable view for a limited time; docs/clients.md, "While daemons
 * restart" states the rule.
 *
 * <p><b>Threading:</b> any thread. Listeners run on the client's own thread, one after the other;
 * while one runs, the view isn't updated. <b>Bounds:</b> one view, or up to three while older ones
 * are kept, about 60 bytes for each token while it changes, and {@value #SHARD_TOKENS} tokens of
 * shuffle shards.
 */
public final class RingClient implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(RingClient.class.getName());
  private static final String DEFAULT_URL = "http://127.0.0.1:7980";
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

  /** The daemon sends something at least every 10 s. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(25);

  /** How often to try whether the first daemon answers again, while another one is followed. */
  private static final long TRY_FIRST = Duration.ofSeconds(5).toNanos();

  private static final long FIRST_PAUSE = 100;
  private static final long MAX_PAUSE = 2_000;
  private static final int SHARD_TOKENS = 1 << 20;

  /** Without it, a daemon refuses a ring that has another hash of keys than the default. */
  private static final String KNOWN_HASHES = "keyHashes=fnv1a,mixed";

  /**
   * What lookups use.
   *
   * @param confirmed when the daemon last confirmed the ring of {@code state}
   * @param kept whether that ring is older than the daemon's
   * @param forQuorums an older ring, for keys that have no quorum in that of {@code state}
   */
  private record InUse(
      RingState state, long confirmed, boolean kept, Optional<RingKeeper.Usable> forQuorums) {
    int tokenOf(String key) {
      return state.ring().tokenOf(key);
    }

    ReplicationSet owners(int key, Operation operation) {
      try {
        return state.ring().owners(key, operation);
      } catch (EmptyRingException | TooFewHealthyInstancesException e) {
        if (operation.equals(Operation.LIVE) || forQuorums.isEmpty()) {
          throw e;
        }
        forQuorums.get().needed = true;
        return forQuorums.get().ring.owners(key, operation);
      }
    }

    Optional<RingKeeper.Usable> neededForQuorums() {
      return forQuorums.filter(older -> older.needed);
    }
  }

  private final List<DaemonAddress> daemons;
  private final String path;
  private final SubringCache shards = new SubringCache(SHARD_TOKENS);
  private final List<BiConsumer<Ring, Ring>> changeListeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<List<KeyMove>>> moveListeners = new CopyOnWriteArrayList<>();
  private final ScheduledThreadPoolExecutor executor;
  private final World world;
  private final SplittableRandom random = new SplittableRandom();
  private final Object changed = new Object();
  private final RingKeeper ownersKeeper = RingKeeper.forOwners();
  private final RingKeeper quorumsKeeper = RingKeeper.forQuorums();
  private RingState sent; // by the daemon; only for the client's own thread
  private volatile InUse inUse;
  private volatile @Nullable DaemonAddress daemon; // that is followed now
  private volatile @Nullable DaemonResponse stream;
  private volatile boolean known;
  private volatile String problem = "no daemon has answered yet";
  private volatile boolean closed;

  private RingClient(String ring, List<DaemonAddress> daemons) {
    this.daemons = daemons;
    this.path = "/api/v1/rings/" + PercentEncoding.encode(ring);
    this.sent = RingState.unknown(ring);
    this.inUse = new InUse(sent, System.nanoTime(), false, Optional.empty());
    this.executor =
        new ScheduledThreadPoolExecutor(1, task -> thread(task, "ring-client-calls-" + ring));
    this.world = new World(Clock.systemUTC(), new ExecutorLoop(executor), new SplittableRandom());
    thread(this::follow, "ring-client-" + ring).start();
  }

  static Thread thread(Runnable task, String name) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  /**
   * Follows {@code ring} of the daemon at {@code $RING_DAEMON_URL}, by default that on this host.
   */
  public static RingClient connect(String ring) {
    return builder(ring).connect();
  }

  /** For other daemons, TLS and credentials. */
  public static Builder builder(String ring) {
    return new Builder(ring);
  }

  /** Settings of a client. */
  public static final class Builder {
    private final String ring;
    private final List<URI> urls = new ArrayList<>();
    private String authorization = "";
    private @Nullable SSLSocketFactory sockets;

    private Builder(String ring) {
      this.ring = ring;
    }

    /**
     * Adds a daemon. The first one should be that of this host. Others are used while it can't be
     * reached.
     */
    public Builder daemon(String url) {
      urls.add(URI.create(url));
      return this;
    }

    /** The token of an account of the daemon. */
    public Builder token(String token) {
      authorization = "Bearer " + token.strip();
      return this;
    }

    /** Trusts the certificates in this PEM file instead of those that the JVM trusts. */
    public Builder caFile(Path pem) throws IOException {
      return sockets(Certificates.trusting(pem));
    }

    /** How to connect to https, for example with a client certificate. */
    public Builder sockets(SSLSocketFactory factory) {
      sockets = factory;
      return this;
    }

    /**
     * Starts to follow the ring. Doesn't wait for a daemon.
     *
     * @throws IllegalArgumentException a URL isn't one of http or https
     */
    public RingClient connect() {
      if (urls.isEmpty()) {
        String url = System.getenv("RING_DAEMON_URL");
        daemon(url == null || url.isEmpty() ? DEFAULT_URL : url);
      }
      SSLSocketFactory factory =
          sockets == null ? (SSLSocketFactory) SSLSocketFactory.getDefault() : sockets;
      return new RingClient(
          ring, urls.stream().map(url -> new DaemonAddress(url, authorization, factory)).toList());
    }
  }

  /**
   * Waits for the first view.
   *
   * @throws TimeoutException no daemon has sent the ring within {@code limit}, or this client was
   *     closed; the message says why
   */
  public void await(Duration limit) throws InterruptedException, TimeoutException {
    waitWhile(() -> !known, limit);
    if (!known) {
      throw new TimeoutException(
          "ring " + ring().name() + " isn't known: " + (closed ? "the client is closed" : problem));
    }
  }

  /** Waits until something changes, but at most {@code limit}. */
  void awaitChange(RingState last, Duration limit) throws InterruptedException {
    waitWhile(() -> state().equals(last), limit);
  }

  private void waitWhile(BooleanSupplier condition, Duration limit) throws InterruptedException {
    long began = System.nanoTime();
    synchronized (changed) {
      long left = limit.toMillis();
      while (left > 0 && !closed && condition.getAsBoolean()) {
        changed.wait(left);
        left = limit.toMillis() - (System.nanoTime() - began) / 1_000_000;
      }
    }
  }

  /**
   * The current view. It never changes, so several lookups in the same view fit together. Before
   * the first view has arrived it is empty.
   */
  public Ring ring() {
    return state().ring();
  }

  RingState state() {
    return inUse.state();
  }

  /**
   * The instance that handles {@code key} now: the first healthy ACTIVE one.
   *
   * @throws io.ringdaemon.ring.EmptyRingException no instance owns keys, or no view has arrived yet
   * @throws io.ringdaemon.ring.TooFewHealthyInstancesException no instance is healthy
   */
  public Instance owner(String key) {
    Ring view = ring();
    int hash = view.tokenOf(key);
    long packed = view.ownersPacked(hash, Operation.LIVE);
    return packed == PackedOwners.NONE
        ? view.owners(hash, Operation.LIVE).instances().get(0)
        : view.instances().get(PackedOwners.ordinal(packed, 0));
  }

  /** The instances that handle {@code key} now, as many as the ring has replicas. */
  public ReplicationSet owners(String key) {
    return owners(key, Operation.LIVE);
  }

  /**
   * The instances to ask for {@code operation}. {@link Operation#READ} and {@link Operation#WRITE}
   * are for replicated data and need a quorum. Unlike a lookup in {@link #ring}, this one uses an
   * older view if the key has no quorum while daemons restart.
   */
  public ReplicationSet owners(String key, Operation operation) {
    InUse view = inUse;
    return view.owners(view.tokenOf(key), operation);
  }

  /**
   * The part of the ring that serves one tenant, with {@code size} instances. It is the same on all
   * hosts, and changes by at most one instance for each zone when an instance joins or leaves.
   */
  public Ring shard(String tenant, int size) {
    return shards.shard(ring(), tenant, size);
  }

  /** All instances that served the tenant at some time in the window: for reading older data. */
  public Ring shard(String tenant, int size, Lookback lookback) {
    return shards.shard(ring(), tenant, size, lookback);
  }

  /**
   * The instance id of the first daemon, so of this host; empty until it has answered. Stays the
   * same while another daemon is followed.
   */
  public String selfId() {
    return state().selfId();
  }

  /** The leader in the daemon's latest view; empty if it knew none. */
  public Optional<Leader> leader() {
    return state().leader();
  }

  /**
   * Takes part in doing the leader's work, while the first daemon leads. Close the result to let
   * another process do it.
   */
  public LeaderLease lead() {
    return new LeaderLease(this);
  }

  /**
   * How long ago the daemon confirmed the view. At most 10 s while the client is connected, because
   * the daemon sends a sign of life that often; changes arrive at once. It keeps growing while
   * lookups use an older view than the daemon's.
   */
  public Duration age() {
    InUse now = inUse;
    long confirmed = now.neededForQuorums().map(older -> older.confirmed).orElse(now.confirmed());
    return Duration.ofNanos(System.nanoTime() - confirmed);
  }

  /** Why no daemon is followed now, or why lookups use an older view; otherwise empty. */
  public Optional<String> problem() {
    String unreachable = problem;
    InUse now = inUse;
    if (!unreachable.isEmpty()) {
      return Optional.of(unreachable);
    }
    return now.kept()
        ? Optional.of("no instance can serve; using the last usable ring")
        : now.neededForQuorums()
            .map(older -> "too few instances for a quorum; using the last usable ring");
  }

  /** Calls {@code listener} with the view before and after each change from now on. */
  public void onChange(BiConsumer<Ring, Ring> listener) {
    changeListeners.add(listener);
  }

  /** Calls {@code listener} with the keys that another instance handles, from now on. */
  public void onKeysMoved(Consumer<List<KeyMove>> listener) {
    moveListeners.add(listener);
  }

  /**
   * Asks {@code owners} until a quorum has answered, and returns these answers. To cancel the
   * calls, cancel the result.
   *
   * @param request sends the request to one instance; must not block
   */
  public <T> CompletableFuture<List<Answer<T>>> ask(
      ReplicationSet owners, Request<T> request, QuorumOptions<T> options) {
    CompletableFuture<List<Answer<T>>> result = new CompletableFuture<>();
    world
        .loop()
        .execute(
            () -> {
              try {
                QuorumCall<T> call = QuorumCall.untilQuorum(world, owners, request, options);
                var unusedAnswers =
                    call.result().whenComplete((answers, error) -> end(result, answers, error));
                var unusedEnd =
                    result.whenComplete(
                        (answers, error) -> {
                          if (error instanceof CancellationException) {
                            call.cancel();
                          }
                        });
              } catch (IllegalArgumentException e) {
                result.completeExceptionally(e);
              }
            });
    return result;
  }

  /**
   * Sends many keys to their owners, with one call for each instance. The batch succeeds when a
   * quorum of the owners of every key has accepted it.
   *
   * @param callback sends the keys at some indexes of {@code keys} to one instance; must not block
   */
  public BatchTracker send(
      List<String> keys, Operation operation, Batch.Callback callback, BatchOptions options) {
    InUse view = inUse;
    return Batch.start(
        world,
        key -> view.owners(key, operation),
        keys.stream().mapToInt(view::tokenOf).toArray(),
        callback,
        new Cancellation(),
        options);
  }

  /** Ends the connection. Lookups still work with the last view. */
  @Override
  public void close() {
    closed = true;
    DaemonResponse open = stream;
    if (open != null) {
      open.close();
    }
    executor.shutdown();
    synchronized (changed) {
      changed.notifyAll();
    }
  }

  boolean closed() {
    return closed;
  }

  /** Sends a request to this host's daemon; {@code path} is below that of the ring. */
  String request(String method, String path, Duration timeout) throws IOException {
    DaemonAddress current = daemon;
    if (current == null || !isFirst(current)) {
      throw new IOException(current == null ? problem : daemons.get(0) + " doesn't answer");
    }
    try (DaemonResponse response =
        DaemonResponse.of(current, method, this.path + path, "application/json", timeout)) {
      response.check();
      return response.isEmpty() ? "" : response.line();
    }
  }

  private void follow() {
    long pause = FIRST_PAUSE;
    while (!closed) {
      boolean answered = false;
      for (int i = 0; i < daemons.size() && !answered && !closed; i++) {
        answered = follow(daemons.get(i));
      }
      pause = answered ? FIRST_PAUSE : Math.min(MAX_PAUSE, pause * 2);
      pause(pause / 2 + random.nextLong(pause)); // not all clients of a daemon at the same time
    }
  }

  private boolean isFirst(DaemonAddress address) {
    return address.equals(daemons.get(0));
  }

  /** Asks for the stream, because a daemon that is starting refuses only that. */
  private boolean firstAnswers() {
    try (DaemonResponse response =
        DaemonResponse.of(
            daemons.get(0),
            "GET",
            path + "?" + KNOWN_HASHES,
            "text/event-stream",
            Duration.ofSeconds(2))) {
      response.check();
      return true;
    } catch (IOException unreachable) {
      return false;
    }
  }

  private void pause(long millis) {
    try {
      waitWhile(() -> !closed, Duration.ofMillis(millis));
    } catch (InterruptedException e) {
      closed = true; // nobody else has this thread
    }
  }

  /** Follows one daemon until the connection ends; returns whether it has sent the ring. */
  private boolean follow(DaemonAddress address) {
    boolean answered = false;
    try (DaemonResponse response =
        DaemonResponse.of(
            address,
            "GET",
            path + "?tokens=true&" + KNOWN_HASHES,
            "text/event-stream",
            CONNECT_TIMEOUT)) {
      stream = response;
      response.check();
      response.setTimeout(READ_TIMEOUT);
      String event = "";
      long tried = System.nanoTime();
      CompletableFuture<Boolean> firstAnswers = CompletableFuture.completedFuture(false);
      while (!closed) {
        String line = response.line();
        long heard = System.nanoTime();
        if (firstAnswers.getNow(false)) {
          break;
        }
        if (!isFirst(address) && firstAnswers.isDone() && heard - tried > TRY_FIRST) {
          tried = heard;
          firstAnswers = // on another thread, because a daemon that hangs answers late
              CompletableFuture.supplyAsync(
                  this::firstAnswers, task -> thread(task, "ring-client-check").start());
        }
        if (line.startsWith("event: ")) {
          event = line.substring("event: ".length());
        } else if (line.startsWith("data: ")) {
          receive(event, line.substring("data: ".length()), isFirst(address));
          response.shrink();
          if (!answered) {
            answered = true;
            connected(address);
          }
        } else if (answered && line.startsWith(":")) {
          signOfLife();
        }
      }
    } catch (IOException e) {
      disconnected(address, e);
    } finally {
      stream = null;
    }
    return answered;
  }

  private void connected(DaemonAddress address) {
    daemon = address;
    problem = "";
    LOG.log(Level.INFO, "following ring {0} of {1}", ring().name(), address);
  }

  private void disconnected(DaemonAddress address, IOException e) {
    String reason = address + ": " + e.getMessage();
    if (problem.isEmpty() && !closed) {
      LOG.log(Level.WARNING, "lost the connection to {0}; using the last view", reason);
    }
    daemon = null;
    problem = reason;
  }

  private void receive(String event, String json, boolean first) throws IOException {
    Instant now = world.now();
    if (event.equals("ring")) {
      RingState whole = sent.whole(json, now);
      sent = first ? whole : whole.withSelfId(sent.selfId());
    } else if (event.equals("change")) {
      sent = sent.changed(json, now);
    } else {
      return; // of a later release
    }
    Ring before = ring();
    chooseView(event.equals("ring"));
    known = true;
    announce(before);
  }

  /** Confirms the view, or ends the time for which an older one is kept. */
  private void signOfLife() {
    InUse before = inUse;
    chooseView(false);
    if (before.kept() != inUse.kept()) {
      announce(before.state().ring());
    }
  }

  private void chooseView(boolean firstOfConnection) {
    long now = System.nanoTime();
    Optional<RingKeeper.Usable> kept = ownersKeeper.update(sent.ring(), firstOfConnection, now);
    RingState state = kept.map(older -> sent.withRing(older.ring)).orElse(sent);
    inUse =
        new InUse(
            state,
            kept.map(older -> older.confirmed).orElse(now),
            kept.isPresent(),
            quorumsKeeper
                .update(sent.ring(), firstOfConnection, now)
                .filter(
                    older -> older.ring.options().keyHash() == state.ring().options().keyHash()));
  }

  private void announce(Ring before) {
    synchronized (changed) {
      changed.notifyAll();
    }
    tellListeners(before, ring());
  }

  private void tellListeners(Ring before, Ring after) {
    for (BiConsumer<Ring, Ring> listener : changeListeners) {
      guarded(() -> listener.accept(before, after));
    }
    if (!moveListeners.isEmpty()) {
      List<KeyMove> moves = KeyMove.between(before, after);
      if (!moves.isEmpty()) {
        moveListeners.forEach(listener -> guarded(() -> listener.accept(moves)));
      }
    }
  }

  private static void guarded(Runnable listener) {
    try {
      listener.run();
    } catch (RuntimeException e) {
      LOG.log(Level.ERROR, "a listener failed", e);
    }
  }

  private static <T> void end(
      CompletableFuture<T> result, @Nullable T value, @Nullable Throwable error) {
    if (error != null) {
      result.completeExceptionally(error);
    } else {
      result.complete(value);
    }
  }
}
