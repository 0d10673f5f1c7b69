package io.ringdaemon.client;

import io.ringdaemon.client.ClientViews.Latest;
import io.ringdaemon.client.internal.DaemonAddress;
import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.DaemonFinder;
import io.ringdaemon.client.internal.DaemonTransport;
import io.ringdaemon.client.internal.HttpRegistrationApi;
import io.ringdaemon.client.internal.RegistrationApi;
import io.ringdaemon.client.internal.RegistrationRequest;
import io.ringdaemon.client.internal.Renewer;
import io.ringdaemon.client.internal.Timing;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Spread;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * This process as an instance of a ring of applications. The daemon of its host speaks for it, and
 * creates the ring on first use.
 *
 * <pre>{@code
 * try (Registration me = Registration.builder("cache").port(9000).onHandover(move).register()) {
 *   me.ready();
 *   boolean mine = me.isMine("user-17");
 * }
 * }</pre>
 *
 * <p><b>States:</b> it begins as JOINING, becomes ACTIVE in {@link #ready}, and is LEAVING during
 * {@link #leave}. If another process takes its id, for example after a network partition, the
 * registration is lost for good: it has no keys any more, and {@link #problem} says why. A process
 * that exits without leaving loses its keys after about a second, and hands over nothing.
 *
 * <p><b>Threading:</b> any thread. Daemon threads renew the registration, follow the ring and call
 * the listener.
 */
public class Registration implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Registration.class.getName());
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  /** Short, so that a registered process sees the ring soon after its daemon has restarted. */
  private static final Duration MAX_STREAM_PAUSE = Duration.ofMillis(350);

  /** How long {@link #leave} waits for a view in which this instance has no keys. */
  private static final Duration LAST_VIEW = Duration.ofSeconds(1);

  private final RingClient client;
  private final ClientViews views;
  private final OwnKeys own;
  private final Renewer renewer;
  private final Optional<HandoverRunner> handover;
  private final AtomicBoolean leaving = new AtomicBoolean();
  private final CountDownLatch left = new CountDownLatch(1);
  private final Supplier<DaemonCaller> daemon;
  private volatile Optional<Candidate> candidate = Optional.empty(); // set while this is locked

  /** Not private, and the class not final, because the starter for Spring Boot injects a proxy. */
  Registration(Link link, Renewer renewer, Optional<HandoverListener> listener) {
    this.client = link.follow.get();
    this.views = client.views();
    this.own = OwnKeys.ofRegistration(renewer.request().id(), renewer.request().incarnation());
    this.renewer = renewer;
    this.daemon = link.daemon;
    // Until the others have heard of this process, they don't send it their writes. If it fetched
    // its ranges earlier, it would miss those.
    Duration delay = link.propagationTime;
    this.handover = listener.map(one -> new HandoverRunner(views, own, this::counts, delay, one));
  }

  private void start() {
    // Without views this process can't know its keys, so it must not keep them.
    client.onClose(renewer::stop);
    client.onClose(() -> candidate.ifPresent(Candidate::leave));
    renewer.start(views.name(), this::handoverProgress, new RenewalLog());
    handover.ifPresent(client::start);
  }

  private final class RenewalLog implements Renewer.Listener {
    @Override
    public void onFailing(IOException why) {
      LOG.log(Level.WARNING, explain(why));
    }

    @Override
    public void onRecovered() {
      LOG.log(Level.INFO, "{0} is registered in ring {1} again", id(), views.name());
    }

    @Override
    public void onLost(IOException why) {
      LOG.log(Level.ERROR, explain(why));
      candidate.ifPresent(Candidate::leave);
      views.wakeAll();
    }
  }

  private String explain(IOException failure) {
    return (renewer.isLost()
            ? "%s has lost its registration in ring %s: %s"
            : "can't renew %s in ring %s: %s")
        .formatted(id(), views.name(), Failures.message(failure));
  }

  private Optional<String> renewalProblem() {
    return renewer.failure().map(this::explain);
  }

  private void advanceTo(InstanceState state) {
    if (renewer.change(state, "")) {
      renewer.sendNow();
    }
  }

  private String handoverProgress() {
    return handover.map(HandoverRunner::progress).orElse("none");
  }

  private boolean counts(Latest view) {
    return !renewer.isLost() && own.instanceIn(view).isPresent();
  }

  /** Begins the settings of a registration in {@code ring}. All of them are optional. */
  public static Builder builder(String ring) {
    return builder(ring, DaemonFinder.ofApplication(), Timing.REAL);
  }

  static Builder builder(String ring, DaemonFinder finder, Timing timing) {
    return new Builder(ring, finder, timing, () -> link(ring, finder.find(), timing));
  }

  /** Registers at the first daemon. Views may also come from the others. */
  private static Link link(String ring, List<DaemonAddress> daemons, Timing timing) {
    return new Link(
        new HttpRegistrationApi(ring, () -> new DaemonTransport(daemons.getFirst())),
        () -> {
          ClientViews views = new ClientViews(ring, timing);
          return new RingClient(views, RingSubscription.start(daemons, views, MAX_STREAM_PAUSE));
        },
        () -> new DaemonTransport(daemons.getFirst()),
        Duration.ofSeconds(1));
  }

  /** The id of this instance. The same id gets the same keys after a restart. */
  public String id() {
    return renewer.request().id();
  }

  /** Chosen at random, so that others can tell this process from an earlier one with its id. */
  public String incarnation() {
    return renewer.request().incarnation();
  }

  /**
   * The client for lookups in this ring. It is closed when this process leaves. Closing it earlier
   * ends the registration as a crash would. Its own {@code isMine}, {@code holds} and {@code
   * onHandover} are for a daemon's instance; use those of the registration instead.
   */
  public RingClient ring() {
    return client;
  }

  /**
   * Why the registration, its listener, its candidate or its view of the ring doesn't work;
   * otherwise empty.
   */
  public Optional<String> problem() {
    if (views.isClosed() && !renewer.isLost()) {
      return Optional.of(id() + " is no longer registered in ring " + views.name());
    }
    return renewalProblem()
        .or(this::whyUnhealthy)
        .or(client::problem)
        .or(() -> candidate.flatMap(Candidate::problem));
  }

  private Optional<String> whyUnhealthy() {
    return own.instanceIn(views.latest())
        .map(Instance::health)
        .filter(health -> !health.healthy())
        .map(health -> "%s is %s: %s".formatted(id(), health.status(), health.detail()));
  }

  /**
   * Whether this process handles {@code key} now, as its first owner. False for all keys once the
   * daemon's last confirmation has run out, because others then take them over. In a network
   * partition, each side still has an owner for every key.
   */
  public boolean isMine(String key) {
    Latest view = views.latest();
    return own.isFirstOwner(view, key) && isCurrent(view);
  }

  /**
   * Whether this process is among the {@link #holders} of {@code key}. Refuse to store a key
   * otherwise. Like {@link #isMine}, it is false without a valid confirmation.
   */
  public boolean holds(String key) {
    Latest view = views.latest();
    return own.isHolder(view, key) && isCurrent(view);
  }

  private boolean isCurrent(Latest view) {
    long now = views.now();
    return renewer.isConfirmed(now) && view.isFresh(now);
  }

  /** The instances to which a write of {@code key} must go; see {@link RingClient#holders}. */
  public List<Instance> holders(String key) {
    return client.holders(key);
  }

  /**
   * Calls {@code local} if this process owns {@code key}, and otherwise {@code remote} with its
   * owner. {@link KeyRouter#route} has the rules for trying again.
   */
  public <T extends @Nullable Object> T route(
      String key, KeyRouter.Local<T> local, KeyRouter.Remote<T> remote)
      throws IOException, InterruptedException {
    return router().route(key, local, remote);
  }

  /** The same for all {@link #holders} of {@code key}: see {@link KeyRouter#routeAll}. */
  public void routeAll(String key, KeyRouter.LocalWrite local, KeyRouter.RemoteWrite remote)
      throws IOException, InterruptedException {
    router().routeAll(key, local, remote);
  }

  /** For {@link #route} and {@link #routeAll} with other options. */
  public KeyRouter router() {
    return new KeyRouter(this, views);
  }

  /**
   * Makes this process a candidate for the leader of its ring, in the background. It can lead while
   * it is ACTIVE, and {@link #leave} ends its term first.
   *
   * @throws IllegalStateException it has called this before, or is leaving
   */
  public Candidate lead(LeaderTask task) throws IOException {
    return stand(options -> options.start(task));
  }

  /**
   * Like {@link #lead(LeaderTask)}.
   *
   * @param quickFailover see {@link Candidate.Builder#quickFailover}
   */
  public Candidate lead(LeaderTask task, boolean quickFailover) throws IOException {
    return stand(options -> options.quickFailover(quickFailover).start(task));
  }

  /** A candidate of the ring without a task: see {@link Candidate.Builder#start()}. */
  public Candidate lead() throws IOException {
    return stand(Candidate.Builder::start);
  }

  private interface Starter {
    Candidate start(Candidate.Builder options) throws IOException;
  }

  private synchronized Candidate stand(Starter starter) throws IOException {
    if (candidate.isPresent() || leaving.get() || views.isClosed()) {
      throw new IllegalStateException(
          candidate.isPresent()
              ? id()
                  + " is a candidate already. For a second task, use Candidate.of with another name."
              : id() + " is leaving ring " + views.name() + ", or has left");
    }
    Candidate started =
        starter.start(
            Candidate.of(views.name())
                .id(candidateId())
                .instance(id())
                .onlyWhile(() -> renewer.request().state() == InstanceState.ACTIVE)
                .ofRegistration(daemon, () -> isCurrent(views.latest())));
    candidate = Optional.of(started);
    return started;
  }

  /**
   * With the process ID, so that a restarted process needn't wait for the lease of the last one.
   */
  private String candidateId() {
    String instance = id().replaceAll("[^!-~]", "_");
    return instance.substring(0, Math.min(100, instance.length()))
        + "-"
        + ProcessHandle.current().pid();
  }

  /** Waits for a candidate that another thread is starting. */
  private synchronized Optional<Candidate> startedCandidate() {
    return candidate;
  }

  /** {@link #ready(Duration)} with 60 s. */
  public void ready() throws InterruptedException, TimeoutException {
    ready(DEFAULT_TIMEOUT);
  }

  /**
   * Waits until the listener has fetched this instance's keys, and makes the instance ACTIVE. May
   * be called again.
   *
   * @throws TimeoutException the message says why. If the listener hasn't finished, the instance
   *     stays JOINING
   * @throws IllegalStateException the registration is lost or leaves, or the listener calls this
   */
  public void ready(Duration timeout) throws InterruptedException, TimeoutException {
    checkOutsideListener("ready");
    long began = System.nanoTime();
    Predicate<Instance> healthy = one -> one.health().healthy();
    if (renewer.request().state() == InstanceState.JOINING) {
      awaitReady(() -> isShown(healthy) && hasFinished(healthy), timeout);
      advanceTo(InstanceState.ACTIVE);
    }
    awaitReady(
        () -> isShown(one -> one.state() == InstanceState.ACTIVE),
        timeout.minusNanos(System.nanoTime() - began));
  }

  private void awaitReady(BooleanSupplier condition, Duration timeout)
      throws InterruptedException, TimeoutException {
    boolean done =
        views.await(() -> renewer.isLost() || leaving.get() || condition.getAsBoolean(), timeout);
    if (renewer.isLost()) {
      throw new IllegalStateException(renewalProblem().orElseThrow());
    }
    if (leaving.get()) {
      throw new IllegalStateException(id() + " is leaving ring " + views.name() + ", or has left");
    }
    if (!done) {
      throw new TimeoutException(id() + " isn't ready in ring " + views.name() + ": " + whyLate());
    }
  }

  private boolean isShown(Predicate<Instance> condition) {
    return own.instanceIn(views.latest()).filter(condition).isPresent();
  }

  /** Whether the listener has finished a view in which this instance meets the condition. */
  private boolean hasFinished(Predicate<Instance> condition) {
    return handover.map(one -> one.finishedAs().filter(condition).isPresent()).orElse(true);
  }

  private String whyLate() {
    if (views.isClosed()) {
      return "its client is closed";
    }
    boolean busy = handover.filter(one -> !one.isIdle()).isPresent();
    return renewalProblem()
        .or(this::whyUnhealthy)
        .or(views::unreachable)
        .or(() -> handover.flatMap(HandoverRunner::problem))
        .orElse(
            busy
                ? "the hand-over listener hasn't finished"
                : "the daemon's view doesn't show it as " + renewer.request().state());
  }

  /** {@link #leave(Duration)} with 60 s. */
  public void leave() throws IOException, InterruptedException, TimeoutException {
    leave(DEFAULT_TIMEOUT);
  }

  /**
   * Ends its term if it leads, gives up all keys, waits until the listener has sent them to their
   * new holders, and removes the registration. The registration ends even if this throws. Further
   * calls only wait for the first.
   *
   * @throws TimeoutException the listener hasn't finished; the message says why
   * @throws IOException the daemon couldn't be told; it removes the instance later by itself
   * @throws IllegalStateException the listener calls this
   */
  public void leave(Duration timeout) throws IOException, InterruptedException, TimeoutException {
    checkOutsideListener("leave");
    long began = System.nanoTime();
    if (leaving.getAndSet(true)) {
      if (!left.await(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS)) {
        throw new TimeoutException(id() + " is still leaving ring " + views.name());
      }
      return;
    }
    Optional<IOException> notRemoved;
    try {
      views.wakeAll();
      startedCandidate().ifPresent(Candidate::close);
      advanceTo(InstanceState.LEAVING);
      if (!views.await(
          () -> renewer.isLost() || hasFinished(one -> one.state() == InstanceState.LEAVING),
          timeout.minusNanos(System.nanoTime() - began))) {
        throw new TimeoutException(
            id() + " left ring " + views.name() + " without handing over its keys: " + whyLate());
      }
      // Requests that are still served afterwards are routed by the last view.
      var _ =
          views.await(
              () -> renewer.isLost() || !isShown(one -> one.state() != InstanceState.LEAVING),
              LAST_VIEW);
    } finally {
      notRemoved = remove();
      left.countDown();
    }
    if (notRemoved.isPresent()) {
      throw notRemoved.get();
    }
  }

  /** Stops all threads and tells the daemon. Returns the failure, if that didn't work. */
  private Optional<IOException> remove() {
    client.close();
    try {
      renewer.remove();
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          new IOException(
              "can't remove %s from ring %s, so it stays there until it expires: %s"
                  .formatted(id(), views.name(), Failures.message(e)),
              e));
    }
  }

  private void checkOutsideListener(String method) {
    if (handover.filter(HandoverRunner::isCurrentThread).isPresent()) {
      throw new IllegalStateException(
          method + "() waits for the hand-over listener, so the listener must not call it");
    }
  }

  /** {@link #leave()}, but a failure is logged instead of thrown. */
  @Override
  public void close() {
    try {
      leave();
    } catch (IOException | TimeoutException e) {
      LOG.log(Level.WARNING, Failures.message(e));
    } catch (InterruptedException e) {
      LOG.log(Level.WARNING, "{0} was interrupted while it left ring {1}", id(), views.name());
      Thread.currentThread().interrupt();
    }
  }

  /**
   * The way to the daemon, or to a fake.
   *
   * @param follow makes a new client of the ring
   * @param daemon connects a candidate
   * @param propagationTime how long other processes may need to hear of a registration
   */
  record Link(
      RegistrationApi api,
      Supplier<RingClient> follow,
      Supplier<DaemonCaller> daemon,
      Duration propagationTime) {}

  interface Connector {
    Link connect() throws IOException;
  }

  /**
   * Settings of a registration. The daemon checks their limits in {@link #register}. It is found as
   * {@link RingClient#connect} describes.
   */
  public static final class Builder implements ConnectionOptions<Builder> {
    private final String ring;
    private final DaemonFinder finder;
    private final Timing timing;
    private final Connector connector;
    private final Map<String, String> labels = new TreeMap<>();
    private Optional<String> id = Optional.empty();
    private Optional<String> address = Optional.empty();
    private Optional<Integer> port = Optional.empty();
    private Optional<String> zone = Optional.empty();
    private Optional<Integer> weight = Optional.empty();
    private Optional<Integer> replicas = Optional.empty();
    private Optional<Spread> spread = Optional.empty();
    private Optional<Duration> ttl = Optional.empty();
    private Optional<HandoverListener> listener = Optional.empty();

    Builder(String ring, DaemonFinder finder, Timing timing, Connector connector) {
      if (ring.isEmpty()) {
        throw new IllegalArgumentException("the name of a ring can't be empty");
      }
      this.ring = ring;
      this.finder = finder;
      this.timing = timing;
      this.connector = connector;
    }

    /**
     * The id, which decides the keys. By default {@code HOSTNAME-PORT}, or without a port the first
     * {@code HOSTNAME-N} that is free.
     */
    public Builder id(String value) {
      if (value.isEmpty()) {
        throw new IllegalArgumentException("an id can't be empty");
      }
      id = Optional.of(value);
      return this;
    }

    /** The port on which others reach this process. */
    public Builder port(int value) {
      port = Optional.of(value);
      return this;
    }

    /** The host name or IP address at which others reach this process; by default the host's. */
    public Builder address(String value) {
      address = Optional.of(value);
      return this;
    }

    /** By default that of the host. */
    public Builder zone(String value) {
      zone = Optional.of(value);
      return this;
    }

    /** From 1, the default, to 32. Twice the weight gets about twice the keys. */
    public Builder weight(int value) {
      weight = Optional.of(value);
      return this;
    }

    /**
     * Adds a label, which others read with {@link Instance#labels}. All may have 1 KiB together.
     */
    public Builder label(String name, String value) {
      labels.put(name, value);
      return this;
    }

    /** How many owners a key has, from 1, the default, to 16. The ring's greatest value counts. */
    public Builder replicas(int value) {
      replicas = Optional.of(value);
      return this;
    }

    /** Where the replicas of a key lie; by default on different hosts. The widest value counts. */
    public Builder spread(Spread value) {
      spread = Optional.of(value);
      return this;
    }

    /** How long this process keeps its keys if it hangs: from 1 s to 10 min, by default 10 s. */
    public Builder ttl(Duration value) {
      ttl = Optional.of(value);
      return this;
    }

    /** Moves data when keys change hands. Its first call comes a second after registering. */
    public Builder onHandover(HandoverListener value) {
      listener = Optional.of(value);
      return this;
    }

    /**
     * Adds a daemon. The process registers at the first one, which should be that of this host.
     * Others only supply the view while it can't be reached.
     */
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

    /**
     * Registers this process as JOINING. Call {@link Registration#ready} when it can serve.
     *
     * <p>If the daemon can't be reached, or another process has the id, this keeps trying for twice
     * the ttl. That is long enough for the registration of a dead predecessor to expire. The
     * environment variable {@code RING_DAEMON_WAIT}, such as {@code 5m}, sets another time for a
     * daemon that is away or starting.
     *
     * @throws IOException the daemon has refused or not answered, or a file with a token or
     *     certificate can't be used; the message says why
     * @throws IllegalArgumentException a URL isn't one of http or https, or a variable is invalid
     */
    public Registration register() throws IOException, InterruptedException {
      Link link = connector.connect();
      var options =
          new RegistrationRequest.Options(
              address,
              port,
              zone,
              weight,
              Collections.unmodifiableMap(new TreeMap<>(labels)),
              replicas,
              spread,
              ttl);
      List<String> ids = id.isPresent() ? List.of(id.get()) : Renewer.defaultIds(hostName(), port);
      try {
        Renewer renewer =
            Renewer.register(
                link.api, timing, ids, options, finder.daemonWait(), "", this::onWaiting);
        Registration registration = new Registration(link, renewer, listener);
        registration.start();
        return registration;
      } catch (Renewer.NotRegisteredException e) {
        throw new IOException(
            "can't register %s in ring %s: %s".formatted(e.id(), ring, Failures.message(e)),
            e.getCause());
      }
    }

    private void onWaiting(IOException why) {
      LOG.log(
          Level.WARNING,
          "can't register in ring %s yet, and will keep trying: %s"
              .formatted(ring, Failures.message(why)));
    }

    /** Java's own way looks the name up in DNS, which can be slow or fail. */
    static String hostName() throws IOException {
      Path linux = Path.of("/proc/sys/kernel/hostname");
      try {
        return Files.isReadable(linux)
            ? Files.readString(linux).strip()
            : InetAddress.getLocalHost().getHostName();
      } catch (IOException e) {
        throw new IOException("can't find this host's name, so call id(): " + e.getMessage(), e);
      }
    }
  }
}
