package io.ringdaemon.client;

import io.ringdaemon.client.internal.DaemonFinder;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.client.internal.RegistrationApi;
import io.ringdaemon.client.internal.RegistrationRequest;
import io.ringdaemon.client.internal.Renewer;
import io.ringdaemon.client.internal.Timing;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.model.Spread;
import io.ringdaemon.model.TokenConflicts;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;

/**
 * A ring of applications for unit tests. It needs no daemon and no sockets, and places keys exactly
 * as a daemon would. Its registrations and clients are the real classes.
 *
 * <pre>{@code
 * try (FakeRing ring = new FakeRing("cache", 2, Spread.HOSTS)) {
 *   Registration me = ring.register("a", listener);
 *   me.ready();
 *   ring.add("b");
 *   ring.settle();   // the listener has now handed over what b holds
 * }
 * }</pre>
 *
 * <p>A change has reached all clients when its method returns. Time stands still, so nothing
 * expires. Of the registrations that call {@link Registration#lead}, one leads within a moment.
 *
 * <p><b>Threading:</b> any thread. Hand-over listeners run on their own threads, as always. Other
 * listeners run on the thread that made the change, while the ring is locked.
 */
public final class FakeRing implements AutoCloseable {
  private static final Timing STANDING_STILL = new Timing(() -> 0, UnaryOperator.identity());
  private static final Duration VALID = Duration.ofSeconds(10);
  private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(60);
  private static final String FAILED = "failed by the test";

  private final String name;
  private final int replicas;
  private final Spread spread;
  private final Map<String, InstanceDesc> entries = new TreeMap<>(); // guarded by this
  private final List<Follower> followers = new CopyOnWriteArrayList<>();
  private final FakeElectionApi election = new FakeElectionApi(this::showLeader);
  private long added; // guarded by this; numbers the incarnations of added instances
  private Ring view; // guarded by this
  private boolean closed; // guarded by this

  private record Follower(RingClient client, String selfId) {}

  /** The ring "test", with one replica. */
  public FakeRing() {
    this("test", 1, Spread.HOSTS);
  }

  /** Registrations can raise {@code replicas} and widen {@code spread}. */
  public FakeRing(String name, int replicas, Spread spread) {
    this.name = name;
    this.replicas = replicas;
    this.spread = spread;
    RingOptions options = RingOptions.ofApplications(name, replicas, spread);
    this.view = Ring.of(options, RingDesc.EMPTY.version(), Instant.EPOCH, List.of());
    FakeRules.announce(FakeRing.class, "leads, and has a ring of its own");
  }

  /** Adds an ACTIVE instance, on a host of its own. */
  public void add(String id) {
    instance(id).add();
  }

  /** Begins an instance with other settings; {@link NewInstance#add} adds it. */
  public NewInstance instance(String id) {
    return new NewInstance(id);
  }

  /** An instance without a process behind it. */
  public final class NewInstance {
    private final String id;
    private final Map<String, String> labels = new TreeMap<>();
    private String host;
    private Optional<String> address = Optional.empty();
    private String zone = "";
    private int weight = 1;
    private InstanceState state = InstanceState.ACTIVE;

    private NewInstance(String id) {
      this.id = id;
      this.host = id;
    }

    /** By default the id. */
    public NewInstance host(String value) {
      host = value;
      return this;
    }

    /** For example {@code 10.0.0.5:9000}; by default the host. */
    public NewInstance address(String value) {
      address = Optional.of(value);
      return this;
    }

    public NewInstance zone(String value) {
      zone = value;
      return this;
    }

    public NewInstance label(String name, String value) {
      labels.put(name, value);
      return this;
    }

    public NewInstance weight(int value) {
      weight = value;
      return this;
    }

    /** JOINING, ACTIVE or LEAVING; by default ACTIVE. */
    public NewInstance state(InstanceState value) {
      if (!Renewer.STATES.contains(value)) {
        throw new IllegalArgumentException("the state must be one of " + Renewer.STATES);
      }
      state = value;
      return this;
    }

    /** Adds it as a new process. That replaces one with the same id. */
    public void add() {
      FakeRules.checkInstance(name, id, zone, labels);
      synchronized (FakeRing.this) {
        var process =
            new Registrant("added-" + ++added, 0, zone, weight, replicas, spread, labels, false);
        put(entry(id, host, address.orElse(host), process).withState(state));
      }
    }
  }

  /**
   * Removes an instance without a hand-over. If it is a registration, that is lost.
   *
   * @throws NoSuchElementException there is no such instance
   */
  public synchronized void remove(String id) {
    entries.remove(existing(id).id());
    publish();
  }

  /**
   * Makes an instance {@code failing}, as if its process had died. Others get its keys, and a new
   * process can take its id.
   *
   * @throws NoSuchElementException there is no such instance
   */
  public synchronized void fail(String id) {
    InstanceDesc entry = existing(id);
    put(entry.withOrigin(new InstanceDesc.Origin(entry.origin().node(), FAILED)));
  }

  /** Registers a process on a host of its own. It is JOINING until it calls {@code ready}. */
  public Registration register(String id, HandoverListener listener)
      throws IOException, InterruptedException {
    return registration(id).onHandover(listener).register();
  }

  /** The settings of a registration on a host of its own. Those of daemons and TLS are ignored. */
  public Registration.Builder registration(String id) {
    return registration(id, id);
  }

  /** The same on the given host. If a healthy instance has the id, registering fails at once. */
  public Registration.Builder registration(String id, String host) {
    return new Registration.Builder(
            name,
            DaemonFinder.ofApplication(),
            STANDING_STILL,
            () ->
                new Registration.Link(
                    new FakeApi(host), this::client, () -> election, Duration.ZERO))
        .id(id);
  }

  /** A client that only looks up keys. */
  public RingClient client() {
    return client("");
  }

  /** A client whose daemon has the instance {@code selfId}, as in a ring of daemons. */
  public synchronized RingClient client(String selfId) {
    checkOpen();
    RingClient client = new RingClient(new ClientViews(name, STANDING_STILL), new NoDaemon());
    Follower follower = new Follower(client, selfId);
    followers.add(follower);
    show(follower);
    return client;
  }

  /** {@link #settle(Duration)} with 60 s. */
  public void settle() throws InterruptedException, TimeoutException {
    settle(SETTLE_TIMEOUT);
  }

  /**
   * Waits until all hand-over listeners have finished the latest view.
   *
   * @throws TimeoutException one hasn't; the message has its last error
   */
  public void settle(Duration timeout) throws InterruptedException, TimeoutException {
    long began = System.nanoTime();
    Ring settled;
    do { // again if a listener or another thread has changed the ring meanwhile
      settled = current();
      for (Follower follower : followers) {
        follower.client.awaitHandovers(timeout.minusNanos(System.nanoTime() - began));
      }
    } while (!settled.equals(current()));
  }

  /** Takes the lock, so that the view has reached all clients. */
  private synchronized Ring current() {
    return view;
  }

  /** Closes all clients, and so ends all registrations without a hand-over. */
  @Override
  public synchronized void close() {
    closed = true;
    followers.forEach(follower -> follower.client.close());
    followers.clear();
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the fake ring " + name + " is closed");
    }
  }

  private InstanceDesc existing(String id) {
    InstanceDesc entry = entries.get(id);
    if (entry == null) {
      throw new NoSuchElementException("ring " + name + " has no instance " + id);
    }
    return entry;
  }

  private InstanceDesc entry(String id, String host, String address, Registrant process) {
    return InstanceDesc.of(id, address, "")
        .withTokens(process.tokens(name, id))
        .withOrigin(new InstanceDesc.Origin(new NodeLife(host, 0), ""))
        .withRegistrant(process);
  }

  private void put(InstanceDesc entry) {
    checkOpen();
    entries.put(entry.id(), entry);
    publish();
  }

  private void publish() {
    int mostReplicas = replicas;
    Spread widest = spread;
    for (InstanceDesc entry : entries.values()) {
      Registrant process = entry.registrant().orElseThrow();
      mostReplicas = Math.max(mostReplicas, process.replicas());
      widest = process.spread().compareTo(widest) > 0 ? process.spread() : widest;
    }
    Map<String, Tokens> owned = TokenConflicts.owned(entries.values());
    List<Instance> instances = new ArrayList<>();
    for (InstanceDesc entry : entries.values()) {
      String zone = entry.registrant().orElseThrow().zone();
      boolean byHost = widest == Spread.HOSTS || (widest == Spread.ZONES && zone.isEmpty());
      instances.add(
          new Instance(
              entry.withZone(byHost ? entry.origin().node().name() : zone),
              owned.getOrDefault(entry.id(), Tokens.NONE),
              health(entry),
              Instant.EPOCH,
              false));
    }
    RingOptions options = RingOptions.ofApplications(name, mostReplicas, widest);
    view = Ring.of(options, RingDesc.of(entries.values()).version(), Instant.EPOCH, instances);
    followers.removeIf(follower -> follower.client.closed());
    followers.forEach(this::show);
    notifyAll();
  }

  private static Health health(InstanceDesc entry) {
    String failure = entry.origin().failingCheck();
    Optional<Health.Reason> reason =
        failure.isEmpty() ? Optional.empty() : Optional.of(Health.Reason.CHECK);
    return new Health(failure.isEmpty(), reason, Instant.EPOCH, failure);
  }

  private synchronized void showLeader() {
    followers.forEach(this::show);
  }

  private void show(Follower follower) {
    RingState state = new RingState(view, election.leader(), follower.selfId, Duration.ZERO);
    follower.client.views().update(state, false);
  }

  private static final class NoDaemon implements RingSource {
    @Override
    public String request(String method, String path, Duration timeout) throws IOException {
      throw new IOException("a fake ring has no daemon");
    }

    @Override
    public void close() {}
  }

  /** Answers one registration as the daemon of {@code host} would. */
  private final class FakeApi implements RegistrationApi {
    private final String host;

    FakeApi(String host) {
      this.host = host;
    }

    @Override
    public Confirmation put(RegistrationRequest request) throws RefusedException {
      synchronized (FakeRing.this) {
        if (request.registeredAt().isEmpty()) {
          register(request);
        }
        InstanceDesc entry = own(request);
        if (Renewer.isLater(request.state(), entry.state())) {
          FakeRing.this.put(entry.withState(request.state()));
        }
        return new Confirmation(Instant.EPOCH.toString(), entry.addr(), VALID);
      }
    }

    private void register(RegistrationRequest request) throws RefusedException {
      InstanceDesc holder = entries.get(request.id());
      if (holder != null && health(holder).healthy()) {
        // Without the type of a taken id, because waiting for it would never end here.
        throw new RefusedException(409, "", "Another process has this id. Call fail() first.");
      }
      RegistrationRequest.Options options = request.options();
      Registrant process;
      try {
        FakeRules.checkInstance(name, request.id(), options.zone().orElse(""), options.labels());
        FakeRules.checkOptions(options);
        process =
            new Registrant(
                request.incarnation(),
                0,
                options.zone().orElse(""),
                options.weight().orElse(1),
                options.replicas().orElse(replicas),
                options.spread().orElse(spread),
                options.labels(),
                false);
      } catch (IllegalArgumentException e) {
        throw new RefusedException(400, "", String.valueOf(e.getMessage()));
      }
      String at = options.address().orElse(host);
      String address =
          options
              .port()
              .map(port -> (at.contains(":") ? "[" + at + "]" : at) + ":" + port)
              .orElse(at);
      FakeRing.this.put(entry(request.id(), host, address, process).withState(request.state()));
    }

    private InstanceDesc own(RegistrationRequest request) throws RefusedException {
      InstanceDesc entry = entries.get(request.id());
      if (entry == null
          || !entry.registrant().orElseThrow().incarnation().equals(request.incarnation())) {
        throw new RefusedException(
            409, RefusedException.ID_TAKEN, "The test has removed or replaced this instance.");
      }
      return entry;
    }

    /** Nothing expires here, so this waits until the registration is lost or stopped. */
    @Override
    public Confirmation renew(RegistrationRequest request, String handover)
        throws RefusedException, InterruptedException {
      synchronized (FakeRing.this) {
        while (true) {
          own(request);
          FakeRing.this.wait();
        }
      }
    }

    @Override
    public void stopRenewing() {} // interrupting the thread is enough

    @Override
    public void delete(RegistrationRequest request) throws RefusedException {
      synchronized (FakeRing.this) {
        remove(own(request).id());
      }
    }
  }
}
