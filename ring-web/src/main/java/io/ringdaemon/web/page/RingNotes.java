package io.ringdaemon.web.page;

import io.ringdaemon.election.Policy;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The sentences below a ring's figures: why its leader leads, and the settings that the page rests
 * on.
 */
final class RingNotes {
  private RingNotes() {}

  static List<String> of(RingStatus status) {
    List<String> notes = new ArrayList<>();
    if (status.ring().options().isOfApplications()) {
      return notes;
    }
    status
        .leaderId()
        .flatMap(status.ring()::instance)
        .filter(leader -> !leader.owned().isEmpty())
        .ifPresent(leader -> notes.add(whyItLeads(status, leader) + confirmation(status)));
    if (status.phase().isPresent()) { // an observer doesn't know the period of the others
      notes.add(
          "This daemon's observe period is %s (tokens_observe_period): when it joins, it waits that long for other claims to its tokens."
              .formatted(GoDuration.print(status.observePeriod())));
    }
    if (status.isDiscovered() && !status.onlyElects()) {
      notes.add(assumptions(status.ring().options()));
    }
    if (status.isDiscovered()
        && status.ring().instances().stream().anyMatch(one -> !one.desc().ofRingDaemon())) {
      notes.add(
          "An instance is down after four missed heartbeats, and at least a minute. If this node hasn't seen how often it sends them, that takes 10 minutes.");
    }
    return notes;
  }

  private static String whyItLeads(RingStatus status, Instance leader) {
    String name = Wording.shown(leader.id());
    long policy = leader.desc().versions().getOrDefault(InstanceDesc.LEADER_POLICY, 0L);
    boolean byAge = policy == Policy.OLDEST.number();
    Comparator<Instance> order =
        Comparator.comparingLong(one -> byAge ? one.desc().registered() : one.owned().at(0));
    List<Instance> before =
        status.ring().instances().stream()
            .filter(one -> !one.owned().isEmpty() && order.compare(one, leader) < 0)
            .toList();
    Optional<Instance> rival =
        before.stream()
            .filter(one -> Status.of(one) == Status.HEALTHY && one.desc().ofRingDaemon())
            .min(order);
    if (rival.isEmpty()) {
      return "%s leads because it %s%s."
          .formatted(
              name,
              byAge
                  ? "registered first"
                  : "owns the lowest token (%d)".formatted(leader.owned().at(0)),
              before.isEmpty() ? "" : " among the healthy daemons");
    }
    String first = rival.get().id();
    Optional<String> reason = status.leadership().flatMap(it -> it.whyPassedOver(first));
    if (reason.isEmpty() && policy == Policy.STICKY_LOWEST_TOKEN.number()) {
      return name + " leads because sticky-lowest-token keeps a leader, even beside a lower token.";
    }
    String otherwise =
        status.voters().isEmpty()
            ? "hasn't taken over"
            : "doesn't replace a leader that the voters have elected";
    return "%s leads because %s, which %s, %s."
        .formatted(
            name,
            Wording.shown(first),
            byAge ? "registered earlier" : "owns a lower token",
            reason.orElse(otherwise));
  }

  private static String confirmation(RingStatus status) {
    if (status.leadership().filter(it -> it.strength().equals("strong")).isEmpty()) {
      return "";
    }
    return status.gossipKey().isPresent()
        ? " A majority of the voters has elected it."
        : " It holds the store's lock.";
  }

  private static String assumptions(RingOptions options) {
    return "Owners of keys rest on assumed settings: %s, %s zone awareness. To change that, start with %s or %s"
        .formatted(
            Wording.count(options.replicationFactor(), "replica", "replicas"),
            options.zoneAware() ? "with" : "without",
            Wording.setDiscovered(
                options.name(), "replication_factor=" + (options.replicationFactor() == 3 ? 1 : 3)),
            Wording.setDiscovered(
                options.name(), "zone_awareness_enabled=" + !options.zoneAware()));
  }
}
