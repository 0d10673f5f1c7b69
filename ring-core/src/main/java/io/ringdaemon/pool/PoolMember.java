package io.ringdaemon.pool;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.LeaderCommands;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.pool.PoolCodec.LeaderRequest;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * One node's part in the pools of a ring. It passes requests to the leader's {@link PoolKeeper}.
 *
 * <p>A renewal that changes nothing waits here for up to two seconds before it is passed on. If
 * gossip shows a change for that worker meanwhile, it is passed on at once. So workers ask seldom,
 * and still hear of a change quickly.
 *
 * <p><b>Threading:</b> confined to the loop, except for methods that say otherwise. <b>Bounds:</b>
 * one entry for each request that waits.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the answers carry every failure
public final class PoolMember {
  /** The first {@link io.ringdaemon.model.InstanceDesc#PROTOCOL} with pools. */
  private static final long KNOWS_POOLS = 5;

  /** A request is repeated this long, which outlasts a planned change of leader. */
  private static final long PATIENCE = 2_000;

  private static final Duration RETRY = Duration.ofMillis(250);

  /**
   * A voter stores a version before the leader may tell it to workers. If the leader's answer is
   * older than this node's copy, the renewal is repeated with this pause, for {@link
   * #CATCH_UP_TIME}.
   */
  private static final Duration CATCH_UP_PAUSE = Duration.ofMillis(40);

  private static final long CATCH_UP_TIME = 200;

  /**
   * Renewals that change nothing are passed on together, because waking up costs more than a
   * renewal.
   */
  private static final long BATCH_INTERVAL = 1_000;

  private static final int MANY_WORKERS = 20;

  private final World world;
  private final NodeLife self;
  private final RingMember member;
  private final PoolKeeper keeper;
  private final LeaderCommands<LeaderRequest, PoolResult> commands;
  private final KvStore.Watch watch;
  private final Set<Renewal> held = new LinkedHashSet<>();
  private volatile PoolTable table = PoolTable.EMPTY;

  /** A worker's request. */
  private final class Renewal {
    private final PoolRequest asked;
    private final CompletableFuture<PoolResult> answer;
    private final long arrived = millis();

    private Renewal(PoolRequest asked, CompletableFuture<PoolResult> answer) {
      this.asked = asked;
      this.answer = answer;
    }

    private PoolRequest request() {
      PoolRequest.Builder request = asked.toBuilder();
      request
          .getRenewalBuilder()
          .getWorkerBuilder()
          .setNode(self.name())
          .setDrained(member.drained());
      return request.build();
    }

    /** The last version that changed this worker's items, as far as this node knows. */
    private long lastChange() {
      return table
          .pool(asked.getPool())
          .incarnationOf(asked.getRenewal().getWorker())
          .map(PoolWorker::getChanged)
          .orElse(0L);
    }

    private boolean isOfSameWorker(Renewal other) {
      PoolWorker worker = asked.getRenewal().getWorker();
      PoolWorker another = other.asked.getRenewal().getWorker();
      return worker.getIncarnation().equals(another.getIncarnation())
          && worker.getId().equals(another.getId())
          && asked.getPool().equals(other.asked.getPool());
    }

    private boolean hasNews() {
      return lastChange() > asked.getRenewal().getSeen()
          || !PoolDraft.changesNothing(table.pool(asked.getPool()), request().getRenewal());
    }
  }

  /** Starts to take part. */
  public PoolMember(
      World world,
      KvStore store,
      NodeLife self,
      RingMember member,
      Courier courier,
      TableDisk<PoolTable> disk) {
    Key<PoolTable> key = new Key<>(member.config().key() + "/pools", PoolCodec.INSTANCE);
    this.world = world;
    this.self = self;
    this.member = member;
    this.keeper = new PoolKeeper(world, store, key, self, member, courier, disk);
    this.commands =
        member.deciderCommands(
            key.name(),
            courier,
            keeper,
            new PoolCodec.Commands(),
            result -> PoolCodec.memory(result.getSerializedSize()));
    this.watch = store.watch(key, this::onTable);
  }

  private void onTable(PoolTable value) {
    table = value;
    // With voters, even an empty table is stored, so a voter without one is known to have lost its
    // disk.
    if (!value.entries().isEmpty() || member.majority().isPresent()) {
      keeper.wake();
    }
    if (!held.isEmpty()) {
      world
          .loop()
          .execute(() -> held.stream().filter(Renewal::hasNews).toList().forEach(this::passOn));
    }
  }

  public void stop() {
    watch.cancel();
    commands.stop();
    keeper.stop();
  }

  /** Any thread. */
  public PoolTable table() {
    return table;
  }

  /** Why this node leads but can't change pools; empty if it can. Any thread. */
  public Optional<String> obstacle() {
    return keeper.obstacle();
  }

  /**
   * The instances of daemons that know no pools. If one of them leads, all work stops. Any thread.
   */
  public List<String> olderDaemons() {
    return member.ring().instances().stream()
        .filter(one -> one.desc().protocol() > 0 && one.desc().protocol() < KNOWS_POOLS)
        .map(Instance::id)
        .toList();
  }

  /**
   * Completes {@code answer} with the decision, or with WAIT if there was none within a few
   * seconds.
   */
  public void submit(PoolRequest request, CompletableFuture<PoolResult> answer) {
    List<String> older = olderDaemons();
    if (request.hasEdit() && table.pool(request.getPool()).isRemoved() && !older.isEmpty()) {
      answer.complete(
          PoolDraft.result(
              Decision.REFUSED,
              "%s runs an older release without pools. Upgrade all daemons first, or forget those that are gone."
                  .formatted(older.get(0))));
    } else {
      attempt(request, millis(), answer);
    }
  }

  private void attempt(PoolRequest request, long began, CompletableFuture<PoolResult> answer) {
    send(request)
        .thenAccept(
            result -> {
              if (result.getDecision() == Decision.WAIT
                  && millis() - began < PATIENCE
                  && !answer.isDone()) {
                world.loop().after(RETRY, () -> attempt(request, began, answer));
              } else {
                answer.complete(result);
              }
            });
  }

  /**
   * The same for a renewal, which may be delayed by up to {@code wait}. The lease in the answer
   * counts from now. A renewal whose answer is cancelled isn't passed on.
   */
  public void renew(PoolRequest request, Duration wait, CompletableFuture<PoolResult> answer) {
    Renewal renewal = new Renewal(request, answer);
    // An earlier request that still waits would undo this one. It gets the same answer instead.
    for (Renewal earlier : held.stream().filter(renewal::isOfSameWorker).toList()) {
      held.remove(earlier);
      answer.whenComplete(
          (result, failure) ->
              earlier.answer.complete(
                  failure == null ? result : undecided("a later request was aborted")));
    }
    if (wait.isZero() || renewal.hasNews()) {
      ask(renewal);
      return;
    }
    // A large pool holds renewals twice as long. That is still less than LeaseTimes.SILENT, after
    // which the leader would mark the worker.
    int intervals = table.pool(request.getPool()).workers().size() > MANY_WORKERS ? 2 : 1;
    long hold = intervals * BATCH_INTERVAL - Math.floorMod(millis(), BATCH_INTERVAL);
    long limit = Math.min(wait.toMillis(), request.getRenewal().getWorker().getLease() / 5);
    held.add(renewal);
    world.loop().after(Duration.ofMillis(Math.min(hold, limit)), () -> passOn(renewal));
  }

  private void passOn(Renewal renewal) {
    if (held.remove(renewal)) {
      ask(renewal);
    }
  }

  private void ask(Renewal renewal) {
    ask(renewal, millis());
  }

  private void ask(Renewal renewal, long firstAsked) {
    if (renewal.answer.isDone()) {
      return;
    }
    long sent = millis();
    send(renewal.request())
        .thenAccept(
            result -> {
              boolean done = result.getDecision() == Decision.DONE;
              if (result.getDecision() == Decision.WAIT && millis() - renewal.arrived < PATIENCE) {
                world.loop().after(RETRY, () -> ask(renewal, firstAsked));
              } else if (done
                  && result.getVersion() < renewal.lastChange()
                  && millis() - firstAsked < CATCH_UP_TIME) {
                world.loop().after(CATCH_UP_PAUSE, () -> ask(renewal, firstAsked));
              } else {
                // The leader starts the lease after "sent". Subtract 1 ms, because both times are
                // rounded.
                long delay = Math.max(0, sent - renewal.arrived - 1);
                renewal.answer.complete(
                    done ? result.toBuilder().setLease(result.getLease() + delay).build() : result);
              }
            });
  }

  /** Never fails. */
  private CompletionStage<PoolResult> send(PoolRequest request) {
    return commands
        .submit(new LeaderRequest(request), "", List.of(), "")
        .handle(
            (result, failure) ->
                failure == null
                    ? result.effect().orElseGet(() -> undecided(result.why()))
                    : undecided(Failures.message(failure)));
  }

  private static PoolResult undecided(String why) {
    return PoolDraft.result(
        Decision.WAIT, "The leader hasn't decided: %s. See \"ring-daemon status\".".formatted(why));
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
