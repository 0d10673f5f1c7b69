package io.ringdaemon.pool;

import io.ringdaemon.pool.internal.FailureReasons;
import io.ringdaemon.proto.PoolFailure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The part of a {@link PoolDraft} that notes work which ends by itself, fails or crashes its
 * worker. Pure. Versions are dates, so their difference says how long work has lasted.
 *
 * <p><b>Failures.</b> The item is <i>failing</i>, and pauses for a time that doubles. It has
 * recovered once its work has outlasted its {@linkplain History#probation probation}.
 *
 * <p><b>Crashes.</b> All items of a worker that dies become suspects. They are spread over the
 * others as usual, so with each further crash fewer items have been present at all of them. If
 * several still share the highest suspicion, half of them pause, which tells the halves apart. The
 * last one is blamed, and pauses for long, because each further try costs a worker.
 */
final class Setbacks {
  private static final int MAX_PAUSE = 300;
  private static final int FIRST_CRASH_PAUSE = 60;
  private static final int MAX_CRASH_PAUSE = 3_600;

  /** Seconds. A crash so soon after an item's start counts twice. */
  private static final int AT_ONCE = 3;

  /** Seconds in which a crash is noticed even without a proof. */
  private static final int DETECTION = 20;

  /** So many leaders must crash, without a recovery between them, for an election to be failing. */
  private static final int LEADER_CRASHES = 3;

  private final long version;
  private final Map<String, History> histories;
  private final Set<String> failing;
  private final Map<String, PoolFailure> failures = new LinkedHashMap<>(); // the latest last

  Setbacks(Pool before, long version) {
    this.version = version;
    this.histories = new HashMap<>(before.histories());
    this.failing = new HashSet<>(before.failing());
    for (int i = before.failures().size() - 1; i >= 0; i--) {
      failures.put(before.failures().get(i).getItem(), before.failures().get(i));
    }
  }

  History of(String item) {
    return histories.getOrDefault(item, History.NONE);
  }

  Map<String, History> histories() {
    return Collections.unmodifiableMap(histories);
  }

  Set<String> failing() {
    return Collections.unmodifiableSet(failing);
  }

  /** The latest first. */
  List<PoolFailure> failures() {
    List<PoolFailure> all = new ArrayList<>(failures.values());
    Collections.reverse(all);
    return all;
  }

  private void put(String item, History history) {
    histories.put(item, history);
    histories.remove(item, History.NONE);
  }

  static int secondsSince(Grant grant, long date) {
    return Math.clamp((date - grant.epoch()) / 1_000, 0, History.STEADY);
  }

  /** The work has ended without being told to, and without a failure. */
  void onEnded(String item, Grant grant) {
    put(item, of(item).suspected(0, 0).ended(secondsSince(grant, version)).paused(0, 0, ""));
    failing.remove(item);
    failures.remove(item);
  }

  /**
   * The work was told to stop. If it has lasted longer than before a crash, it wasn't the cause.
   */
  void onStopped(String item, Grant grant) {
    History history = of(item);
    if (history.stage() != Suspicion.NONE
        && !failing.contains(item)
        && secondsSince(grant, version) > history.lasted()) {
      put(item, history.cleared());
    }
  }

  void onFailed(String item, Grant grant, String reason) {
    History history = of(item).ended(secondsSince(grant, version));
    put(
        item,
        history.paused(Math.clamp(2L * history.pause(), 1, MAX_PAUSE), version, grant.worker()));
    fail(item, grant.worker(), reason);
  }

  private void fail(String item, String worker, String reason) {
    failing.add(item);
    failures.remove(item);
    failures.put(
        item, PoolFailure.newBuilder().setItem(item).setWorker(worker).setReason(reason).build());
  }

  /**
   * A worker has died at the date {@code died}, while it held these items. If its host may be the
   * cause, that begins no search.
   */
  void onCrash(String worker, Map<String, Grant> held, long died, boolean hostMayBeCause) {
    held.forEach((item, grant) -> {
      int lasted = secondsSince(grant, died);
      History before = of(item);
      boolean countsTwice = lasted < AT_ONCE && !before.stage().hasReached(Suspicion.SEARCHED);
      int level = before.suspicion() + (countsTwice ? 2 : 1);
      if (hostMayBeCause && !before.stage().hasReached(Suspicion.SEARCHED)) {
        level = Math.min(level, Suspicion.SEARCHED.firstLevel() - 1);
      }
      put(item, before.suspected(level, lasted));
    });
    int highest = held.keySet().stream().mapToInt(item -> of(item).suspicion()).max().orElse(0);
    if (Suspicion.of(highest).hasReached(Suspicion.SEARCHED)) {
      narrowDown(
          worker, held.keySet().stream().filter(item -> of(item).suspicion() == highest).toList());
    }
  }

  boolean blamesAny(Collection<String> items) {
    return items.stream().anyMatch(item -> of(item).stage() == Suspicion.BLAMED);
  }

  /**
   * As {@link #onCrash}, for the leader of an election. The lead never pauses, because somebody
   * must lead.
   */
  void onLeaderCrash(String candidate, Grant lead, long died) {
    History before = of(PoolKind.LEAD);
    put(PoolKind.LEAD, before.suspected(before.suspicion() + 1, secondsSince(lead, died)));
    if (of(PoolKind.LEAD).suspicion() >= LEADER_CRASHES) {
      fail(PoolKind.LEAD, candidate, FailureReasons.Cause.LEADERS_CRASH.text());
    }
  }

  /**
   * One of {@code suspects} is the cause, so all other items are cleared, also those that were
   * paused.
   */
  private void narrowDown(String worker, List<String> suspects) {
    Set<String> remaining = Set.copyOf(suspects);
    for (String item : List.copyOf(histories.keySet())) {
      History history = of(item);
      if (!remaining.contains(item) && history.stage() != Suspicion.BLAMED) {
        if (history.stage() == Suspicion.SEARCHED && history.streak() == 0) {
          recover(item);
        } else {
          put(item, history.cleared());
        }
      }
    }
    for (int i = 0; i < suspects.size(); i++) {
      String item = suspects.get(i);
      History history = of(item);
      if (suspects.size() == 1) {
        int pause =
            history.stage() != Suspicion.BLAMED
                ? FIRST_CRASH_PAUSE
                : Math.min(MAX_CRASH_PAUSE, 4 * Math.max(FIRST_CRASH_PAUSE, history.pause()));
        put(
            item,
            history
                .suspected(Suspicion.BLAMED.firstLevel(), history.lasted())
                .ended(history.lasted())
                .paused(pause, version, ""));
        fail(item, worker, FailureReasons.Cause.CRASHES.text());
      } else if (i % 2 == 1) {
        // A crash during this pause clears the paused half. Without one, the paused half has the
        // cause, so it gets the higher level.
        put(
            item,
            history
                .suspected(Suspicion.SEARCHED.firstLevel() + 1, history.lasted())
                .paused(DETECTION + 2 * history.lasted(), version, ""));
        fail(item, worker, FailureReasons.Cause.SUSPECTED.text());
      } else {
        put(item, history.suspected(Suspicion.SEARCHED.firstLevel(), history.lasted()));
      }
    }
  }

  /** Its pause is over, or it has got a worker. */
  void resume(String item) {
    if (!histories.containsKey(item)) {
      return;
    }
    put(item, of(item).resumed());
  }

  void recover(String item) {
    put(item, of(item).recovered());
    failing.remove(item);
    failures.remove(item);
  }

  /** Forgets these items, for example because they were taken off the list. */
  void forget(Predicate<String> items) {
    histories.keySet().removeIf(items);
    failing.removeIf(items);
    failures.keySet().removeIf(items);
  }
}
