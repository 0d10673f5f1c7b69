package io.ringdaemon.daemon.tables;

import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.http.Router;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps new work out of a gossip ring that leaves out {@code voters} while another ring has some,
 * and has a notice for such a ring. Its operator wanted one leader in a network partition, and has
 * probably forgotten the option. {@code voters: []} says otherwise.
 *
 * <p>A ring has voters if it runs with them, wherever its list came from. Any thread.
 */
public record UnvotedRings(NodeContext node, Collection<RingRuntime> rings) implements Feature {
  /**
   * The name of the ring that gets new work in place of {@code configured}, which is usually that
   * ring itself. {@code possible}: the names of the rings that can have the work.
   */
  String inPlaceOf(String configured, List<String> possible) {
    List<RingRuntime> usable = rings.stream().filter(it -> possible.contains(name(it))).toList();
    boolean isPassedOver =
        rings.stream().anyMatch(it -> name(it).equals(configured) && leavesOutVoters(it))
            && usable.stream().anyMatch(it -> it.vote().isPresent());
    return isPassedOver
        ? name(usable.stream().filter(it -> !leavesOutVoters(it)).findFirst().orElseThrow())
        : configured;
  }

  private boolean leavesOutVoters(RingRuntime ring) {
    RingConfig options = node.config().rings().get(name(ring));
    return options != null
        && options.kvstore().store() == Store.MEMBERLIST
        && options.leaderElection().leavesOutVoters()
        && ring.vote().isEmpty();
  }

  private static String name(RingRuntime ring) {
    return ring.store().ring();
  }

  @Override
  public Optional<Summary> summary() {
    List<Finding> notices =
        rings.stream().filter(it -> it.vote().isPresent()).limit(1).flatMap(this::notices).toList();
    return notices.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Added rings", "/docs/add-ring.md", notices));
  }

  private Stream<Finding> notices(RingRuntime voted) {
    return rings.stream()
        .filter(it -> leavesOutVoters(it) && it.member().election().isPresent())
        .map(it -> notice(name(it), name(voted), voted.vote().orElseThrow()));
  }

  private static Finding notice(String ring, String voted, Vote vote) {
    String additions =
        vote.inUse().addresses().stream().map(it -> " --add=" + it).collect(Collectors.joining());
    return Finding.notice(
        ProblemCode.NO_VOTERS,
        "The ring %s has no voters, unlike the ring %s.".formatted(ring, voted),
        "It has a leader on each side of a network partition. So it isn't chosen for jobs, pools or locks, but keeps those that it has.",
        "If that is intended, give it \"voters: []\" on all hosts. Otherwise run on any host: ring-daemon voters "
            + ring
            + additions);
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
