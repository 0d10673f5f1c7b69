package io.ringdaemon.lifecycle;

import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.ring.RingWatcher;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.World;
import io.ringdaemon.token.RandomTokens;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** One life of an instance in a {@link SharedRing}: started at once, ended by kill or leave. */
final class Life {
  /** What survives a kill. */
  static final class Disk implements TokenStore {
    Optional<Tokens> tokens = Optional.empty();
    ReadOnly readOnly = ReadOnly.NEVER;
    long level;
    boolean full;
    boolean damaged;
    int attempts;

    /** Writing ends with this. */
    CompletableFuture<Void> written = CompletableFuture.completedFuture(null);

    @Override
    public CompletionStage<Optional<SavedInstance>> load() {
      if (damaged) {
        return CompletableFuture.failedFuture(new IOException("no tokens in here"));
      }
      return CompletableFuture.completedFuture(
          tokens.map(saved -> new SavedInstance(saved, readOnly, level, Optional.empty())));
    }

    @Override
    public CompletionStage<Void> save(SavedInstance instance) {
      attempts++;
      if (full) {
        return CompletableFuture.failedFuture(new IOException("disk full"));
      }
      tokens = Optional.of(instance.tokens());
      readOnly = instance.readOnly();
      level = instance.protocolLevel();
      return written;
    }
  }

  final VirtualTime time;
  final VirtualTime.Node node;
  final SharedRing ring;
  final String id;
  final long life;
  final RingWatcher watcher;
  final Lifecycler lifecycler;
  final List<String> journal = new ArrayList<>();
  final List<InstanceState> states = new ArrayList<>(List.of(InstanceState.PENDING));
  final Disk disk;

  Life(
      VirtualTime time,
      SharedRing ring,
      String id,
      Disk disk,
      Liveness liveness,
      UnaryOperator<LifecyclerConfig> settings) {
    this.time = time;
    this.ring = ring;
    this.id = id;
    this.disk = disk;
    node = time.node();
    life = time.now().toEpochMilli();
    watcher =
        new RingWatcher(
            node.world(),
            new RingOptions("test", 1, false, Duration.ofMinutes(1)),
            ring.from(node),
            SharedRing.KEY,
            liveness);
    World world = node.world();
    lifecycler =
        new Lifecycler(
            new World(world.clock(), new StateRecorder(), world.chance()),
            settings.apply(config(id, life)),
            ring.from(node),
            SharedRing.KEY,
            watcher,
            liveness,
            disk,
            new RandomTokens(node.world().chance()),
            Metrics.noop(),
            (kind, text) -> journal.add(kind + ": " + text));
    node.execute(lifecycler::start);
  }

  /** Records each change of the state after the task that made it. */
  private final class StateRecorder implements Loop {
    private Runnable recorded(Runnable task) {
      return () -> {
        task.run();
        if (state() != states.get(states.size() - 1)) {
          states.add(state());
        }
      };
    }

    @Override
    public boolean inside() {
      return node.inside();
    }

    @Override
    public long nanoTime() {
      return node.nanoTime();
    }

    @Override
    public void execute(Runnable task) {
      node.execute(recorded(task));
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
      return node.after(delay, recorded(task));
    }
  }

  /** Four tokens, observed for a second, a heartbeat each five. */
  static LifecyclerConfig config(String id, long life) {
    return new LifecyclerConfig(
        id,
        id + ":80",
        "zone-" + id,
        new NodeLife("node-" + id, life),
        4,
        Duration.ofSeconds(1),
        Duration.ofSeconds(5),
        Duration.ofSeconds(2),
        true);
  }

  /** The same, but leaving doesn't remove it from the ring. */
  static LifecyclerConfig kept(LifecyclerConfig config) {
    return new LifecyclerConfig(
        config.instanceId(),
        config.addr(),
        config.zone(),
        config.node(),
        config.numTokens(),
        config.observePeriod(),
        config.heartbeatPeriod(),
        config.aloneAfter(),
        false);
  }

  InstanceState state() {
    return lifecycler.phase().state();
  }

  Optional<InstanceDesc> entry() {
    return ring.value().instance(id);
  }

  InstanceDesc present() {
    return entry().orElseThrow(() -> new AssertionError(id + " is not in the ring"));
  }

  void runUntil(InstanceState state) {
    time.runUntil(Duration.ofMinutes(10), () -> state() == state);
    time.runFor(Duration.ZERO); // the rest of that moment
  }

  /** Runs {@code work} on the loop and returns its stage. */
  <T> CompletableFuture<T> on(Function<Lifecycler, CompletionStage<T>> work) {
    CompletableFuture<T> done = new CompletableFuture<>();
    node.execute(() ->
        work.apply(lifecycler)
            .whenComplete((value, error) -> {
              if (error == null) {
                done.complete(value);
              } else {
                done.completeExceptionally(error);
              }
            }));
    return done;
  }

  /** Runs {@code work} on the loop. */
  void run(Consumer<Lifecycler> work) {
    node.execute(() -> work.accept(lifecycler));
  }

  void runFor(Duration duration) {
    time.runFor(duration);
  }
}
