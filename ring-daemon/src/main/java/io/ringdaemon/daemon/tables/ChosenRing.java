package io.ringdaemon.daemon.tables;

import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.tables.RingRefusals.Refusal;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.table.KeeperTimer;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.http.Router;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Runs the pools and elections, or the locks, in the ring that {@link RingChooser} names, and
 * starts them again if it names another. While it grants nothing, {@link RingRefusals} says why.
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

  /** Completes when it has stopped. Any thread. */
  public interface Running {
    CompletionStage<Void> stop();
  }

  /**
   * What the configuration says, by the names of rings.
   *
   * @param preferred where the first entry is created, unless {@link UnvotedRings} objects
   * @param possible the rings that can have the tables on this node
   * @param fixed whether only the preferred one may be used
   */
  public record Options(Optional<String> preferred, List<String> possible, boolean fixed) {}

  private record Started<T>(String ring, RingMember member, T running) {}

  private final NodeContext node;
  private final TableKind<V> kind;
  private final Function<RingRuntime, T> starter;
  private final RingChooser<V> chooser;
  private final RingRefusals refusals;
  private final LoneGossip lone;
  private final KeeperTimer checks;
  private final CompletableFuture<Void> decided = new CompletableFuture<>();
  private CompletionStage<?> starting = CompletableFuture.completedFuture(null);
  private Optional<Refusal> logged = Optional.empty();
  private boolean checkDue;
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
    this.refusedAt = node.world().nanoTime() - RingRefusals.SHOWN_FOR;
    this.lone = new LoneGossip(node, rings.values());
    this.chooser =
        new RingChooser<>(
            node,
            rings,
            kind,
            options.preferred(),
            options.possible(),
            options.fixed(),
            this::checkSoon);
    this.checks = new KeeperTimer(node.world().loop(), () -> INTERVAL, this::isBusy, this::check);
    this.refusals = new RingRefusals(kind.title(), chooser);
  }

  /** Reads the saved tables, so it blocks. So does {@code starter}, which runs off the loop. */
  public static <V extends EntryMap<?, V>, T extends Running> ChosenRing<V, T> start(
      NodeContext node,
      Map<String, RingRuntime> rings,
      TableKind<V> kind,
      Options options,
      Function<RingRuntime, T> starter) {
    ChosenRing<V, T> chosen = new ChosenRing<>(node, rings, kind, options, starter);
    node.threads().await(node.create(chosen::begin));
    return chosen;
  }

  private CompletionStage<?> begin() {
    chooser.watch(checks::wake);
    checks.start();
    node.world().loop().after(MAX_START, () -> decided.complete(null));
    check();
    return starting;
  }

  /** A node with several possible rings must see soon in which of them entries appear. */
  private boolean isBusy() {
    return chooser.hasChoice() || refusal.isPresent() || !decided.isDone();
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
    RingChoice.Result choice = chooser.decide();
    chooser.announce(choice);
    Optional<Refusal> next = refusals.of(choice);
    if (next.filter(Refusal::always).isPresent() && chooser.isInformed() && !next.equals(logged)) {
      logged = next;
      LOG.log(Level.WARNING, refusals.text(next.get()));
    }
    boolean moves = chooser.isUsable(choice.ring()) && !runsIn(choice.ring());
    refusal = moves && next.isEmpty() ? Optional.of(refusals.starting(choice.ring())) : next;
    leftBehind = refusals.leftBehind(choice.ring());
    if (moves) {
      start(choice.ring());
    } else if (started.isEmpty() && chooser.isUsable(chooser.preferred())) {
      start(chooser.preferred());
    } else if (refusal.isEmpty() && started.filter(it -> lone.waits(it.member)).isEmpty()) {
      decided.complete(null);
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
      LOG.log(
          Level.INFO,
          "The {0} belong to the ring {1}. ring={1}",
          kind.title(),
          chooser.nameOf(ring));
    }
    RingRuntime runtime = chooser.runtime(ring);
    starting =
        stopRunning()
            .thenRunAsync(
                () ->
                    started =
                        Optional.of(new Started<>(ring, runtime.member(), starter.apply(runtime))),
                node.threads().each("start-tables"));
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

  /** Empty if no ring can have the tables. Check {@link #refuse} before anything is granted. */
  public Optional<T> running() {
    return started.map(Started::running);
  }

  /** Why a request must be refused now, and what to do; empty if it needn't be. */
  public Optional<String> refuse() {
    Optional<String> why = refusal.map(refusals::text);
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
        .filter(why -> why.always() || node.world().nanoTime() - refusedAt < RingRefusals.SHOWN_FOR)
        .map(refusals::finding)
        .ifPresent(problems::add);
    problems.addAll(leftBehind);
    return problems.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Ring of " + kind.title(), "/docs/add-ring.md", problems));
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.supplyAsync(
            () -> {
              stopped = true;
              checks.stop();
              chooser.stop();
              return starting;
            },
            node.world().loop())
        .thenCompose(last -> last.handle((done, failure) -> ""))
        .thenCompose(any -> stopRunning());
  }
}
