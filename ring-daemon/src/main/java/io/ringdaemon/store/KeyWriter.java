package io.ringdaemon.store;

import io.ringdaemon.internal.AtMostOnce;
import io.ringdaemon.internal.UnknownOutcomeException;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.store.Backend.WriteResult;
import io.ringdaemon.store.StoreException.Reason;
import io.ringdaemon.table.internal.Seal;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Backoff;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Changes a key by compare-and-set. The waiting changes are applied to the last known value and
 * written together. If the key has changed meanwhile, the backend returns its new value, and the
 * changes are applied to that. So nodes never undo each other's writes, and a node with many
 * changes doesn't keep others from writing.
 *
 * <p>A write without an answer may have taken effect, or may do so later. Most changes can simply
 * be applied again, like a heartbeat. One that is {@link AtMostOnce} is sent again only for the
 * same revision of the key, because at most one write for a revision succeeds. If the key has
 * changed, its outcome stays unknown.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@value #MAX_WAITING} changes wait; the
 * number of attempts is configured.
 */
final class KeyWriter<V extends Mergeable<V>> {
  private static final int MAX_WAITING = 256;
  private static final Duration AFTER_CONFLICT = Duration.ofMillis(5);
  private static final Duration AFTER_FAILURE = Duration.ofMillis(100);
  private static final Duration MAX_PAUSE = Duration.ofSeconds(2);

  /**
   * Further changes wait for the next write, so that the loop goes on, and the known value is still
   * current.
   */
  private static final long MAX_APPLY_TIME = Duration.ofMillis(50).toNanos();

  /**
   * With turns, conflicts fail no change before this, because the others may hear of a turn late.
   */
  private static final Duration TURN_PATIENCE = Duration.ofSeconds(7);

  private final Link link;
  private final World world;
  private final Key<V> key;
  private final RemoteValue<V> value;
  private final Contact contact;
  private final Runnable changed;
  private final Runnable checkBackend;
  private final BooleanSupplier readOnlyAllowed;
  private final Deque<Change> waiting = new ArrayDeque<>();
  private final Backoff afterConflict;
  private final Backoff afterFailure;
  private Optional<WriteTurns> turns = Optional.empty();
  private long sentAt; // of the latest write
  private int conflictsInRow;
  private boolean writing;

  /** A write for this revision of the key has failed, but may have taken effect. */
  private record Unconfirmed(long revision, StoreException why) {}

  private final class Change {
    private final UnaryOperator<V> update;
    private final CompletableFuture<V> done = new CompletableFuture<>();
    private final long began = world.nanoTime();
    private int attempts;
    private boolean hasEffect; // in the latest attempt
    private @Nullable Unconfirmed unconfirmed; // null if it can be applied to any revision

    private Change(UnaryOperator<V> update) {
      this.update = update;
    }

    private void onUnconfirmed(Unconfirmed write) {
      if (hasEffect && update instanceof AtMostOnce) {
        unconfirmed = write;
      }
    }

    /** What it changes in {@code current}; empty if nothing. */
    private Optional<V> applyTo(V current, Instant now) {
      Optional<V> altered = current.changeTo(update.apply(current), now);
      hasEffect = altered.isPresent();
      if (unconfirmed != null && (unconfirmed.revision != value.revision() || !hasEffect)) {
        throw unconfirmed.why;
      }
      return altered;
    }

    private void fail(Throwable why) {
      done.completeExceptionally(
          unconfirmed == null ? why : new UnknownOutcomeException(unconfirmed.why));
    }

    private Duration age() {
      return Duration.ofNanos(world.nanoTime() - began);
    }

    /** Counts an attempt. Returns whether it was the last one. */
    private boolean wasLastAttempt() {
      return ++attempts >= link.settings().maxAttempts();
    }
  }

  /** {@code changed}: the value may have changed; {@code checkBackend}: a write failed. */
  KeyWriter(
      Link link,
      Key<V> key,
      RemoteValue<V> value,
      Contact contact,
      Runnable changed,
      Runnable checkBackend,
      BooleanSupplier readOnlyAllowed) {
    this.link = link;
    this.world = link.world();
    this.key = key;
    this.value = value;
    this.contact = contact;
    this.changed = changed;
    this.checkBackend = checkBackend;
    this.readOnlyAllowed = readOnlyAllowed;
    this.afterConflict =
        new Backoff(world.chance(), AFTER_CONFLICT, link.settings().conflictPause());
    this.afterFailure = new Backoff(world.chance(), AFTER_FAILURE, MAX_PAUSE);
  }

  void takeTurns() {
    turns = turns.or(() -> Optional.of(new WriteTurns(link, key.name())));
  }

  void stop() {
    turns.ifPresent(WriteTurns::stop);
  }

  CompletableFuture<V> change(UnaryOperator<V> update) {
    Change change = new Change(update);
    if (waiting.size() >= MAX_WAITING) {
      change.done.completeExceptionally(
          new StoreException(
              Reason.BUSY,
              MAX_WAITING + " changes of " + key + " wait for " + link.backend().name()));
    } else {
      waiting.add(change);
      writeNext();
    }
    return change.done;
  }

  private void writeNext() {
    if (!writing && !waiting.isEmpty()) {
      writing = true;
      attemptAfter(Duration.ZERO);
    }
  }

  /** Completes {@code changes}, then writes those that arrived meanwhile. */
  private void finish(List<Change> changes, Consumer<Change> completion) {
    waiting.removeAll(changes);
    writing = false;
    changes.forEach(completion);
    writeNext();
  }

  private void fail(List<Change> changes, Throwable why) {
    finish(changes, change -> change.fail(why));
  }

  private void attempt() {
    if (!value.loaded()) {
      load();
    } else if (value.valueProblem().isPresent()) {
      fail(List.copyOf(waiting), new StoreException(Reason.NOT_OURS, value.valueProblem().get()));
    } else if (value.sealed()) {
      fail(List.copyOf(waiting), new StoreException(Reason.NOT_OURS, Seal.refusal(key.name())));
    } else {
      write(MAX_WAITING);
    }
  }

  private void load() {
    var _ =
        link.requests()
            .readConfirmed(key.name())
            .whenComplete((stored, failure) -> {
              if (failure == null) {
                value.applyState(stored, 0, world.now());
                contact.answered(value.valueProblem());
                try {
                  changed.run();
                } finally {
                  attempt();
                }
              } else {
                contact.readFailed(StoreException.of(failure));
                retryAfterFailure(List.copyOf(waiting), StoreException.of(failure));
              }
            });
  }

  /**
   * Writes the first {@code maxChanges} waiting changes. One that fails or has no effect completes
   * at once if it is the first. Otherwise its result depends on whether those before it are
   * written.
   */
  private void write(int maxChanges) {
    V current = value.view();
    V updated = current;
    Instant now = world.now();
    long began = world.nanoTime();
    List<Change> written = new ArrayList<>();
    for (Change change : List.copyOf(waiting)) {
      if (written.size() == maxChanges
          || (!written.isEmpty() && world.nanoTime() - began > MAX_APPLY_TIME)) {
        break;
      }
      if (change.done.isDone()) { // cancelled
        waiting.remove(change);
        continue;
      }
      try {
        Optional<V> altered = change.applyTo(updated, now);
        if (altered.isPresent()) {
          updated = updated.merge(altered.get(), now).merged().value();
        } else if (written.isEmpty()) {
          waiting.remove(change);
          change.done.complete(current);
          continue;
        }
        written.add(change);
      } catch (RuntimeException refused) {
        if (!written.isEmpty()) {
          break;
        }
        waiting.remove(change);
        change.fail(refused);
      }
    }
    if (written.isEmpty()) {
      writing = false;
      writeNext();
      return;
    }
    byte[] bytes;
    try {
      bytes = StoredForm.encode(key.codec(), updated);
    } catch (RuntimeException refused) {
      fail(written, refused);
      return;
    }
    Optional<String> tooLarge = refusal(current, updated, bytes);
    if (tooLarge.isEmpty()) {
      send(written, bytes);
    } else if (written.size() > 1) {
      write(written.size() / 2);
    } else {
      fail(written, new StoreException(Reason.TOO_LARGE, tooLarge.get()));
    }
  }

  /**
   * A ring refuses new instances early, so that the others still have room for a failing check or a
   * restart.
   */
  private Optional<String> refusal(V current, V updated, byte[] bytes) {
    long limit = link.backend().largestValue();
    if (bytes.length > limit || !key.codec().hasHeartbeats() || count(updated) <= count(current)) {
      return tooLarge(link.backend(), key, bytes, limit);
    }
    return tooLarge(link.backend(), key, bytes, (long) (limit * ValueStore.SHARE_FOR_GROWTH))
        .map(why -> why + " with a new instance: forget those that are gone, or lower num_tokens");
  }

  private int count(V entries) {
    return entries.content().size() - entries.tombstones();
  }

  static Optional<String> tooLarge(Backend backend, Key<?> key, byte[] value, long limit) {
    return value.length <= limit
        ? Optional.empty()
        : Optional.of(
            "%s would take %d bytes, and %s takes %d"
                .formatted(key, value.length, backend.name(), limit));
  }

  private void send(List<Change> changes, byte[] bytes) {
    long revision = value.revision();
    sentAt = world.nanoTime();
    var _ =
        link.requests()
            .write(key.name(), bytes, revision)
            .whenComplete((outcome, failure) -> {
              if (failure == null) {
                answered(changes, outcome);
              } else if (StoreException.of(failure).reason() == Reason.REFUSED
                  && readOnlyAllowed.getAsBoolean()) {
                fail(changes, StoreException.of(failure));
              } else {
                StoreException why = StoreException.of(failure);
                if (why.reason() == Reason.TOO_LARGE) {
                  value.onTooLarge(bytes.length);
                }
                if (why.reason().mayHaveWritten()) {
                  changes.forEach(it -> it.onUnconfirmed(new Unconfirmed(revision, why)));
                }
                contact.writeFailed(why, key.name(), bytes);
                checkBackend.run();
                retryAfterFailure(changes, why);
              }
            });
  }

  /** Notifies watchers before a change completes, as {@link KvStore#cas} promises. */
  private void answered(List<Change> changes, WriteResult outcome) {
    value.applyState(outcome.current(), 0, world.now());
    contact.answered(value.valueProblem());
    contact.writeSucceeded();
    try {
      changed.run();
    } finally {
      if (outcome.written()) {
        conflictsInRow = 0;
        afterConflict.reset();
        afterFailure.reset();
        V current = value.view();
        finish(changes, change -> change.done.complete(current));
      } else {
        retryAfterConflict(changes);
      }
    }
  }

  /**
   * Retries at once, because the refusal included the current value. Only every second retry waits,
   * because the value may be outdated after a pause.
   */
  private void retryAfterConflict(List<Change> changes) {
    link.metrics().conflicts.increment();
    String why = "%s: others wrote first, %d times".formatted(key, link.settings().maxAttempts());
    giveUp(
        changes.stream()
            .filter(it ->
                it.wasLastAttempt() && (turns.isEmpty() || it.age().compareTo(TURN_PATIENCE) > 0))
            .toList(),
        new StoreException(Reason.CONFLICTS, why));
    conflictsInRow++;
    turns.ifPresent(it ->
        it.onConflict(
            conflictsInRow, changes.getFirst().age(), Duration.ofNanos(world.nanoTime() - sentAt)));
    attemptAfter(
        conflictsInRow % 2 == 1 || turns.filter(WriteTurns::isOwn).isPresent()
            ? Duration.ZERO
            : afterConflict.next());
  }

  private void retryAfterFailure(List<Change> changes, StoreException why) {
    giveUp(
        changes.stream()
            .filter(change -> change.wasLastAttempt() || !why.reason().retryable())
            .toList(),
        why);
    attemptAfter(afterFailure.next());
  }

  private void giveUp(List<Change> changes, StoreException why) {
    waiting.removeAll(changes);
    changes.forEach(change -> change.fail(why));
  }

  /** Waits for at most one turn of another daemon, so that turns in a row can't stop this one. */
  private void attemptAfter(Duration ownPause) {
    Duration pause = ownPause.plus(turns.map(WriteTurns::pause).orElse(Duration.ZERO));
    if (waiting.isEmpty()) {
      writing = false;
    } else if (pause.isZero()) {
      attempt();
    } else {
      world.loop().after(pause, this::attempt);
    }
  }
}
