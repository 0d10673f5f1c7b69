package io.ringdaemon.web;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * This node, its rings and its mesh at one moment. A request takes one snapshot and is answered
 * from it, so that the parts of a response never contradict each other.
 *
 * @param rings in the order of the configuration; none while the daemon starts
 * @param partitionRings in the order of the configuration
 * @param members this node first, then the other hosts by name, including those that are down or
 *     have left. Empty without gossip
 * @param summaries of the features that have something to show
 * @param silences those that haven't ended
 */
public record Snapshot(
    NodeStatus node,
    List<RingStatus> rings,
    List<PartitionRingStatus> partitionRings,
    List<MemberStatus> members,
    Summaries summaries,
    HostPlans plans,
    List<Silence> silences) {
  /**
   * Made when they are first read. That means looking at every job and pool, and most requests
   * don't need it.
   */
  public static final class Summaries {
    private final Supplier<List<Feature.Summary>> source;
    private @Nullable List<Feature.Summary> made;

    public Summaries(Supplier<List<Feature.Summary>> source) {
      this.source = source;
    }

    private synchronized List<Feature.Summary> get() {
      if (made == null) {
        made = source.get();
      }
      return made;
    }
  }

  public List<Feature.Summary> features() {
    return summaries.get();
  }

  /** A copy in which {@code change}, given a feature's title, replaces each of its problems. */
  public Snapshot withFeatureProblems(BiFunction<String, Finding, Finding> change) {
    Supplier<List<Feature.Summary>> changed =
        () ->
            features().stream()
                .map(it ->
                    it.withProblems(
                        it.problems().stream().map(one -> change.apply(it.title(), one)).toList()))
                .toList();
    return new Snapshot(
        node, rings, partitionRings, members, new Summaries(changed), plans, silences);
  }

  /** The worst first. */
  public List<Finding> featureProblems() {
    return features().stream()
        .flatMap(feature -> feature.problems().stream())
        .sorted(Comparator.comparing(Finding::level).reversed())
        .toList();
  }

  public Optional<RingStatus> ring(String name) {
    return rings.stream().filter(ring -> ring.name().equals(name)).findFirst();
  }
}
