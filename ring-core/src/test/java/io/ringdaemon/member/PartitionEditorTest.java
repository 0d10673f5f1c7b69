package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.PartitionChange;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionRingCodec;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Partition 1 belongs to an instance of Mimir, which registers as its owner only when it starts.
 */
class PartitionEditorTest {
  private static final Key<PartitionRingDesc> KEY = new Key<>("p", PartitionRingCodec.INSTANCE);
  private static final String OWNER = "ingester-1";

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final InMemoryKvStore store = new InMemoryKvStore(node.world());
  private final List<Instance> instances = new ArrayList<>();
  private boolean hears = true;

  @BeforeEach
  void own() {
    node.execute(() ->
        store.cas(
            KEY,
            ring ->
                ring.with(PartitionDesc.of(1, Tokens.of(1), time.now()))
                    .with(PartitionDesc.of(2, Tokens.of(2), time.now()))
                    .with(OwnerDesc.of(OWNER, 1, time.now().getEpochSecond()))));
    time.runFor(Duration.ofMillis(1));
  }

  private void instance(boolean healthy, Optional<Health.Reason> reason) {
    instances.add(
        new Instance(
            InstanceDesc.of(OWNER, "", "").withState(InstanceState.ACTIVE),
            Tokens.NONE,
            new Health(healthy, reason, Instant.EPOCH, ""),
            Instant.EPOCH,
            false));
  }

  private Result<PartitionRingDesc> change(PartitionChange change) {
    List<Result<PartitionRingDesc>> results = new ArrayList<>();
    Ring ring =
        Ring.of(new RingOptions("r", 1, false, Duration.ofMinutes(1)), "0", time.now(), instances);
    node.execute(() ->
        new PartitionEditor(node.world(), store, KEY, () -> ring, () -> hears)
            .execute(new Request<>("1", change, 0, List.of(), "test"))
            .thenAccept(results::add));
    time.runFor(Duration.ofMillis(1));
    assertThat(results).hasSize(1);
    return results.get(0);
  }

  private boolean isOwned() {
    return store.get(KEY).owner(OWNER).filter(owner -> owner.partition() == 1).isPresent();
  }

  @Test
  void aLivingOwnerStays() {
    instance(true, Optional.empty());
    assertThat(change(new PartitionChange.RemoveOwner(OWNER)).why()).contains("stop it first");
    assertThat(change(new PartitionChange.AddOwner(OWNER, 2)).why()).contains("is running");
    assertThat(isOwned()).isTrue();
  }

  @Test
  void anOwnerThatMayBeRunningStays() {
    instance(true, Optional.of(Health.Reason.UNHEARD));
    assertThat(change(new PartitionChange.RemoveOwner(OWNER)).why()).contains("may be running");
    instances.clear();
    instance(false, Optional.of(Health.Reason.HEARTBEAT));
    hears = false;
    assertThat(change(new PartitionChange.RemoveOwner(OWNER)).why()).contains("may be running");
    assertThat(isOwned()).isTrue();
  }

  @Test
  void anOwnerThatIsDownIsRemoved() {
    instance(false, Optional.of(Health.Reason.HEARTBEAT));
    assertThat(change(new PartitionChange.RemoveOwner(OWNER)).outcome())
        .isEqualTo(Result.Outcome.DONE);
    assertThat(isOwned()).isFalse();
  }

  @Test
  void anOwnerWhoseInstanceWasForgottenIsRemovedAlsoWithoutContact() {
    hears = false;
    assertThat(change(new PartitionChange.RemoveOwner(OWNER)).outcome())
        .isEqualTo(Result.Outcome.DONE);
    assertThat(isOwned()).isFalse();
  }
}
