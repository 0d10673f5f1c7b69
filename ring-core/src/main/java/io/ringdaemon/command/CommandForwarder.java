package io.ringdaemon.command;

import io.ringdaemon.command.CommandProtocol.Directive;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.internal.UnknownOutcomeException;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.RingWatcher;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.time.internal.WorkQueue;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Forwards commands to a ring's leader: passes events to a {@link CommandProtocol} and executes its
 * directives over a {@link Courier}. Confined to the loop. <b>Bounds:</b> the protocol's.
 */
public final class CommandForwarder<C extends Command, T>
    implements CommandProtocol.ClusterView<C> {
  private static final int LARGE_RESULT = 1 << 20;

  /** Executes commands on this node. */
  public interface Executor<C, T> {
    /** The version of the value that the commands change. */
    String version();

    /**
     * The instance whose node must execute the command; empty if any node can. {@code epoch} is the
     * highest known epoch.
     */
    Optional<Instance> writer(C command, long epoch);

    /**
     * Whether each node executes its own commands for now, because a store keeps their changes
     * apart.
     */
    default boolean runsOnAnyNode() {
      return false;
    }

    /** Executes the command. Fails only if the store does. */
    CompletionStage<Result<T>> execute(Request<C> request);

    /** Merges the result of a command that another node executed. */
    CompletionStage<?> mergeResult(Request<C> request, Result<T> result);
  }

  private final World world;
  private final RingWatcher watcher;
  private final Supplier<Optional<Leadership>> leadership;
  private final Courier courier;
  private final Executor<C, T> executor;
  private final CommandCodec<C, T> codec;
  private final NodeLife self;
  private final String topic;
  private final CommandProtocol<C, T> protocol;
  private final Map<String, CompletableFuture<Result<T>>> waiting = new HashMap<>();
  private final Map<String, C> commands = new HashMap<>(); // of those that are waiting
  private final Metrics metrics;
  private final ToLongFunction<T> memory;
  private final LongAdder malformed;
  private final WorkQueue work;
  private final Set<String> queued =
      new HashSet<>(); // the ids of other nodes' requests in that queue
  private boolean stopped;
  private boolean tickScheduled;
  private boolean expiryScheduled;

  /**
   * Creates a forwarder and starts to answer other nodes.
   *
   * @param key the key that the commands change in the store
   * @param watcher watches the ring whose leader executes the commands
   * @param memory returns the approximate memory that an effect takes
   */
  public CommandForwarder(
      World world,
      String key,
      NodeLife self,
      RingWatcher watcher,
      Supplier<Optional<Leadership>> leadership,
      Courier courier,
      Executor<C, T> executor,
      CommandCodec<C, T> codec,
      ToLongFunction<T> memory,
      Metrics metrics) {
    this.world = world;
    this.work = WorkQueue.of(world.loop());
    this.watcher = watcher;
    this.leadership = leadership;
    this.courier = courier;
    this.executor = executor;
    this.codec = codec;
    this.protocol = new CommandProtocol<>(memory);
    this.self = self;
    this.topic = Courier.topic("change", key);
    this.metrics = metrics;
    this.memory = memory;
    String ring = watcher.ring().name();
    this.malformed =
        metrics.counter(
            "ring_daemon_change_malformed_messages_total",
            "Messages about changes that were dropped because they are not ours",
            "name",
            ring);
    metrics.gauge(
        "ring_daemon_change_forgotten_results",
        "Results of changes forgotten early because there were too many",
        protocol::forgottenResults,
        "name",
        ring);
    courier.receive(topic, this::received);
  }

  /**
   * Sends a command to the leader. Completes when this node's store contains the result. Fails with
   * {@code TimeoutException} within 4 s if the command may or may not have been executed.
   */
  public CompletionStage<Result<T>> submit(Request<C> request) {
    CompletableFuture<Result<T>> pending = waiting.get(request.id());
    if (pending != null) {
      return request.command().equals(commands.get(request.id()))
          ? pending
          : CompletableFuture.completedFuture(
              Result.refused(version(), "this id stands for another change that is under way"));
    }
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    waiting.put(request.id(), answer);
    commands.put(request.id(), request.command());
    var _ = answer.whenComplete((result, failure) -> commands.remove(request.id()));
    execute(protocol.submit(request, world.nanoTime(), this));
    return answer;
  }

  /** Stops answering other nodes. */
  public void stop() {
    stopped = true;
    courier.stopReceiving(topic);
  }

  private void received(NodeLife from, byte[] bytes) {
    CommandMessage<C, T> message;
    try {
      message = codec.decode(bytes);
    } catch (MalformedValueException refused) {
      malformed.increment();
      return;
    }
    if (message instanceof CommandMessage.Ask<C, T> ask) {
      enqueue(from, ask, bytes.length);
    } else {
      execute(protocol.onMessage(from, message, world.nanoTime(), this));
    }
  }

  /**
   * A request that the queue refuses is dropped, like a lost message. A refusal could be wrong,
   * because an earlier copy of the request may have been executed.
   */
  private void enqueue(NodeLife from, CommandMessage.Ask<C, T> ask, int bytes) {
    String id = ask.request().id();
    if (!queued.add(id)) {
      execute(new Directive.Send<>(from, new CommandMessage.Accepted<>(id)));
      return;
    }

    C command = ask.request().command();
    long givesUpAt = world.nanoTime() + CommandProtocol.CLIENT_TIMEOUT.toNanos();
    var _ =
        work.call(
                new Ticket(Lane.valueOf(command.lane()), command.holder(), bytes, command.isEnd()),
                () -> world.nanoTime() - givesUpAt > 0,
                () -> {
                  if (!stopped) {
                    execute(protocol.onMessage(from, ask, world.nanoTime(), this));
                  }
                  return id;
                })
            .whenComplete((begun, failure) -> {
              queued.remove(id);
              if (failure instanceof CompletionException bug) { // the loop counts and logs it
                world
                    .loop()
                    .execute(() -> {
                      throw bug;
                    });
              }
            });
  }

  private void execute(List<Directive<C, T>> todo) {
    assert world.loop().inside() : "outside the loop";
    todo.forEach(this::execute);
    if (protocol.busy() && !tickScheduled) {
      tickScheduled = true;
      world.loop().after(CommandProtocol.TICK, this::tick);
    }
    if (!expiryScheduled) {
      expireResults();
    }
  }

  /** Otherwise the results of a burst of commands would take memory until the next command. */
  private void expireResults() {
    expiryScheduled = protocol.expireResults(world.nanoTime());
    if (expiryScheduled) {
      world.loop().after(RecentResults.RETENTION, this::expireResults);
    }
  }

  private void tick() {
    tickScheduled = false;
    execute(protocol.onTick(world.nanoTime(), this));
  }

  private void execute(Directive<C, T> directive) {
    switch (directive) {
      case Directive.Send<C, T> send -> {
        byte[] message = codec.encode(sendable(send));
        if (send.message() instanceof CommandMessage.Ask) {
          courier.request(send.to(), topic, message);
        } else {
          courier.send(send.to(), topic, message);
        }
      }
      case Directive.Execute<C, T> execute -> execute(execute.request());
      case Directive.ApplyForLeader<C, T> apply -> {
        Request<C> request = apply.request();
        var _ =
            result(request)
                .thenAccept(
                    done -> execute(protocol.onAppliedForLeader(request, done, world.nanoTime())));
      }
      case Directive.MergeResult<C, T> merge -> {
        var _ =
            executor
                .mergeResult(merge.request(), merge.result())
                .whenComplete((done, failure) -> executed(merge.request().id(), merge.result()));
      }
      case Directive.MergeAndAnswer<C, T> forwarded -> {
        var _ =
            executor
                .mergeResult(forwarded.request(), forwarded.result())
                .whenComplete(
                    (done, failure) -> answer(forwarded.request().id(), forwarded.result()));
      }
      case Directive.Answer<C, T> answer -> answer(answer.id(), answer.result());
      case Directive.Timeout<C, T> timeout -> {
        count("answered", "sent to clients", "timeout");
        Optional.ofNullable(waiting.remove(timeout.id()))
            .ifPresent(future ->
                future.completeExceptionally(new TimeoutException("nobody answered in time")));
      }
    }
  }

  /**
   * A node repeats its request while a large result travels. That isn't encoded again each time.
   */
  private CommandMessage<C, T> sendable(Directive.Send<C, T> send) {
    return send.message() instanceof CommandMessage.Completed<C, T> completed
            && courier.isBusy(send.to(), topic)
            && completed.result().effect().map(memory::applyAsLong).orElse(0L) > LARGE_RESULT
        ? new CommandMessage.Accepted<>(completed.id())
        : send.message();
  }

  private void execute(Request<C> request) {
    var _ = result(request).thenAccept(done -> executed(request.id(), done));
  }

  /** Never fails: an error of the store becomes a refusal, unless it may have been written. */
  private CompletionStage<Result<T>> result(Request<C> request) {
    return executor
        .execute(request)
        .exceptionally(failure ->
            Failures.unwrapped(failure) instanceof UnknownOutcomeException
                ? Result.unknown(version(), "the store didn't confirm it")
                : Result.refused(version(), "the store refused it: " + failure.getMessage()));
  }

  private void executed(String id, Result<T> result) {
    count(
        "carried_out",
        "executed here, for clients or as the leader",
        result.outcome().name().toLowerCase(Locale.ROOT));
    execute(protocol.onExecuted(id, result, world.nanoTime(), this));
  }

  private void answer(String id, Result<T> result) {
    count("answered", "sent to clients", result.outcome().name().toLowerCase(Locale.ROOT));
    Optional.ofNullable(waiting.remove(id)).ifPresent(future -> future.complete(result));
  }

  private void count(String event, String help, String outcome) {
    metrics
        .counter(
            "ring_daemon_changes_" + event + "_total",
            "Changes " + help + ", by outcome",
            "name",
            watcher.ring().name(),
            "outcome",
            outcome)
        .increment();
  }

  /** During a lapse too. The tables then let commands wait. */
  @Override
  public boolean selfLeads() {
    return leadership
        .get()
        .filter(now -> now.selfLeads(world.nanoTime()) || now.isLapsed(world.nanoTime()))
        .isPresent();
  }

  @Override
  public long epoch() {
    return leadership.get().map(Leadership::epoch).orElse(0L);
  }

  @Override
  public Optional<NodeLife> leader() {
    return leadership
        .get()
        .flatMap(now -> now.leaderAt(world.nanoTime()))
        .flatMap(leader -> watcher.ring().instance(leader.instanceId()))
        .flatMap(this::remoteNode);
  }

  private Optional<NodeLife> remoteNode(Instance instance) {
    NodeLife node = instance.desc().origin().node();
    return node.known() && !node.equals(self) ? Optional.of(node) : Optional.empty();
  }

  @Override
  public String version() {
    return executor.version();
  }

  @Override
  public Optional<NodeLife> writer(C command) {
    return executor.writer(command, epoch()).flatMap(this::remoteNode);
  }

  @Override
  public boolean writerIsDead(C command) {
    return executor
        .writer(command, epoch())
        .filter(instance -> instance.health().reason().equals(Optional.of(Health.Reason.DEAD)))
        .flatMap(this::remoteNode)
        .isPresent();
  }
}
