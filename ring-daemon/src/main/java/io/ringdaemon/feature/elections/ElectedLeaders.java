package io.ringdaemon.feature.elections;

import io.ringdaemon.daemon.runtime.ApplicationRings;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.Obstacle;
import io.ringdaemon.election.Policy;
import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.feature.workers.PoolView;
import io.ringdaemon.pool.Holder;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Presents each election as the leadership of the ring with its name. */
public record ElectedLeaders(PoolRing ring, String self) implements ApplicationRings.Leaders {
  @Override
  public void listen(Consumer<List<String>> listener) {
    ring.member().listen(listener);
    listener.accept(ring.pools().stream().map(PoolView::name).toList());
  }

  /** This node counts as the leader while one of its candidates has a lease. The rest is a hint. */
  @Override
  public Optional<Leadership> of(String name) {
    Pool election = ring.member().table().pool(name);
    Optional<Holder> local = ring.member().localLeader(name);
    if (election.isRemoved() && local.isEmpty()) {
      return Optional.empty();
    }
    Optional<Leadership.Leader> leader =
        local
            .or(() -> election.holder(PoolKind.LEAD))
            .map(it ->
                new Leadership.Leader(
                    Pool.instanceOrId(it.worker()), it.worker().getAddress(), it.epoch()));
    Optional<Long> epoch = leader.map(Leadership.Leader::epoch);
    return Optional.of(
        new Leadership(
            leader,
            epoch.orElse(election.lastEpoch()),
            Instant.ofEpochMilli(epoch.orElse(election.version())), // versions are dates
            new Leadership.Rules(Policy.STICKY_LOWEST_TOKEN.word(), ring.strength()),
            Optional.empty(),
            local.map(it -> Pool.instanceOrId(it.worker())).orElse(""),
            time -> true,
            leader.isPresent() ? Optional.empty() : obstacle(election)));
  }

  /** Why the candidates of this host don't lead; the first one stands for all. */
  private Optional<Obstacle> obstacle(Pool election) {
    PoolView view = new PoolView(election);
    return view.workersOn(self)
        .findFirst()
        .flatMap(ApplicationElection.of(ring, view)::obstacle)
        .map(it -> new Obstacle(Obstacle.Kind.CANDIDATE, it.text()));
  }

  @Override
  public CompletionStage<Optional<String>> resign(String name, long epoch) {
    CompletableFuture<PoolResult> answer = new CompletableFuture<>();
    ring.member().submit(PoolRequest.newBuilder().setPool(name).setResign(epoch).build(), answer);
    return answer.thenApply(result ->
        Optional.of(result)
            .filter(it -> it.getDecision() != PoolResult.Decision.DONE)
            .map(PoolResult::getReason));
  }
}
