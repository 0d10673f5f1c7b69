package io.ringdaemon.web.health;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Reports the instances that are down as one problem, with what that costs. */
final class DownCheck extends RingCheck {
  /** How long before it counts as down a leader can be replaced. */
  private static final Duration DETECTION = Duration.ofMinutes(1);

  DownCheck(Facts facts) {
    super(facts);
  }

  @Override
  void check() {
    if (down.isEmpty()) {
      return;
    }
    boolean single = down.size() == 1;
    boolean storeFails = status.own().store() && heartbeatsAreMissing();
    boolean forget =
        ofApplications
            || (!storeFails
                && down.size() < size
                && !ForgetDoubts.isCutOff(status)
                && ring.hearsOtherPrograms());
    String zone = commonZone();
    String restart =
        !forget
            ? "Restart " + (single ? "it." : down.size() == size ? "them." : names(down) + ".")
            : single
                ? "Restart "
                    + names(down)
                    + " and it rejoins on its own. Forget it only if it isn't coming back."
                : "Restarted instances rejoin on their own. Forget only those that aren't coming"
                    + " back.";
    String action =
        ForgetDoubts.isCutOff(status) ? "First check this node's network. " + restart : restart;
    if (storeFails) {
      action = "Repair the store first: without it, even a running daemon has no heartbeats.";
    } else if (down.size() == size
        && !status.store().equals("memberlist")
        && heartbeatsAreMissing()) {
      action =
          "If the daemons are running, check that the store takes writes. Otherwise start them.";
    } else if (ofApplications) {
      action += " An instance is down while the daemon of its host is.";
    } else if (forget && status.leadership().isEmpty() && down.getFirst().desc().ofRingDaemon()) {
      action += " Without leader_election, auto_forget doesn't do that.";
    }
    findings.add(
        new Finding(
                ProblemCode.HOST_DOWN,
                Level.ALARM,
                down.size() + " down",
                whatIsDown(zone),
                since() + newLeader() + keys() + partition(),
                zone.isEmpty() || storeFails
                    ? action
                    : "Check " + place() + " " + zone + ". " + action,
                forget ? down.stream().map(Instance::id).toList() : List.of(),
                "")
            .about(hosts(down))
            .stoppingWorkIf(!onlyElects && (!replicas.lookups() || losesQuorums())));
  }

  private boolean losesQuorums() {
    return status.usesReplicas() && replicas.wanted() > 1 && replicas.lost() > 0;
  }

  private boolean heartbeatsAreMissing() {
    return down.stream()
        .anyMatch(one -> one.health().reason().equals(Optional.of(Health.Reason.HEARTBEAT)));
  }

  /** What the zones of the instances stand for. */
  private String place() {
    return ring.options().hostsAreZones() ? "host" : "zone";
  }

  private String inPlace() {
    return ring.options().hostsAreZones() ? "on host " : "in zone ";
  }

  private String whatIsDown(String zone) {
    if (size == 1 || down.size() == 1) {
      return names(down) + " is down.";
    }
    if (down.size() == size) {
      return (size == 2 ? "Both" : "All " + size) + " instances are down.";
    }
    String count =
        Wording.number(down.size()) + " of " + Wording.number(size) + " instances are down";
    if (!zone.isEmpty()) {
      return count + ", all " + inPlace() + zone + ".";
    }
    return count
        + ": "
        + (down.size() > Wording.MAX_NAMES ? zones().orElse(names(down)) : names(down))
        + ".";
  }

  /** The zone of all that are down, if that says more than their names. */
  private String commonZone() {
    String zone = down.getFirst().zone();
    boolean common =
        !zone.isEmpty()
            && down.size() > 1
            && down.size() < size
            && down.stream().allMatch(one -> one.zone().equals(zone))
            && ring.countInZone(zone) < size;
    boolean telling = down.size() > Wording.MAX_NAMES || down.size() == ring.countInZone(zone);
    return common && telling ? Wording.shown(zone) : "";
  }

  /** How many are down in each zone; empty if there are no zones. */
  private Optional<String> zones() {
    Map<String, Long> counts =
        down.stream()
            .filter(one -> !one.zone().isEmpty())
            .collect(groupingBy(Instance::zone, TreeMap::new, counting()));
    return counts.isEmpty()
        ? Optional.empty()
        : Optional.of(
            Wording.names(
                counts.entrySet().stream()
                    .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                    .map(zone -> zone.getValue() + " " + inPlace() + Wording.shown(zone.getKey()))
                    .toList()));
  }

  private String since() {
    Instance first =
        down.stream().min(Comparator.comparing(one -> one.health().since())).orElseThrow();
    String when = When.at(first.health().since(), now);
    return down.size() > 1
        ? "The first one went down at " + when + "."
        : "It went down at " + when + ": " + Wording.sentence(first.health().detail()) + ".";
  }

  /** The former leader, if it is down, and wasn't replaced for another reason before. */
  private Optional<Instance> lostLeader() {
    return status
        .predecessor()
        .filter(before -> !before.ended())
        .flatMap(before ->
            down(before.leaderId())
                .filter(one -> before.until().isAfter(one.health().since().minus(DETECTION))));
  }

  /** Instances that are cut off look as if they were down, and may have a leader. */
  private String partition() {
    boolean possible =
        status.leadership().filter(it -> it.strength().equals("advisory")).isPresent()
            && (lostLeader().isPresent() || down.size() * 2 >= size);
    return possible
        ? " If this is a network partition, there may be two leaders, and work may run twice."
        : "";
  }

  private String newLeader() {
    return lostLeader()
        .flatMap(replaced -> status.leaderId())
        .map(id -> " " + Wording.shown(id) + " took over as leader.")
        .orElse("");
  }

  private String keys() {
    if (onlyElects) {
      return "";
    }
    if (!replicas.lookups()) {
      return " No key has a healthy owner, so key lookups fail.";
    }
    if (replicas.wanted() == 1 || !status.usesReplicas()) {
      return " Other instances handle its keys.";
    }
    return replicas.lost() > 0
        ? " Key lookups still work, but " + tooFewReplicas()
        : " Every key still has at least %d of %d replicas."
            .formatted(replicas.fewest(), replicas.wanted());
  }
}
