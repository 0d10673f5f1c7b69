package io.ringdaemon.web;

import java.util.List;
import java.util.Optional;

/**
 * This node, its rings and its mesh at one moment. A request takes one snapshot and is answered
 * from it, so that the parts of a response never contradict each other.
 *
 * @param rings in the order of the configuration; none while the daemon starts
 * @param partitionRings in the order of the configuration
 * @param members this node first, then its peers by name, including those that are dead or have
 *     left
 * @param features those that have something to show
 */
public record Snapshot(
    NodeStatus node,
    List<RingStatus> rings,
    List<PartitionRingStatus> partitionRings,
    List<MemberStatus> members,
    List<Feature.Summary> features) {

  public List<Finding> featureProblems() {
    return features.stream().flatMap(feature -> feature.problems().stream()).toList();
  }

  public Optional<RingStatus> ring(String name) {
    return rings.stream().filter(ring -> ring.name().equals(name)).findFirst();
  }
}
