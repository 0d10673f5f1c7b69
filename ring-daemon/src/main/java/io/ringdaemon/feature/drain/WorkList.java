package io.ringdaemon.feature.drain;

import io.ringdaemon.time.World;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Work;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Collects the work of all features. Any thread. */
final class WorkList {
  private static final long MAX_AGE = Duration.ofSeconds(1).toNanos();

  private record Collected(long at, List<Work> work) {}

  private final World world;
  private final List<Feature> features;
  private volatile Optional<Collected> collected = Optional.empty();

  /** {@code features} may still grow. */
  WorkList(World world, List<Feature> features) {
    this.world = world;
    this.features = features;
  }

  List<Work> current() {
    List<Work> work = features.stream().flatMap(it -> it.work().stream()).toList();
    collected = Optional.of(new Collected(world.nanoTime(), work));
    return work;
  }

  /** At most a second old, which is enough for pages and messages. */
  List<Work> recent() {
    return collected
        .filter(it -> world.nanoTime() - it.at < MAX_AGE)
        .map(Collected::work)
        .orElseGet(this::current);
  }
}
