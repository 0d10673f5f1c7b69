package io.ringdaemon.client;

import io.ringdaemon.client.ClientViews.InUse;
import io.ringdaemon.client.ClientViews.Latest;
import io.ringdaemon.client.internal.DaemonFinder;
import io.ringdaemon.client.internal.Timing;
import io.ringdaemon.replication.Answer;
import io.ringdaemon.replication.Batch;
import io.ringdaemon.replication.BatchOptions;
import io.ringdaemon.replication.BatchTracker;
import io.ringdaemon.replication.Cancellation;
import io.ringdaemon.replication.QuorumCall;
import io.ringdaemon.replication.QuorumOptions;
import io.ringdaemon.replication.Request;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.KeyMove;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.PackedOwners;
import io.ringdaemon.ring.ReplicationSet;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.shard.Lookback;
import io.ringdaemon.shard.SubringCache;
import io.ringdaemon.time.ExecutorLoop;
import io.ringdaemon.time.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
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
 * <p>A process that is an instance itself uses a {@link Registration}, which has such a client.
 *
 * <p><b>Threading:</b> any thread. Each hand-over listener has a thread of its own. Other listeners
 * run on the client's thread, one after the other; while one runs, the view isn't updated.
 * <b>Bounds:</b> one view, or up to three while older ones are kept, about 60 bytes for each token
 * while it changes, and {@value #SHARD_TOKENS} tokens of shuffle shards.
 */
public final class RingClient implements AutoCloseable {
  private static final Duration MAX_PAUSE = Duration.ofSeconds(2);
  private static final int SHARD_TOKENS = 1 << 20;

  private final ClientViews views;
  private final RingSource source;
  private final SubringCache shards = new SubringCache(SHARD_TOKENS);
  private final List<HandoverRunner> handovers = new CopyOnWriteArrayList<>();
  private final List<Runnable> closers = new CopyOnWriteArrayList<>();
  private final ScheduledThreadPoolExecutor executor;
  private final World world;

  RingClient(ClientViews views, RingSource source) {
    this.views = views;
    this.source = source;
    this.executor =
        new ScheduledThreadPoolExecutor(
            1, task -> thread(task, "ring-client-calls-" + views.name()));
    this.world = new World(Clock.systemUTC(), new ExecutorLoop(executor), new SplittableRandom());
  }

  static Thread thread(Runnable task, String name) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  /**
   * Follows {@code ring} of the daemon at {@code $RING_DAEMON_URL}, by default that on this host.
   *
   * <p>Like the commands, it reads the files that {@code RING_DAEMON_TOKEN_FILE}, {@code
   * RING_DAEMON_CA_FILE}, {@code RING_DAEMON_CERT_FILE} and {@code RING_DAEMON_KEY_FILE} name. For
   * the default URL it otherwise takes a token from {@code /etc/ring-daemon}.
   *
   * @throws UncheckedIOException one of these files can't be used
   */
  public static RingClient connect(String ring) {
    return builder(ring).connect();
  }

  /** For other daemons, TLS and credentials. */
  public static Builder builder(String ring) {
    return new Builder(ring, DaemonFinder.ofApplication(), Timing.REAL);
  }

  /** Settings of a client. Those that aren't set are found as {@link RingClient#connect} says. */
  public static final class Builder implements ConnectionOptions<Builder> {
    private final String ring;
    private final DaemonFinder finder;
    private final Timing timing;

    Builder(String ring, DaemonFinder finder, Timing timing) {
      this.ring = ring;
      this.finder = finder;
      this.timing = timing;
    }

    /**
     * Adds a daemon. The first one should be that of this host. Others are used while it can't be
     * reached.
     */
    @Override
    public Builder daemon(String url) {
      finder.daemon(url);
      return this;
    }

    /** The token of an account of the daemon. */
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

    /**
     * Starts to follow the ring. Doesn't wait for a daemon.
     *
     * @throws IllegalArgumentException a URL isn't one of http or https
     * @throws UncheckedIOException a file with a token or certificate can't be used
     */
    public RingClient connect() {
      try {
        ClientViews views = new ClientViews(ring, timing);
        return new RingClient(views, RingSubscription.start(finder.find(), views, MAX_PAUSE));
      } catch (IOException e) {
        throw new UncheckedIOException(e.getMessage(), e);
      }
    }
  }

  /**
   * Waits until an instance serves, so that lookups succeed. If none does within {@code limit}, it
   * still returns normally, provided that a view has arrived.
   *
   * @throws TimeoutException no daemon has sent the ring within {@code limit}, or this client was
   *     closed; the message says why
   */
  public void await(Duration limit) throws InterruptedException, TimeoutException {
    views.await(() -> views.latest().hasArrived() && RingKeeper.hasOwners(ring()), limit);
    if (!views.latest().hasArrived()) {
      String reason =
          closed() ? "the client is closed" : problem().orElse("the view came too late");
      throw new TimeoutException("ring " + views.name() + " isn't known: " + reason);
    }
  }

  /** Waits until something changes, but at most {@code limit}. */
  void awaitChange(RingState last, Duration limit) throws InterruptedException {
    views.await(() -> !state().equals(last), limit);
  }

  /** Waits until the hand-over listeners have finished the latest view. */
  void awaitHandovers(Duration limit) throws InterruptedException, TimeoutException {
    if (!views.await(() -> handovers.stream().allMatch(HandoverRunner::isIdle), limit)
        && !closed()) {
      throw new TimeoutException(handoverProblem().orElse("a hand-over listener hasn't finished"));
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
    return views.inUse().state();
  }

  ClientViews views() {
    return views;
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
        ? view.owners(hash, Operation.LIVE).instances().getFirst()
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
    InUse view = views.inUse();
    return view.owners(view.tokenOf(key), operation);
  }

  /**
   * The first {@code count} healthy ACTIVE instances for {@code key}, however many replicas the
   * ring has. They are in different zones as long as there are enough. Fewer if the ring has fewer.
   * Throws like {@link #owner} if there are none.
   *
   * @throws IllegalArgumentException {@code count} is less than 1
   */
  public ReplicationSet owners(String key, int count) {
    Ring view = ring();
    int hash = view.tokenOf(key);
    List<Instance> owners = view.liveOwners(hash, count);
    return owners.isEmpty()
        ? view.owners(hash, Operation.LIVE) // throws, with the reason
        : new ReplicationSet(owners, owners.size() - 1);
  }

  /**
   * The instances to which a write of {@code key} must go: its owners, and the healthy JOINING
   * instances that will be owners. From the daemon's latest view, never a kept one. May be empty.
   */
  public List<Instance> holders(String key) {
    return views.latest().holders(key);
  }

  /**
   * Whether the instance of this host's daemon handles {@code key} now. False for all keys once the
   * daemon has been silent for its {@code restart_grace} and 10 s, because other hosts have then
   * taken them over. Never uses a kept view.
   */
  public boolean isMine(String key) {
    Latest view = views.latest();
    return OwnKeys.OF_DAEMON.isFirstOwner(view, key) && view.isFresh(views.now());
  }

  /** Like {@link #isMine}, but whether that instance is among the {@link #holders}. */
  public boolean holds(String key) {
    Latest view = views.latest();
    return OwnKeys.OF_DAEMON.isHolder(view, key) && view.isFresh(views.now());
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
   * Takes part in doing the leader's work, while the first daemon leads. To elect one of the
   * application's processes, wherever they run, use {@link Candidate}.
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
    return views.age();
  }

  /**
   * Why no daemon is followed now, why a hand-over fails, or why lookups use an older view;
   * otherwise empty.
   */
  public Optional<String> problem() {
    return views.unreachable().or(this::handoverProblem).or(views::whyOlder);
  }

  private Optional<String> handoverProblem() {
    return handovers.stream().flatMap(handover -> handover.problem().stream()).findFirst();
  }

  /** Calls {@code listener} with the view before and after each change from now on. */
  public void onChange(BiConsumer<Ring, Ring> listener) {
    views.onChange(listener);
  }

  /**
   * Calls {@code listener} with the keys that have another first owner, from now on. To move or
   * drop data, use {@link #onHandover}: it knows replicas, and doesn't delay the view.
   */
  public void onKeysMoved(Consumer<List<KeyMove>> listener) {
    views.onKeysMoved(listener);
  }

  /**
   * Calls {@code listener} for the instance of this host's daemon: first with all that it holds,
   * then whenever keys may have moved.
   */
  public void onHandover(HandoverListener listener) {
    start(
        new HandoverRunner(
            views, OwnKeys.OF_DAEMON, RingClient::knowsSelf, Duration.ZERO, listener));
  }

  /** Until this host's daemon has named its instance, all keys would seem lost. */
  private static boolean knowsSelf(Latest view) {
    return !view.state().selfId().isEmpty() || view.ring().options().isOfApplications();
  }

  void start(HandoverRunner handover) {
    handovers.add(handover);
    handover.start();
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
        .execute(() -> {
          try {
            QuorumCall<T> call = QuorumCall.untilQuorum(world, owners, request, options);
            var _ = call.result().whenComplete((answers, error) -> end(result, answers, error));
            var _ =
                result.whenComplete((answers, error) -> {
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
    InUse view = views.inUse();
    return Batch.start(
        world,
        key -> view.owners(key, operation),
        keys.stream().mapToInt(view::tokenOf).toArray(),
        callback,
        new Cancellation(),
        options);
  }

  /** Ends the connection and all hand-overs. Lookups still work with the last view. */
  @Override
  public void close() {
    closers.forEach(Runnable::run);
    views.close();
    source.close();
    handovers.forEach(HandoverRunner::interrupt);
    executor.shutdown();
  }

  void onClose(Runnable task) {
    closers.add(task);
  }

  boolean closed() {
    return views.isClosed();
  }

  /** Sends a request to this host's daemon; {@code path} is below that of the ring. */
  String request(String method, String path, Duration timeout) throws IOException {
    return source.request(method, path, timeout);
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
