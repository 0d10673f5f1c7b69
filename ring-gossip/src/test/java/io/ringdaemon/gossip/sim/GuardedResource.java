package io.ringdaemon.gossip.sim;

import io.ringdaemon.election.Leadership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * A resource that is fenced as docs/fencing.md advises: it refuses smaller epochs, and of equal
 * ones another id. All who say that they lead write to it, in random order.
 */
final class GuardedResource {
  private final Random order;
  private long epoch;
  private String holder = "";

  GuardedResource(long seed) {
    order = new Random(seed ^ 0xfe9ce);
  }

  void write(List<SimNode> leading) {
    List<SimNode> writers = new ArrayList<>(leading);
    Collections.shuffle(writers, order);
    for (SimNode writer : writers) {
      long its = epochOf(writer);
      if (its > epoch) {
        epoch = its;
        holder = writer.name();
      }
    }
  }

  private static long epochOf(SimNode leader) {
    return leader
        .leadership()
        .leaderAt(leader.loop().nanoTime())
        .map(Leadership.Leader::epoch)
        .orElse(0L);
  }

  boolean accepts(SimNode leader) {
    return holder.equals(leader.name()) && epoch == epochOf(leader);
  }

  /**
   * Whether nobody in {@code component} can know that {@code leader} must claim a higher epoch: who
   * used the highest is elsewhere, or forgot it, and no other node there had heard of it.
   */
  boolean unknownIn(List<SimNode> component, SimNode leader) {
    boolean shared = epochOf(leader) == epoch;
    return component.stream()
            .mapToLong(node -> node.leadership().epoch())
            .noneMatch(known -> known > epoch || (known == epoch && !shared))
        && component.stream().noneMatch(node -> node.name().equals(holder) && remembers(node));
  }

  /**
   * Its disk has the epoch; or it lost that disk, sees that its instance is older than its present
   * life, and reports what its clock shows ({@code Election}).
   */
  private boolean remembers(SimNode node) {
    long started = node.life() / 1_000;
    return node.disk().epoch().orElse(0) > epoch
        || (started > epoch && node.view(node.name()).desc().registered() < started);
  }

  @Override
  public String toString() {
    return "a write with epoch %d by %s".formatted(epoch, holder);
  }
}
