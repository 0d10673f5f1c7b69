package io.ringdaemon.feature.pools;

import static io.ringdaemon.feature.workers.RingProblems.warning;

import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.feature.workers.PoolView;
import io.ringdaemon.feature.workers.PoolView.Status;
import io.ringdaemon.feature.workers.RingProblems;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.List;

/** What is wrong with pools, in the words of {@code status} and the health page. */
final class PoolProblems {
  private PoolProblems() {}

  static List<Finding> of(PoolRing ring, List<PoolView> pools) {
    List<Finding> problems = new ArrayList<>(RingProblems.of(ring));
    pools.forEach(pool -> problems.addAll(of(pool)));
    return problems;
  }

  private static List<Finding> of(PoolView pool) {
    List<Finding> problems = new ArrayList<>();
    List<String> unassigned = pool.with(Status.UNASSIGNED);
    if (!unassigned.isEmpty()) {
      problems.add(
          warning(
              unassigned.size() + " unassigned",
              "The pool %s has %s without a worker."
                  .formatted(pool.name(), Wording.count(unassigned.size(), "item", "items")),
              "Nobody works on %s.".formatted(names(unassigned)),
              pool.hasRoom()
                  ? "They get one within seconds, or when the lease of a silent worker has ended."
                  : "Start more workers, or raise their --max: ring-daemon work %s -- COMMAND"
                      .formatted(pool.name())));
    }
    List<String> failing = pool.with(Status.FAILING);
    if (!failing.isEmpty()) {
      problems.add(
          warning(
              failing.size() + " failing",
              "The pool %s has %s."
                  .formatted(
                      pool.name(), Wording.count(failing.size(), "failing item", "failing items")),
              "The workers take turns at %s, with growing pauses.".formatted(names(failing)),
              "See where and why: ring-daemon pool " + pool.name()));
    }
    List<String> restarting = pool.with(Status.RESTARTING);
    if (!restarting.isEmpty()) {
      problems.add(
          warning(
              restarting.size() + " restarting",
              "The pool %s has %s whose work ends at once, again and again."
                  .formatted(pool.name(), Wording.count(restarting.size(), "item", "items")),
              "The work on %s reports no failure, but may not get anything done."
                  .formatted(names(restarting)),
              "See the worker's log. Work should go on until it is told to stop: ring-daemon pool "
                  + pool.name()));
    }
    pool.pool().workers().stream()
        .filter(worker -> !pool.stuck(worker).isEmpty())
        .forEach(worker -> problems.add(stuck(pool, worker)));
    return problems;
  }

  private static String names(List<String> items) {
    return Wording.names(items.stream().map(Passwords::masked).toList());
  }

  private static Finding stuck(PoolView pool, PoolWorker worker) {
    List<String> items = pool.stuck(worker);
    return warning(
        items.size() + " stuck",
        "The pool %s has %s on the worker %s: %s."
            .formatted(
                pool.name(),
                Wording.count(items.size(), "stuck item", "stuck items"),
                worker.getId(),
                names(items)),
        "The work was told to stop, but hasn't ended. No other worker gets an item before it has.",
        "Restart that worker on %s. If you can't, and the work may run twice: ring-daemon pool %s --evict=%s --force"
            .formatted(worker.getNode(), pool.name(), shellWord(worker.getId())));
  }

  /** A worker chooses its ID, and an operator may paste the command into a shell. */
  private static String shellWord(String text) {
    return text.matches("[\\w.@:-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
