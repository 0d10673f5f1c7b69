package io.ringdaemon.web.health;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.Spread;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Mistakes that only show when the registrations of a ring of applications are compared. */
final class ApplicationLayout {
  private ApplicationLayout() {}

  static List<Finding> findings(Ring ring) {
    return Stream.of(tooFewPlaces(ring), differingSettings(ring), sharedName(ring))
        .flatMap(Optional::stream)
        .toList();
  }

  /**
   * A warning if there are instances enough, because the replicas then seem safer than they are.
   */
  private static Optional<Finding> tooFewPlaces(Ring ring) {
    int wanted = ring.options().replicationFactor();
    int places = Replicas.places(ring, any -> true);
    if (places >= wanted) {
      return Optional.empty();
    }
    String effect =
        "Keys have %s instead of %d."
            .formatted(Wording.count(places, "replica", "replicas"), wanted);
    if (places == ring.instanceCount()) {
      return Optional.of(
          new Finding(
              ProblemCode.TOO_FEW_REPLICAS,
              Level.NOTICE,
              "",
              "Running with %s.".formatted(Wording.count(places, "instance", "instances")),
              effect,
              "Start another process, or register with fewer replicas."));
    }
    String place = ring.options().hostsAreZones() ? "host" : "zone";
    return Optional.of(
        new Finding(
            ProblemCode.TOO_FEW_REPLICAS,
            Level.WARNING,
            "too few " + place + "s",
            "Too few %ss for %d replicas: only %s."
                .formatted(place, wanted, Wording.names(ring.zones())),
            "A %s holds one replica of a key. %s".formatted(place, effect),
            "Start a process on another %s, or register with fewer replicas or spread anywhere."
                .formatted(place)));
  }

  private static Optional<Finding> differingSettings(Ring ring) {
    int replicas = ring.options().replicationFactor();
    Spread spread = ring.options().spread().orElseThrow();
    List<String> others =
        ring.instances().stream()
            .filter(one ->
                one.desc()
                    .registrant()
                    .filter(it -> it.replicas() != replicas || it.spread() != spread)
                    .isPresent())
            .map(Instance::id)
            .toList();
    return others.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                ProblemCode.SETTINGS_DIFFER,
                Level.WARNING,
                "settings differ",
                "%s registered with other settings than the ring has."
                    .formatted(Wording.names(others)),
                "The most replicas and the widest spread count: replicas %d, spread %s."
                    .formatted(replicas, spread),
                "This is normal during a deploy that changes them. Otherwise, use the same settings in all processes."));
  }

  /** An entry has only a hash of its account, so each account is named by one of its instances. */
  private static Optional<Finding> sharedName(Ring ring) {
    Map<Long, String> accounts = new HashMap<>();
    for (Instance one : ring.instances()) {
      Long account = one.desc().versions().get(InstanceDesc.ACCOUNT);
      if (account != null) {
        accounts.putIfAbsent(account, one.id());
      }
    }
    return SharedNames.notice(
        "ring " + ring.name(), accounts.values().stream().map(id -> "that of " + id));
  }
}
