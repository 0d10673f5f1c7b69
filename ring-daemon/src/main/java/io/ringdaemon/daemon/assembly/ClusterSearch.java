package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Knows whether a daemon that gossips has found its cluster. Until then its rings show only its own
 * instances, which would own the keys that other hosts still have.
 *
 * <p>The cluster is found when its values have arrived, or when the daemon may work alone: it has
 * no other seed than itself, or its data directory says that it belongs to the cluster. Only a
 * refusal undoes that. So an only host keeps working when its seeds' name gets a second address.
 * With {@code memberlist.join_through_store} it must also have joined the daemons of its stores.
 *
 * <p><b>Threading:</b> confined to the loop, except {@link #trouble}. <b>Bounds:</b> one timer.
 */
@SuppressWarnings("FutureReturnValueIgnored") // these stages never fail
final class ClusterSearch {
  private static final Duration POLL = Duration.ofMillis(250);

  private final Loop loop;
  private final Gossip gossip;
  private final Collection<RingRuntime> rings;
  private final CompletableFuture<Void> found = new CompletableFuture<>();
  private volatile Optional<String> trouble = Optional.empty();
  private boolean ringsLoaded;

  /** {@code loaded}: the rings have waited for the peers that this daemon had before. */
  ClusterSearch(
      Loop loop, Gossip gossip, Collection<RingRuntime> rings, CompletionStage<Void> loaded) {
    this.loop = loop;
    this.gossip = gossip;
    this.rings = rings;
    gossip.store().firstContact().thenRun(this::check);
    loaded.thenRun(() -> {
      ringsLoaded = true;
      check();
    });
    poll();
  }

  /** Completes on the loop. */
  CompletionStage<Void> whenFound() {
    return found;
  }

  /** Why this daemon must not act for its cluster; empty if nothing speaks against it. */
  Optional<String> trouble() {
    return gossip.mesh().refusal().or(() -> trouble);
  }

  private void poll() {
    if (!found.isDone()) {
      loop.after(POLL, this::poll);
      check();
    }
  }

  private void check() {
    if (!found.isDone()) {
      trouble =
          gossip
              .store()
              .clusterTrouble()
              .or(() -> rings.stream().flatMap(ring -> ring.joiningMesh().stream()).findFirst())
              .or(gossip.store()::awaitedValues);
      if (trouble.isEmpty() && ringsLoaded) {
        found.complete(null);
      }
    }
  }
}
