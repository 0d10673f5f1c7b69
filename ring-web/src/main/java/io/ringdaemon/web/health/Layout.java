package io.ringdaemon.web.health;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingInt;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Mistakes in the settings of a ring that only show when its instances are compared: zones,
 * addresses and tokens.
 *
 * <p>A mistake is a warning if replicas are less safe than the settings ask for. What can be
 * intended, or only costs balance, is a notice, so that the ring stays healthy.
 */
final class Layout {
  /** Weights up to this ratio are taken as intended. */
  private static final int MAX_WEIGHT = 10;

  /** A share or a zone is uneven from this ratio on. With 128 tokens, chance hardly gets there. */
  private static final double UNEVEN = 1.6;

  /** Addresses that mean another host on each host. */
  private static final Pattern LOCAL =
      Pattern.compile("(127\\.[0-9.]+|localhost|0\\.0\\.0\\.0|\\[[0:]+1?]):\\d+");

  /** Workers that nobody connects to have only a host as their address. */
  private static final Pattern WITH_PORT = Pattern.compile("(\\[.*]|[^:]*):\\d+");

  private final Ring ring;
  private final RingOptions options;
  private final List<Instance> owners; // the instances that have tokens
  private final Map<String, Integer> tokensByZone; // without the empty zone
  private final List<Instance> zoneless;
  private final List<Finding> findings = new ArrayList<>();

  Layout(Ring ring) {
    this.ring = ring;
    this.options = ring.options();
    this.owners = ring.instances().stream().filter(one -> tokens(one) > 0).toList();
    this.tokensByZone =
        owners.stream()
            .filter(one -> !one.zone().isEmpty())
            .collect(groupingBy(Instance::zone, TreeMap::new, summingInt(Layout::tokens)));
    this.zoneless = owners.stream().filter(one -> one.zone().isEmpty()).toList();
    if (options.isOfApplications()) {
      findings.addAll(ApplicationLayout.findings(ring));
      addresses();
      return;
    }
    if (options.zoneAware() && options.replicationFactor() > 1) {
      tooFewZones();
      withoutZone();
      unevenZones();
    }
    addresses();
    unevenShares();
    otherReplication();
  }

  List<Finding> findings() {
    return findings;
  }

  /** Whether there are instances enough for a quorum, but not zones. */
  boolean lacksZonesForQuorum() {
    int needed = options.replicationFactor() / 2 + 1;
    return options.zoneAware() && places() < needed && owners.size() >= needed;
  }

  /** How many replicas a key can have with zone awareness. */
  private int places() {
    return tokensByZone.size() + zoneless.size();
  }

  private void tooFewZones() {
    int wanted = options.replicationFactor();
    if (places() >= Math.min(wanted, owners.size())) {
      return;
    }
    boolean fails = lacksZonesForQuorum();
    add(
        ProblemCode.TOO_FEW_REPLICAS,
        fails ? Level.WARNING : Level.NOTICE,
        fails ? "too few zones" : "",
        "Too few zones for %d replicas: only %s."
            .formatted(wanted, Wording.names(List.copyOf(tokensByZone.keySet()))),
        "A zone holds one replica of a key, so keys have %d.".formatted(places())
            + (fails ? " Key lookups work, but replicated reads and writes fail." : ""),
        "Add instances with another instance_zone, set a lower replication_factor, or turn off zone_awareness_enabled.");
  }

  private void withoutZone() {
    if (zoneless.isEmpty()) {
      return;
    }
    boolean defeatsZones =
        !tokensByZone.isEmpty() && zoneless.stream().anyMatch(one -> one.desc().ofRingDaemon());
    add(
        ProblemCode.TOO_FEW_REPLICAS,
        defeatsZones ? Level.WARNING : Level.NOTICE,
        defeatsZones ? zoneless.size() + " without zone" : "",
        names(zoneless) + (zoneless.size() == 1 ? " has" : " have") + " no zone.",
        "Several replicas of a key may be in the same place, and fail together.",
        "Set instance_zone there, or turn off zone_awareness_enabled on all nodes.");
  }

  /** A zone that already has a replica of every key gets no more keys with more instances. */
  private void unevenZones() {
    if (tokensByZone.size() < 2 || !zoneless.isEmpty()) {
      return;
    }
    var largest = Collections.max(tokensByZone.entrySet(), Map.Entry.comparingByValue());
    var smallest = Collections.min(tokensByZone.entrySet(), Map.Entry.comparingByValue());
    long replicas = Math.min(options.replicationFactor(), tokensByZone.size());
    if (largest.getValue() * replicas > ring.tokenCount()
        && largest.getValue() >= UNEVEN * smallest.getValue()) {
      add(
          ProblemCode.UNEVEN_LAYOUT,
          Level.NOTICE,
          "",
          "Zones differ in size: %s has %,d tokens, and %s has %,d."
              .formatted(
                  Wording.shown(largest.getKey()),
                  largest.getValue(),
                  Wording.shown(smallest.getKey()),
                  smallest.getValue()),
          "A zone holds one replica of a key, so the instances of a small zone hold more replicas than their shares show.",
          "Give all zones the same number of instances.");
    }
  }

  /** An instance that is down may have passed its address on to its replacement. */
  private void addresses() {
    List<Instance> up =
        ring.instances().stream()
            .filter(one -> one.health().well() && !one.address().isEmpty())
            .filter(
                one -> !options.isOfApplications() || WITH_PORT.matcher(one.address()).matches())
            .toList();
    List<Instance> same =
        up.stream()
            .collect(groupingBy(Instance::address, TreeMap::new, Collectors.toList()))
            .values()
            .stream()
            .max(Comparator.comparingInt(List::size))
            .orElse(List.of());
    List<Instance> local =
        up.stream().filter(one -> LOCAL.matcher(one.address()).matches()).toList();
    String action =
        options.isOfApplications()
            ? "Register with the address and port at which other hosts reach the process."
            : "Set instance_addr and instance_port to where other hosts reach the application.";
    if (same.size() > 1) {
      add(
          ProblemCode.UNEVEN_LAYOUT,
          Level.NOTICE,
          "",
          "%s have the same address, %s."
              .formatted(names(same), Wording.shown(same.getFirst().address())),
          "Requests that are sent to a key's owner by its address reach the wrong instance.",
          action);
    } else if (!local.isEmpty() && local.size() < up.size()) {
      add(
          ProblemCode.UNEVEN_LAYOUT,
          Level.NOTICE,
          "",
          "Other hosts can't use the address of %s.".formatted(names(local)),
          "%s means their own host to them.".formatted(Wording.shown(local.getFirst().address())),
          action);
    }
  }

  /** Only among daemons: other programs often have a single token, and don't divide keys by it. */
  private void unevenShares() {
    if (owners.size() < 2 || !owners.stream().allMatch(one -> replication(one) > 0)) {
      return;
    }
    Instance fewest = Collections.min(owners, Comparator.comparingInt(Layout::tokens));
    Instance most = Collections.max(owners, Comparator.comparingInt(Layout::tokens));
    if (tokens(most) > MAX_WEIGHT * tokens(fewest)) {
      add(
          ProblemCode.UNEVEN_LAYOUT,
          Level.NOTICE,
          "",
          "%s has %s, but %s has %,d."
              .formatted(
                  Wording.shown(fewest.id()),
                  Wording.count(tokens(fewest), "token", "tokens"),
                  Wording.shown(most.id()),
                  tokens(most)),
          "Their shares of the keys differ accordingly.",
          "Use the same num_tokens on hosts of the same size.");
      return;
    }
    double[] shares = ring.shares();
    for (int i = 0; i < shares.length; i++) {
      Instance one = ring.instances().get(i);
      double expected = (double) tokens(one) / ring.tokenCount();
      if (shares[i] > UNEVEN * expected || shares[i] < (2 - UNEVEN) * expected) {
        add(
            ProblemCode.UNEVEN_LAYOUT,
            Level.NOTICE,
            "",
            "%s owns %s of the keys, but its num_tokens suggests %s."
                .formatted(
                    Wording.shown(one.id()), Wording.fine(shares[i]), Wording.fine(expected)),
            "Few tokens divide the keys unevenly.",
            "Raise num_tokens on all nodes.");
        return;
      }
    }
  }

  /** The instances agree, but this node, which has none, doesn't. A found ring has no settings. */
  private void otherReplication() {
    List<Long> announced =
        owners.stream().map(Layout::replication).filter(one -> one > 0).distinct().toList();
    long own = 2L * options.replicationFactor() + (options.zoneAware() ? 1 : 0);
    if (announced.size() == 1 && announced.getFirst() != own && !options.learnsTimeouts()) {
      add(
          ProblemCode.SETTINGS_DIFFER,
          Level.NOTICE,
          "",
          "This node chooses replicas differently than the instances do.",
          "It names the same first owner for a key, but other replicas.",
          "Set replication_factor: %d and zone_awareness_enabled: %b here, as they have."
              .formatted(announced.getFirst() / 2, announced.getFirst() % 2 == 1));
    }
  }

  /** See {@link InstanceDesc#REPLICATION}; 0 for other programs. */
  private static long replication(Instance instance) {
    return instance.desc().versions().getOrDefault(InstanceDesc.REPLICATION, 0L);
  }

  private static int tokens(Instance instance) {
    return instance.owned().size();
  }

  private static String names(List<Instance> instances) {
    return Wording.names(instances.stream().map(Instance::id).toList());
  }

  private void add(
      ProblemCode code, Level level, String tag, String what, String effect, String action) {
    findings.add(new Finding(code, level, tag, what, effect, action));
  }
}
