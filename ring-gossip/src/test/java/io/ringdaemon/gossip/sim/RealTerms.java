package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.sim.SimPool.SimWorker;
import io.ringdaemon.pool.Grant;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.internal.Cause;
import io.ringdaemon.pool.internal.Term;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Who has really worked on each item of a {@link SimPool}.
 *
 * <p><b>Invariants:</b> an item's former terms don't overlap. Back to the oldest that is kept, they
 * contain all work that was started, with its worker and host. Only a dead process has crashed. A
 * term may have had no work, because a grant may never reach its worker.
 */
final class RealTerms {
  private final Map<String, NavigableMap<Long, SimWorker>> started = new HashMap<>(); // by epoch

  /**
   * Checks the daemons' copies that have this grant. Other copies may be versions that never
   * counted.
   */
  void onStart(String item, long epoch, SimWorker worker, List<Pool> copies) {
    NavigableMap<Long, SimWorker> real = started.computeIfAbsent(item, any -> new TreeMap<>());
    real.put(epoch, worker);
    copies.stream()
        .filter(copy -> new Grant(worker.id, epoch, false).equals(copy.grants().get(item)))
        .findFirst()
        .ifPresent(copy -> check(item, epoch, terms(copy, item), real));
  }

  static List<Term> terms(Pool pool, String item) {
    return pool.timeline().terms(pool.items()).getOrDefault(item, List.of());
  }

  private static void check(
      String item, long epoch, List<Term> terms, NavigableMap<Long, SimWorker> real) {
    long next = epoch;
    for (Term term : terms) {
      assertThat(term.end()).as("%s in %s", item, terms).isBetween(term.epoch() + 1, next);
      assertThat(real.subMap(term.epoch(), false, next, false).keySet())
          .as("work on %s that is missing in %s", item, terms)
          .isEmpty();
      SimWorker worker = real.get(term.epoch());
      if (worker != null) {
        assertThat(term)
            .as("who had %s", item)
            .matches(it -> it.worker().equals(worker.id) && it.host().equals(worker.host))
            .matches(it -> it.cause() != Cause.CRASHED || worker.isDead());
      }
      next = term.epoch();
    }
  }
}
