package io.ringdaemon.ring;

import io.ringdaemon.model.InstanceState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/**
 * The lookup rules of docs/dev/reference/rings.md in their simplest form: a TreeMap of tokens and
 * one turn around it. The fast lookup is compared with it.
 */
final class SlowRing {
  private final RingOptions options;
  private final List<Instance> instances;
  private final TreeMap<Long, Instance> byToken = new TreeMap<>();

  SlowRing(RingOptions options, List<Instance> all) {
    this.options = options;
    this.instances = all;
    instances.forEach(one -> one.owned().longs().forEach(token -> byToken.put(token, one)));
  }

  /** The replica set as words: ids, how many may fail; or what is wrong. */
  String answer(int key, Operation operation) {
    if (byToken.isEmpty()) {
      return "empty";
    }
    List<Instance> found = walk(key, operation);
    List<Instance> fit = found.stream().filter(one -> fit(one, operation)).toList();
    int needed =
        operation.equals(Operation.LIVE)
            ? 1
            : Math.max(options.replicationFactor(), found.size()) / 2 + 1;
    if (fit.size() < needed) {
      List<String> unfit =
          found.stream().filter(one -> !fit(one, operation)).map(Instance::id).toList();
      return "needed %d found %d unfit %s".formatted(needed, fit.size(), unfit);
    }
    return fit.stream().map(Instance::id).toList() + " " + (fit.size() - needed);
  }

  static boolean fit(Instance one, Operation operation) {
    return one.health().healthy()
        && one.state() != InstanceState.UNKNOWN
        && operation.healthy().contains(one.state());
  }

  private List<Instance> walk(int key, Operation operation) {
    int size = options.replicationFactor();
    List<Instance> seen = new ArrayList<>();
    Set<String> full = new HashSet<>();
    List<Instance> turn = new ArrayList<>(byToken.tailMap((key & 0xFFFF_FFFFL) + 1).values());
    turn.addAll(byToken.values());
    for (Instance one : turn) {
      if (seen.size() >= Math.min(instances.size(), size)) {
        break;
      }
      boolean zoned = options.zoneAware() && !one.zone().isEmpty();
      if (seen.contains(one) || (zoned && full.contains(one.zone()))) {
        continue;
      }
      seen.add(one);
      boolean extending =
          operation.equals(Operation.LIVE)
              ? !fit(one, operation)
              : operation.extending().contains(one.state());
      if (extending) {
        size++;
      } else if (zoned) {
        full.add(one.zone());
      }
    }
    return seen;
  }
}
