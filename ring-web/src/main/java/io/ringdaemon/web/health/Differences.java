package io.ringdaemon.web.health;

import io.ringdaemon.internal.MeshState;
import io.ringdaemon.internal.StoreOption;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Names the instances whose configuration differs from that of most others. Hosts may differ on
 * purpose, so this is only a notice, unless an alert about a job could be lost, or only some
 * gossip. Other programs publish no fingerprints, and are left out like instances that are down.
 */
final class Differences {
  private final List<Instance> compared;
  private final String self;
  private final List<Finding> findings = new ArrayList<>();

  private Differences(Ring ring, String self) {
    this.self = self;
    this.compared =
        ring.instances().stream()
            .filter(one -> version(one, InstanceDesc.RINGS) != 0 && !one.health().down())
            .toList();
  }

  /** {@code self}: the name of this node, which reports its own pending restart in more detail. */
  static List<Finding> of(Ring ring, String self) {
    Differences differences = new Differences(ring, self);
    differences.find();
    differences.meshOption(ring);
    List.of(StoreOption.values()).forEach(option -> differences.storeOption(ring, option));
    return differences.findings;
  }

  private void find() {
    List<Instance> mayLead =
        compared.stream()
            .filter(one -> one.desc().versions().containsKey(InstanceDesc.LEADER_POLICY))
            .toList();
    notice(
        unusual(compared, InstanceDesc.RINGS),
        "Other rings than on the other hosts are configured on %s.",
        "If that isn't intended, compare \"ring-daemon rings\" on the hosts.");
    notice(
        unusual(mayLead, InstanceDesc.HOOKS),
        "The leader's hooks on %s differ from those on the other hosts.",
        "If that isn't intended, compare leader_election in the hosts' configuration.");
    jobHooks(mayLead);
    notice(
        compared.stream()
            .filter(one -> version(one, InstanceDesc.NEEDS_RESTART) != 0)
            .filter(one -> !one.desc().origin().node().name().equals(self))
            .toList(),
        "A change of the configuration waits for a restart on %s.",
        "\"ring-daemon status\" there names the options.");
  }

  private void jobHooks(List<Instance> mayLead) {
    long all = mayLead.stream().mapToLong(Differences::jobEvents).reduce(0, (a, b) -> a | b);
    List<Instance> lacking = mayLead.stream().filter(one -> jobEvents(one) != all).toList();
    String action = "Give all hosts the same section \"jobs\", and restart those that you changed.";
    if (lacking.isEmpty()) {
      notice(
          unusual(mayLead, InstanceDesc.JOB_HOOKS),
          "The job hooks on %s differ from those on the other hosts.",
          action);
    } else {
      findings.add(
          new Finding(
              ProblemCode.SETTINGS_DIFFER,
              Level.WARNING,
              "hooks differ",
              "Job hooks that other hosts have are missing on %s.".formatted(names(lacking)),
              "Only the leader runs them, so alerts are lost while such a host leads.",
              action));
    }
  }

  private void meshOption(Ring ring) {
    List<Instance> daemons =
        ring.instances().stream()
            .filter(one -> one.desc().ofRingDaemon() && !one.health().down())
            .toList();
    List<Instance> lacking =
        daemons.stream().filter(one -> !MeshState.gossips(one.desc().versions())).toList();
    if (!lacking.isEmpty() && lacking.size() < daemons.size()) {
      findings.add(
          new Finding(
              ProblemCode.SETTINGS_DIFFER,
              Level.WARNING,
              "settings differ",
              "Other hosts have memberlist.join_through_store, but it is missing on %s."
                  .formatted(names(lacking)),
              "Registrations, pools and elections need it on every host of this ring.",
              "Set it on all hosts or on none, and restart those that you changed."));
    }
  }

  private void storeOption(Ring ring, StoreOption option) {
    List<Instance> lacking =
        ring.instances().stream().filter(one -> !option.isIn(one.desc().versions())).toList();
    if (lacking.size() < ring.instances().size()
        && lacking.stream().allMatch(one -> one.desc().ofRingDaemon())) {
      notice(
          lacking,
          "Other hosts have " + option.word() + ", but it is missing on %s.",
          "It needs all hosts. Set it there and restart them, or forget those that are gone.");
    }
  }

  private static long jobEvents(Instance instance) {
    return version(instance, InstanceDesc.JOB_HOOKS) & InstanceDesc.EVENTS_WITH_HOOKS;
  }

  /** All but the largest group with one value. Of equal groups, all nodes choose the same. */
  private static List<Instance> unusual(List<Instance> instances, long component) {
    Map<Long, Integer> counts = new TreeMap<>();
    instances.forEach(one -> counts.merge(version(one, component), 1, Integer::sum));
    long usual =
        counts.entrySet().stream()
            .max(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey)
            .orElse(0L);
    return instances.stream().filter(one -> version(one, component) != usual).toList();
  }

  private static long version(Instance instance, long component) {
    return instance.desc().versions().getOrDefault(component, 0L);
  }

  private void notice(List<Instance> instances, String what, String action) {
    if (!instances.isEmpty()) {
      findings.add(
          new Finding(
              ProblemCode.SETTINGS_DIFFER,
              Level.NOTICE,
              "",
              what.formatted(names(instances)),
              "",
              action));
    }
  }

  private static String names(List<Instance> instances) {
    return Wording.names(instances.stream().map(Instance::id).toList());
  }
}
