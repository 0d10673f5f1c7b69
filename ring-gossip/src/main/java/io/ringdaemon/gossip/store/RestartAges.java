package io.ringdaemon.gossip.store;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.replica.Message.RestartAge;
import io.ringdaemon.gossip.replica.Message.Updates;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How long ago processes announced their restarts. The age travels with each entry that carries an
 * announcement, and each node adds the time that passed there. So clocks aren't compared, and a
 * node that learns of a restart late doesn't begin its grace again. Of several ages the greatest
 * counts.
 *
 * <p>Pure; confined to the loop. <b>Bounds:</b> the last {@link Mesh#MAX_MEMBERS} processes.
 */
final class RestartAges {
  private static final long MILLISECOND = 1_000_000;

  private final Map<NodeLife, Long> announcedAt = BoundedMap.fifo(Mesh.MAX_MEMBERS); // elapsed ms

  /** Returns whether that is new, or older than known. */
  boolean add(RestartAge age, long nanos) {
    Long known = announcedAt.get(age.process());
    long at = nanos / MILLISECOND - age.millis();
    boolean earlier = known == null || at < known;
    if (earlier) {
      announcedAt.put(age.process(), at);
    }
    return earlier;
  }

  Optional<Duration> of(NodeLife process, long nanos) {
    return Optional.ofNullable(announcedAt.get(process))
        .map(at -> Duration.ofMillis(nanos / MILLISECOND - at));
  }

  /** The message with the known ages of the restarts that its entries announce. */
  Updates addedTo(Updates message, long nanos) {
    List<RestartAge> ages =
        message
            .all()
            .flatMap(update -> update.value().restarts().values().stream())
            .distinct()
            .flatMap(process ->
                of(process, nanos).map(age -> new RestartAge(process, age.toMillis())).stream())
            .toList();
    return new Updates(message.updates(), message.beacons(), ages, message.abridged());
  }
}
