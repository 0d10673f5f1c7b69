package io.ringdaemon.pool.internal.placement;

import java.util.List;
import java.util.Map;

/**
 * What changes hands in the next version.
 *
 * @param grants from free items to the IDs of workers
 * @param recalls items whose workers are told to release them
 * @param nextWorkers from recalled items, also earlier ones, to the workers that will get them
 * @param complete false if further moves are left to the next plan
 */
public record Moves(
    Map<String, String> grants,
    List<String> recalls,
    Map<String, String> nextWorkers,
    boolean complete) {
  public Moves(Map<String, String> grants, List<String> recalls) {
    this(grants, recalls, Map.of(), true);
  }
}
