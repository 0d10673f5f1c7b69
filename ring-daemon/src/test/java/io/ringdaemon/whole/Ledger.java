package io.ringdaemon.whole;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Who does which work. <b>Invariants:</b> no two programs do the same work at once, unless one was
 * frozen, and each start has a higher epoch than the last.
 */
final class Ledger {
  private final WholeCluster cluster;
  private final Map<String, List<Program>> holders = new TreeMap<>();
  private final Map<String, Long> epochs = new HashMap<>();
  private final Map<String, Long> restsSince = new TreeMap<>();
  private long longestRest;
  private int starts;

  /**
   * False while the network may be split in a cluster without voters. Then each side does all work.
   */
  boolean isExclusive = true;

  Ledger(WholeCluster cluster) {
    this.cluster = cluster;
  }

  /** From now on this work rests whenever nobody does it. */
  void expect(String work) {
    if (holdersOf(work).isEmpty()) {
      restsSince.putIfAbsent(work, now());
    }
  }

  /** Until it is expected again, nobody needs to do it. */
  void forget(String work) {
    restsSince.remove(work);
  }

  void onStart(String work, long epoch, Program program) {
    cluster.tell("%s begins %s in epoch %d".formatted(program.host, work, epoch));
    if (isExclusive) {
      assertThat(holdersOf(work))
          .as("others that do %s when %s begins it", work, program.host)
          .allMatch(Program::wasFrozenLately);
      assertThat(epoch)
          .as("the epoch of %s", work)
          .isGreaterThanOrEqualTo(
              epochs.getOrDefault(work, 0L) + (work.equals(LeadCommandModel.WORK) ? 0 : 1));
    }
    epochs.merge(work, epoch, Math::max);
    starts++;
    holders.computeIfAbsent(work, any -> new ArrayList<>()).add(program);
    longestRest = Math.max(longestRest, now() - restsSince.getOrDefault(work, now()));
    restsSince.remove(work);
  }

  void onEnd(String work, Program program) {
    cluster.tell("%s ends %s".formatted(program.host, work));
    holders.get(work).remove(program);
    if (program.mustGoOn(work)) {
      expect(work);
    }
  }

  List<Program> holdersOf(String work) {
    return holders.getOrDefault(work, List.of());
  }

  List<String> workOf(Program program) {
    return holders.keySet().stream().filter(it -> holdersOf(it).contains(program)).toList();
  }

  /** How often any work has begun. */
  int starts() {
    return starts;
  }

  long lastEpoch(String work) {
    return epochs.getOrDefault(work, 0L);
  }

  /** The work that has rested for at least this long. */
  List<String> resting(Duration time) {
    return restsSince.keySet().stream()
        .filter(it -> now() - restsSince.get(it) >= time.toNanos())
        .toList();
  }

  /** Since the last call, including the rests that haven't ended. */
  Duration takeLongestRest() {
    long longest =
        restsSince.values().stream()
            .mapToLong(since -> now() - since)
            .reduce(longestRest, Math::max);
    longestRest = 0;
    return Duration.ofNanos(longest);
  }

  private long now() {
    return cluster.time.nanoTime();
  }
}
