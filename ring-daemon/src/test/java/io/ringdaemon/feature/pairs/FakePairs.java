package io.ringdaemon.feature.pairs;

import io.ringdaemon.hatracker.ClusterId;
import io.ringdaemon.hatracker.HaTracker.ClusterStatus;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Views;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Prometheus pairs, and what was done to them. */
public final class FakePairs implements PairSource {
  public Optional<HaStatus> status = Optional.of(pairs());
  final List<String> changes = new ArrayList<>();

  public Feature feature() {
    return new Pairs(this);
  }

  @Override
  public Optional<HaStatus> status() {
    return status;
  }

  @Override
  public CompletionStage<Boolean> change(ClusterId cluster, String replica) {
    changes.add((replica.isEmpty() ? "forget" : "elect " + replica) + " " + cluster.key());
    return CompletableFuture.completedStage(
        status.orElseThrow().clusters().stream().anyMatch(one -> one.id().equals(cluster)));
  }

  /** A pair whose replica a is elected, and one that is silent. */
  public static HaStatus pairs() {
    return new HaStatus(
        List.of(pair("prod", "b", Duration.ofSeconds(3)), pair("test", "", Duration.ofHours(1))),
        Duration.ofSeconds(30),
        Optional.empty(),
        Optional.empty(),
        false,
        Views.NOW);
  }

  private static ClusterStatus pair(String cluster, String standby, Duration lastSeen) {
    return new ClusterStatus(
        new ClusterId("t", cluster),
        "a",
        Views.NOW.minus(Duration.ofDays(1)),
        2,
        lastSeen,
        false,
        standby,
        Duration.ofSeconds(4),
        7_000,
        Duration.ZERO);
  }
}
