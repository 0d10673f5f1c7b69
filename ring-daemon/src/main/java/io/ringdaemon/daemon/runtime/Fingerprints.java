package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.config.JobsConfig;
import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.model.InstanceDesc;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * What an instance publishes about the configuration of its node, so that differences can be shown.
 *
 * <p>Whoever can guess the input of a hash can check the guess. So no part of a webhook's URL and
 * no argument of a command goes into one: they may be secrets.
 */
final class Fingerprints {
  private Fingerprints() {}

  /** Components of {@code versions} for an instance in {@code ring}. */
  static Map<Long, Long> of(DaemonConfig config, RingConfig ring) {
    RingConfig.LeaderElection election = ring.leaderElection();
    JobsConfig jobs = config.jobs();
    List<Set<String>> names =
        List.of(
            new TreeSet<>(config.rings().keySet()),
            new TreeSet<>(config.partitionRings().keySet()));
    Map<Long, Long> versions = new HashMap<>();
    versions.put(InstanceDesc.RINGS, hash(names.toString()) | 1);
    versions.put(
        InstanceDesc.HOOKS, hooks(List.of(election.onLeaderStart(), election.onLeaderStop())));
    versions.put(
        InstanceDesc.JOB_HOOKS,
        hooks(List.of(jobs.onFailure(), jobs.onOverdue(), jobs.onRecovery())));
    versions.put(InstanceDesc.PROBLEM_HOOKS, config.onProblem().isEmpty() ? 0L : 1L);
    versions.values().removeIf(value -> value == 0);
    return versions;
  }

  private static long hooks(List<List<HookConfig>> byEvent) {
    long events = 0;
    for (int i = 0; i < byEvent.size(); i++) {
      events |= byEvent.get(i).isEmpty() ? 0 : 1L << i;
    }
    List<List<String>> shown =
        byEvent.stream().map(hooks -> hooks.stream().map(Fingerprints::shown).toList()).toList();
    return events == 0 ? 0 : (hash(shown.toString()) & ~InstanceDesc.EVENTS_WITH_HOOKS) | events;
  }

  private static String shown(HookConfig hook) {
    return hook.name() + ":" + (hook.command().isEmpty() ? "webhook" : hook.command().getFirst());
  }

  /** Small enough for JSON. */
  private static long hash(String text) {
    return Hashes.mixed(Hashes.fnv64(text.getBytes(StandardCharsets.UTF_8))) >>> 24;
  }
}
