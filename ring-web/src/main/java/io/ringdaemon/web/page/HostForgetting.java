package io.ringdaemon.web.page;

import io.ringdaemon.change.Change;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Changes;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpProblem;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Gatherers;

/**
 * Forgets all of a host that doesn't run: its instances in every ring, also those of its
 * applications, its maintenance, and its row in the list of hosts.
 *
 * @param instances their IDs, by ring
 * @param remaining what the operator must still do, in whole sentences
 */
public record HostForgetting(
    String host, Map<String, List<String>> instances, boolean maintenance, List<String> remaining) {
  /** Throws 404 for an unknown host, and 409 for one that runs. */
  public static HostForgetting of(Snapshot now, String host) {
    Map<String, List<String>> instances = new LinkedHashMap<>();
    List<String> remaining = new ArrayList<>();
    List<MemberStatus> rows = now.members().stream().filter(it -> it.name().equals(host)).toList();
    boolean runs = rows.stream().anyMatch(MemberStatus::up) || host.equals(now.node().name());
    for (RingStatus ring : now.rings()) {
      List<Instance> own =
          ring.ring().instances().stream()
              .filter(it -> !host.isEmpty() && it.host().equals(host))
              .toList();
      if (!own.isEmpty()) {
        instances.put(ring.name(), own.stream().map(Instance::id).toList());
      }
      // In etcd or Consul, heartbeats show that a host runs. It need not gossip.
      runs |= ring.gossipKey().isEmpty() && !own.stream().allMatch(Status::isGone);
      ring.voters().stream()
          .filter(it -> it.node().equals(host) || it.address().equals(host))
          .forEach(it -> remaining.add(moveVote(host, ring.name(), it.address())));
    }
    if (runs) {
      throw new HttpProblem(409, host + " is running. To remove it, stop its daemon")
          .ofType("refused");
    }
    if (rows.isEmpty() && instances.isEmpty()) {
      throw HttpProblem.notFound("the cluster has no host " + host);
    }
    return new HostForgetting(
        host, instances, now.plans().maintenance().containsKey(host), remaining);
  }

  private static String moveVote(String host, String ring, String address) {
    return "%s stays in the list, because it is a voter. To give its vote to another host, run this on every host: ring-daemon voters%s --remove=%s --add=ADDRESS"
        .formatted(Wording.shown(host), ring.equals("default") ? "" : " " + ring, address);
  }

  /** If a ring fails, the host stays in the list, so that the operator can repeat this. */
  public CompletionStage<Void> run(Changes changes, Changes.Terms terms) {
    List<CompletableFuture<?>> all = new ArrayList<>();
    instances.forEach((ring, ids) ->
        ids.stream()
            .gather(Gatherers.windowFixed(Change.MAX_IDS))
            .map(some -> changes.change(ring, new Change.Forget(some, false), terms))
            .forEach(it -> all.add(it.thenApply(PageRoutes::done).toCompletableFuture())));
    return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))
        .thenCompose(done ->
            maintenance ? changes.endMaintenance(host) : CompletableFuture.completedFuture(false))
        .thenCompose(done -> changes.forgetHost(host, terms.actor(), instances.isEmpty()));
  }
}
