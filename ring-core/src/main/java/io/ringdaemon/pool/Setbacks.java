package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolFailure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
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

  /** Five crashes, or three that each follow the start of the work at once. */
  private static final int MAX_SUSPICION = 5;

  private static final int AT_ONCE = 3;

  /** Seconds in which a crash is noticed even without a proof. */
  private static final int DETECTION = 20;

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

  private static int secondsSince(Grant grant, long date) {
    return (int) Math.max(0, Math.min(History.STEADY, (date - grant.epoch()) / 1_000));
  }

  /** The work has ended without being told to, and without a failure. */
  void onEnded(String item, Grant grant) {
    put(item, of(item).suspected(0, 0).ended(secondsSince(grant, version)).paused(0, 0, ""));
    failing.remove(item);
    failures.remove(item);
  }

  /** The work was told to stop, and its worker has survived it. */
  void onStopped(String item) {
    History history = of(item);
    if (history.suspicion() > 0 && !failing.contains(item)) {
      put(item, history.suspected(0, history.streak() > 0 ? history.lasted() : 0));
    }
  }

  void onFailed(String item, Grant grant, String reason) {
    History history = of(item).ended(secondsSince(grant, version));
    put(
        item,
        history.paused(
            Math.max(1, Math.min(MAX_PAUSE, 2 * history.pause())), version, grant.worker()));
    fail(item, grant.worker(), reason);
  }

  private void fail(String item, String worker, String reason) {
    failing.add(item);
    failures.remove(item);
    failures.put(
        item, PoolFailure.newBuilder().setItem(item).setWorker(worker).setReason(reason).build());
  }

  /** A worker has died at the date {@code died}, while it had these grants. */
  void onCrash(Map<String, Grant> held, long died) {
    held.forEach(
        (item, grant) -> {
          int lasted = secondsSince(grant, died);
          put(item, of(item).suspected(of(item).suspicion() + (lasted < AT_ONCE ? 2 : 1), lasted));
        });
    // Of equal suspects, those that have started last are the more likely cause.
    Comparator<String> likelier =
        Comparator.comparingInt((String item) -> of(item).suspicion())
            .thenComparingLong(item -> held.get(item).epoch());
    held.keySet().stream()
        .max(likelier)
        .filter(item -> of(item).suspicion() >= MAX_SUSPICION)
        .ifPresent(
            top ->
                narrowDown(
                    held,
                    held.keySet().stream()
                        .filter(item -> likelier.compare(item, top) == 0)
                        .toList()));
  }

  private void narrowDown(Map<String, Grant> held, List<String> suspects) {
    String worker = held.values().iterator().next().worker();
    for (String item : held.keySet()) { // the others mustn't catch up
      put(item, of(item).suspected(0, of(item).lasted()));
    }
    for (int i = 0; i < suspects.size(); i++) {
      String item = suspects.get(i);
      History history = of(item).suspected(MAX_SUSPICION, of(item).lasted());
      if (suspects.size() == 1) {
        int pause = Math.max(FIRST_CRASH_PAUSE, Math.min(MAX_CRASH_PAUSE, 4 * history.pause()));
        put(item, history.ended(history.lasted()).paused(pause, version, ""));
        fail(item, worker, "its workers crash, one after the other");
      } else if (i % 2 == 1) {
        put(item, history.paused(DETECTION + 2 * history.lasted(), version, ""));
        fail(item, worker, "paused to find out which item crashes its workers");
      } else {
        put(item, history);
      }
    }
  }

  /** Its pause is over, or it has got a worker. */
  void resume(String item) {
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
