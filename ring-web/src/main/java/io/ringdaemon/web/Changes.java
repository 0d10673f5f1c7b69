package io.ringdaemon.web;

import io.ringdaemon.change.Change;
import io.ringdaemon.change.Effect;
import io.ringdaemon.change.PartitionChange;
import io.ringdaemon.command.Result;
import io.ringdaemon.partition.PartitionRingDesc;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** Changes rings. Any thread; nothing blocks. */
public interface Changes {
  /**
   * Changes a ring, through its leader if it has one. Completes when this node's view shows the
   * change. Fails with {@code TimeoutException} within 4 s if the change may or may not have been
   * made.
   */
  CompletionStage<Result<Effect>> change(String ring, Change change, Terms terms);

  /** The same for a partition ring. Completes with the entries that were changed. */
  CompletionStage<Result<PartitionRingDesc>> change(
      String partitionRing, PartitionChange change, Terms terms);

  /**
   * Checks which of {@code ids} this node and all reachable nodes still show in the ring. Other
   * nodes are asked repeatedly until none shows any, for at most 3 s. Completes with the last
   * answer of each node, this node first.
   */
  CompletionStage<List<Sighting>> gone(String ring, List<String> ids);

  /** Ends the maintenance of a host. Completes with whether it had one. */
  CompletionStage<Boolean> endMaintenance(String host);

  /**
   * Takes a host that doesn't run out of the list of hosts.
   *
   * @param needsEvent no ring has an event yet that says who forgot it
   */
  CompletionStage<Void> forgetHost(String host, String actor, boolean needsEvent);

  /**
   * The conditions of a change.
   *
   * @param actor who requests the change, for the event log
   * @param baseVersions versions of the ring on which the change may be based; empty: any
   * @param id identifies the change, so that a retry within 60 s doesn't repeat it; empty: it won't
   *     be retried
   * @param clientHasGone a change that still waits isn't begun then
   */
  record Terms(String actor, List<String> baseVersions, String id, BooleanSupplier clientHasGone) {
    /** For a form of a page. Its user may leave the page without waiting for the answer. */
    public static Terms of(String actor) {
      return new Terms(actor, List.of(), "", () -> false);
    }
  }
}
