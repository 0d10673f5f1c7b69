package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.runtime.RingChoice.Claim;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Router;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the pools and elections, or the locks, in the ring that {@link RingChoice} names, and starts
 * them again if it names another. It announces its choice in this node's instances.
 *
 * <p>The tables also run while this node grants nothing, because it may be a voter or the leader.
 *
 * <p><b>Threading:</b> confined to the loop, except for public methods. <b>Bounds:</b> three
 * timers.
 *
 * @param <V> the type of the tables
 * @param <T> what runs in the ring
 */
@SuppressWarnings("FutureReturnValueIgnored") // failures are logged, and end in a refusal
public final class ChosenRing<V extends EntryMap<?, V>, T extends ChosenRing.Running>
    implements Feature {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** A large ring changes often, so its changes are taken together. */
  private static final Duration DELAY = Duration.ofMillis(50);

  private static final Duration MAX_START = Duration.ofSeconds(6);

  /** A host may have no use for pools, so some causes are only shown this long after a refusal. */
  private static final long SHOWN_FOR = Duration.ofMinutes(1).toNanos();

  /** Completes when it has stopped. Any thread. */
  public interface Running {
    CompletionStage<Void> stop();
  }

  /**
   * What the configuration says, by the names of rings.
   *
   * @param preferred where the first entry is created
   * @param possible the rings that can have the tables on this node
   * @param fixed whether only the preferred one may be used
   */
  public record Options(Optional<String> preferred, List<String> possible, boolean fixed) {}

  /** Why this node grants nothing. {@code always}: whether it is shown without a refusal. */
  private record Refusal(String cause, String action, boolean always) {}

  private record Started<T>(String ring, RingMember member, T running) {}

  private final NodeContext node;
  private final TableKind<V> kind;
  private final Function<RingRuntime, T> starter;
  private final Map<String, RingRuntime> all = new LinkedHashMap<>(); // these and below: by key
  private final Map<String, RingMember> possible = new LinkedHashMap<>();
  private final List<String> usable;
  private final String preferred;
  private final List<SavedRing> saved;
  private final LoneGossip lone;
  private final boolean fixed;
  private final Map<String, CompletableFuture<?>> remote = new HashMap<>(); // first reads of tables
  private final List<KvStore.Watch> watches = new ArrayList<>();
  private final CompletableFuture<Void> decided = new CompletableFuture<>();
  private CompletionStage<?> starting = CompletableFuture.completedFuture(null);
  private Optional<String> kept = Optional.empty();
  private Optional<Refusal> logged = Optional.empty();
  private @Nullable PeriodicTask checks;
  private boolean checkDue;
  private boolean contacted;
  private boolean stopped;
  private volatile Optional<Started<T>> started = Optional.empty();
  private volatile Optional<Refusal> refusal = Optional.empty();
  private volatile List<Finding> leftBehind = List.of();
  private volatile long refusedAt;

  private ChosenRing(
      NodeContext node,
      Map<String, RingRuntime> rings,
      TableKind<V> kind,
      Options options,
      Function<RingRuntime, T> starter) {
    this.node = node;
    this.kind = kind;
    this.starter = starter;
    this.refusedAt = node.world().nanoTime() - SHOWN_FOR;
    this.lone = new LoneGossip(node, rings.values());
    this.fixed = options.fixed();
    this.preferred = options.preferred().map(this::keyOf).orElse("");
    Stream.concat(options.preferred().stream(), rings.keySet().stream())
        .forEach(
            name -> {
              RingRuntime ring = Objects.requireNonNull(rings.get(name));
              if (all.putIfAbsent(keyOf(name), ring) == null && options.possible().contains(name)) {
                possible.put(keyOf(name), ring.member());
              }
            });
    this.usable = possible.keySet().stream().filter(it -> !fixed || it.equals(preferred)).toList();
    // A ring that this node can't use any more matters only if something is left in it, and
    // this node could grant it again in another ring.
    this.saved =
        SavedRing.find(node, kind).stream()
            .filter(any -> !usable.isEmpty())
            .filter(it -> usable.contains(keyOf(it.name())) || !it.contents().isEmpty())
            .toList();
  }

  /** Reads the saved tables, so it blocks. So does {@code starter}, which runs off the loop. */
  public static <V extends EntryMap<?, V>, T extends Running> ChosenRing<V, T> start(
      NodeContext node,
      Map<String, RingRuntime> rings,
      TableKind<V> kind,
      Options options,
      Function<RingRuntime, T> starter) {
    ChosenRing<V, T> chosen = new ChosenRing<>(node, rings, kind, options, starter);
    NodeContext.join(node.create(chosen::begin));
    return chosen;
  }

  private CompletionStage<?> begin() {
    possible.forEach(
        (key, ring) -> {
          ring.listen(this::checkSoon);
          ring.whenLoaded().thenRun(this::checkSoon);
          if (place(key).gossip().isEmpty() && possible.size() > 1) {
            kind.keys(key)
                .forEach(table -> watches.add(place(key).store().watch(table, any -> {})));
            remote.put(key, read(key));
          }
        });
    node.gossip()
        .ifPresent(
            it ->
                it.store()
                    .firstContact()
                    .thenRun(
                        () -> {
                          contacted = true;
                          checkSoon();
                        }));
    checks = PeriodicTask.start(node.world(), INTERVAL, 0.1, this::check);
    node.world().loop().after(MAX_START, () -> decided.complete(null));
    check();
    return starting;
  }

  /** A watch doesn't tell a table that is empty from one that hasn't been read. */
  private CompletableFuture<?> read(String ring) {
    return CompletableFuture.allOf(
            kind.keys(ring).stream()
                .map(table -> place(ring).store().latest(table).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .thenRun(this::checkSoon);
  }

  private void checkSoon() {
    if (!checkDue) {
      checkDue = true;
      node.world().loop().after(DELAY, this::check);
    }
  }

  private void check() {
    checkDue = false;
    if (stopped) {
      return;
    }
    remote.replaceAll((ring, last) -> last.isCompletedExceptionally() ? read(ring) : last);
    RingChoice.Result choice = facts().decide();
    boolean informed = contacted || possible.values().stream().allMatch(RingMember::loaded);
    if (choice.claim() == Claim.USES && informed && usable.contains(choice.ring())) {
      kept = Optional.of(choice.ring());
    }
    // What only the disk says must not outweigh the peers that this node is about to meet.
    Claim claim = choice.claim() == Claim.USES && !informed ? Claim.WANTS : choice.claim();
    long announced = RingClaims.encode(choice.ring(), claim);
    for (RingRuntime ring : all.values()) {
      ring.member().lifecycler().ifPresent(it -> it.publish(kind.component(), announced));
    }
    Optional<Refusal> next = refusal(choice);
    if (next.filter(Refusal::always).isPresent() && informed && !next.equals(logged)) {
      logged = next;
      LOG.log(Level.WARNING, text(next.get()));
    }
    boolean moves = usable.contains(choice.ring()) && !runsIn(choice.ring());
    refusal =
        next.or(
            () ->
                moves
                    ? waiting("it is starting them in the ring " + nameOf(choice.ring()))
                    : Optional.empty());
    leftBehind =
        saved.stream()
            .filter(it -> !it.contents().isEmpty() && !keyOf(it.name()).equals(choice.ring()))
            .map(it -> leftBehind(it, choice.ring()))
            .toList();
    if (moves) {
      start(choice.ring());
    } else if (started.isEmpty() && usable.contains(preferred)) {
      start(preferred);
    } else if (refusal.isEmpty() && started.filter(it -> lone.waits(it.member)).isEmpty()) {
      decided.complete(null);
    }
  }

  private RingChoice facts() {
    Map<String, List<V>> tables = tables();
    Set<String> known = new HashSet<>(all.keySet());
    known.addAll(tables.keySet());
    saved.forEach(it -> known.add(keyOf(it.name())));
    node.gossip()
        .ifPresent(
            it ->
                it.store().keyValues().stream()
                    .filter(one -> one.value() instanceof RingDesc)
                    .forEach(one -> known.add(one.key().name())));
    Map<String, Ring> views = new LinkedHashMap<>();
    possible.forEach((key, ring) -> views.put(key, ring.ring()));
    Clients clients = new Clients(tables);
    List<SavedRing> mine =
        saved.stream().filter(it -> !fixed || keyOf(it.name()).equals(preferred)).toList();
    return new RingChoice(
        preferred,
        usable,
        kept,
        mine.stream().filter(SavedRing::filled).findFirst().map(it -> keyOf(it.name())),
        mine.stream().findFirst().map(it -> keyOf(it.name())),
        tables.keySet(),
        node.self(),
        RingClaims.read(views, kind.component(), node.self().name(), known, clients::ringOf));
  }

  /** The tables that have entries. Gossip also brings those of rings that this node lacks. */
  private Map<String, List<V>> tables() {
    Map<String, List<V>> tables = new HashMap<>();
    node.gossip()
        .ifPresent(
            gossip ->
                gossip.store().keyValues().stream()
                    .flatMap(it -> kind.ringOf(it.key()).stream())
                    .distinct()
                    .forEach(ring -> tables.put(ring, filled(gossip.store(), ring))));
    remote.keySet().forEach(ring -> tables.put(ring, filled(place(ring).store(), ring)));
    tables.values().removeIf(List::isEmpty);
    return tables;
  }

  private List<V> filled(KvStore store, String ring) {
    return kind.keys(ring).stream().map(store::get).filter(it -> !it.entries().isEmpty()).toList();
  }

  /** Where each node last had a client. It is only worked out if there are older releases. */
  private final class Clients {
    private final Map<String, List<V>> tables;
    private @Nullable Map<String, Map.Entry<String, Long>> latest; // ring and timestamp, by node

    Clients(Map<String, List<V>> tables) {
      this.tables = tables;
    }

    /** An entry from before the process started says nothing about its configuration. */
    String ringOf(NodeLife process) {
      if (latest == null) {
        latest = find();
      }
      Map.Entry<String, Long> seen = latest.get(process.name());
      return seen != null && seen.getValue() > process.life() / 1_000 ? seen.getKey() : "";
    }

    private Map<String, Map.Entry<String, Long>> find() {
      Map<String, Map.Entry<String, Long>> found = new HashMap<>();
      tables.forEach(
          (ring, values) ->
              values.stream()
                  .flatMap(kind.clients())
                  .forEach(
                      client ->
                          found.merge(
                              client.getKey(),
                              Map.entry(ring, client.getValue()),
                              BinaryOperator.maxBy(Map.Entry.comparingByValue()))));
      return found;
    }
  }

  private boolean runsIn(String ring) {
    return succeeded(starting.toCompletableFuture())
        && started.filter(it -> it.ring.equals(ring)).isPresent();
  }

  private static boolean succeeded(CompletableFuture<?> work) {
    return work.isDone() && !work.isCompletedExceptionally();
  }

  private void start(String ring) {
    if (!starting.toCompletableFuture().isDone()) {
      return;
    }
    if (started.isPresent()) {
      LOG.log(Level.INFO, "{0} belong to ring={1}", kind.title(), nameOf(ring));
    }
    RingRuntime runtime = Objects.requireNonNull(all.get(ring));
    starting =
        stopRunning()
            .thenRunAsync(
                () ->
                    started =
                        Optional.of(new Started<>(ring, runtime.member(), starter.apply(runtime))));
    starting.whenCompleteAsync(
        (done, failure) -> {
          if (failure == null) {
            check();
          } else {
            LOG.log(Level.ERROR, "Can't start " + kind.title(), failure);
          }
        },
        node.world().loop());
  }

  private CompletionStage<Void> stopRunning() {
    return started
        .map(it -> it.running.stop())
        .orElseGet(() -> CompletableFuture.completedFuture(null));
  }

  private Optional<Refusal> refusal(RingChoice.Result choice) {
    String ring = nameOf(choice.ring());
    String host = choice.cause().map(it -> Wording.shown(it.node().name())).orElse("");
    String other = choice.cause().map(it -> nameOf(it.ring())).orElse("");
    return switch (choice.obstacle()) {
      case NONE -> choice.claim() == Claim.WANTS ? unknownRing(choice.ring()) : Optional.empty();
      case RING_MISSING -> Optional.of(missing(choice.ring(), host));
      case OLDER_RELEASE ->
          Optional.of(
              new Refusal(
                  "they are in the ring %s, but %s runs an older release and uses the ring %s"
                      .formatted(ring, host, other),
                  "Upgrade %s, or stop its daemon.".formatted(host),
                  true));
      case RINGS_DIFFER ->
          Optional.of(
              new Refusal(
                  "there are none yet, and it would create them in the ring %s, but %s in the ring %s"
                      .formatted(ring, host, other),
                  "Give all hosts the same rings in the same order, and restart those that you changed.",
                  false));
    };
  }

  private Refusal missing(String ring, String host) {
    Optional<SavedRing> files =
        saved.stream().filter(it -> keyOf(it.name()).equals(ring)).findFirst();
    return host.isEmpty() && files.isPresent()
        ? new Refusal(
            "they are in the ring %s, which this host no longer uses for them"
                .formatted(nameOf(ring)),
            "Configure that ring as before. To give them up instead (%s), wait until no host has the ring, then delete %s and restart the daemon."
                .formatted(Wording.names(files.get().contents()), files.get().paths()),
            true)
        : new Refusal(
            "%s has them in the ring %s, which this host doesn't use for them"
                .formatted(host, nameOf(ring)),
            "Configure that ring as on %s, or finish the change on all hosts: see docs/rings.md."
                .formatted(host),
            false);
  }

  /** Before the first entry is created, this node must be sure that no other ring has one. */
  private Optional<Refusal> unknownRing(String chosen) {
    for (String key : usable) {
      RingMember ring = Objects.requireNonNull(possible.get(key));
      CompletableFuture<?> read = remote.get(key);
      boolean known =
          ring.loaded()
              && ring.clusterFound()
              && (read == null || succeeded(read))
              && (ring.majority().isEmpty()
                  || ring.decider()
                      .flatMap(it -> it.leaderAt(node.world().nanoTime()))
                      .isPresent());
      if (!known && !key.equals(chosen)) {
        return waiting("it can't tell yet whether the ring %s has any".formatted(nameOf(key)));
      }
    }
    return Optional.empty();
  }

  private static Optional<Refusal> waiting(String cause) {
    return Optional.of(
        new Refusal(cause, "If that lasts, check the ring's hosts, voters and store.", false));
  }

  private Finding leftBehind(SavedRing left, String ring) {
    return new Finding(
        Finding.Level.WARNING,
        "left behind",
        "%s were left behind in the ring %s: %s."
            .formatted(Wording.capital(kind.title()), left.name(), Wording.names(left.contents())),
        "This host uses the ring %s, and doesn't serve them.".formatted(nameOf(ring)),
        "Create again what you still need, or get them back as in docs/rings.md. Only then delete %s and restart the daemon."
            .formatted(left.paths()));
  }

  private RingStore place(String ring) {
    return Objects.requireNonNull(all.get(ring)).store();
  }

  /** A ring that isn't configured is taken to have had the default key. */
  private String keyOf(String name) {
    return node.config().rings().getOrDefault(name, Defaults.RING).storeKey(name);
  }

  private String nameOf(String key) {
    String prefix = Defaults.RING.kvstore().prefix();
    return all.containsKey(key)
        ? place(key).ring()
        : Wording.shown(key.startsWith(prefix) ? key.substring(prefix.length()) : key);
  }

  private String cause(Refusal why) {
    return "This host grants no %s, because %s.".formatted(kind.title(), why.cause);
  }

  private String text(Refusal why) {
    return cause(why) + " " + why.action;
  }

  /** Empty if no ring can have the tables. Check {@link #refuse} before anything is granted. */
  public Optional<T> running() {
    return started.map(Started::running);
  }

  /** Why a request must be refused now, and what to do; empty if it needn't be. */
  public Optional<String> refuse() {
    Optional<String> why = refusal.map(this::text);
    if (why.isPresent()) {
      refusedAt = node.world().nanoTime();
    }
    return why.or(() -> started.flatMap(it -> lone.refusal(it.member)));
  }

  /** Completes when nothing is refused for the first time, or after some seconds. */
  public CompletionStage<Void> whenDecided() {
    return decided;
  }

  @Override
  public Optional<Summary> summary() {
    List<Finding> problems = new ArrayList<>();
    refusal
        .filter(why -> why.always || node.world().nanoTime() - refusedAt < SHOWN_FOR)
        .map(
            why ->
                new Finding(
                    Finding.Level.WARNING,
                    "refused",
                    cause(why),
                    "Its clients are refused, so that nothing has two holders.",
                    why.action))
        .ifPresent(problems::add);
    problems.addAll(leftBehind);
    return problems.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Ring of " + kind.title(), "/docs/rings.md", problems));
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.supplyAsync(
            () -> {
              stopped = true;
              Objects.requireNonNull(checks).stop();
              watches.forEach(KvStore.Watch::cancel);
              return starting;
            },
            node.world().loop())
        .thenCompose(last -> last.handle((done, failure) -> ""))
        .thenCompose(any -> stopRunning());
  }
}
