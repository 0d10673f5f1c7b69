package io.ringdaemon.feature.pools;

import io.ringdaemon.daemon.disk.TableFile;
import io.ringdaemon.feature.pools.PoolView.Status;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What is wrong with pools, in the words of {@code status} and the health page. */
final class PoolProblems {
  private PoolProblems() {}

  static List<Finding> of(PoolRing ring, List<PoolView> pools) {
    List<Finding> problems = new ArrayList<>(ofRing(ring));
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

  /** What concerns all pools, or all elections. */
  static List<Finding> ofRing(PoolRing ring) {
    String kind = ring.kind().plural();
    List<Finding> problems = new ArrayList<>();
    if (!ring.hasLeader()) {
      problems.add(
          warning(
              "no leader",
              "This node sees no leader for %s, so what it shows of them may be out of date."
                  .formatted(kind),
              "Its workers stop when their leases end.",
              "Check the ring's leader and its voters, and this host's network."));
    }
    if (!ring.member().incomplete().isEmpty()) {
      problems.add(
          warning(
              "incomplete",
              "This node lacks a part of these pools: %s."
                  .formatted(Wording.names(ring.member().incomplete().stream().sorted().toList())),
              "It can't show them, or tell its workers their items.",
              "That passes within seconds after a change. If it lasts for 15 minutes on all hosts, set the list again."));
    }
    List<String> older = ring.member().olderDaemons();
    if (!older.isEmpty()) {
      problems.add(
          warning(
              "older release",
              "These daemons run a release without %s: %s.".formatted(kind, Wording.names(older)),
              "Their hosts have no workers, and if one of them leads, all workers stop.",
              "Upgrade them."));
    }
    Optional<String> unsaved =
        ring.files().stream().flatMap(file -> file.failure().stream()).findFirst();
    if (unsaved.isPresent() || ring.files().stream().anyMatch(TableFile::usesReserve)) {
      problems.add(
          warning(
              "not saved",
              Wording.capital(kind)
                  + unsaved
                      .map(" can't be saved: %s."::formatted)
                      .orElse(" couldn't be saved, so the space reserved for them is used up."),
              "No item moves unless most voters can save it.",
              "Fix data_dir, and restart the daemon."));
    }
    ring.member()
        .obstacle()
        .ifPresent(
            why ->
                problems.add(
                    warning(
                        "waiting",
                        Wording.capital(kind) + " wait, because " + why + ".",
                        "No item moves until then, and workers may stop.",
                        "Start the missing voters, and check their data_dir: see docs/voters.md.")));
    return problems;
  }

  static Finding warning(String label, String what, String effect, String action) {
    return new Finding(Finding.Level.WARNING, label, what, effect, action);
  }
}
