package io.ringdaemon.store;

import io.ringdaemon.store.Backend.Following;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.internal.Backoff;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the local copy of a key, or of all keys with a prefix, up to date:
 *
 * <pre>
 *   READING ──answer──▶ FOLLOWING from the answer on ──ended, compacted, or found to be stuck──▶ READING
 *      ▲ │ failed: pause, with jitter
 *      └─┘
 * </pre>
 *
 * <p>If no change arrives for a while, a read checks whether the backend still answers, and whether
 * the watch has missed a change.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> one request and one watch at a time;
 * updates that arrive faster than the loop handles them are joined.
 *
 * @param <S> what the backend reports
 */
final class KeyFollower<S> {
  private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
  private static final Duration MAX_PAUSE = Duration.ofSeconds(5);

  /** What is followed. */
  interface Subject<S> {
    CompletionStage<S> read();

    /** Like {@link #read} while a watch is open, so {@link #asOf} needn't advance. */
    default CompletionStage<S> check() {
      return read();
    }

    /** Multiplies the interval of a costly {@link #check}. */
    default int intervalFactor() {
      return 1;
    }

    /** Watches for changes after {@link #asOf}. */
    Following follow(Backend.Follower<S> follower);

    /** {@link Stored#asOf} of the last state that was applied. */
    long asOf();

    /** Whether the watch should have reported {@code read} already. */
    boolean missed(S read);

    /**
     * Applies what the backend reported.
     *
     * @param knownAsOf {@link #asOf} when a read was sent; 0 for a watch
     */
    void applyState(S state, long knownAsOf);

    /** Joins two states that the watch reported one after the other. */
    S join(S earlier, S later);

    /** Why what is stored can't be used; empty if it can. */
    Optional<String> valueProblem();
  }

  private final Link link;
  private final Subject<S> subject;
  private final Contact contact;
  private final Runnable changed;
  private final Backoff pause;
  private boolean reading;
  private boolean stopped;
  private @Nullable Watching watching;
  private final PeriodicTask probe;

  /** {@code changed} is called when the value may have changed. */
  KeyFollower(Link link, Subject<S> subject, Contact contact, Runnable changed) {
    this.link = link;
    this.subject = subject;
    this.contact = contact;
    this.changed = changed;
    this.pause = new Backoff(link.world().chance(), FIRST_PAUSE, MAX_PAUSE);
    this.probe =
        PeriodicTask.start(
            link.world(), link.settings().maxSilence().dividedBy(2), 0.2, this::readIfSilent);
    read();
  }

  void stop() {
    stopped = true;
    probe.stop();
    stopFollowing();
  }

  /** Checks now whether the backend can be reached. */
  void readNow() {
    if (!reading) {
      read();
    }
  }

  private void readIfSilent() {
    if (!reading
        && contact.nanosSinceAnswer()
            > link.settings().maxSilence().toNanos() * subject.intervalFactor()) {
      read(watching == null ? subject::read : subject::check);
    }
  }

  private void read() {
    read(subject::read);
  }

  private void read(Supplier<CompletionStage<S>> request) {
    reading = true;
    long knownAsOf = subject.asOf();
    var _ =
        request
            .get()
            .whenComplete((stored, failure) -> {
              if (stopped) {
                return;
              }
              if (failure == null) {
                reading = false;
                pause.reset();
                applyRead(stored, knownAsOf);
              } else {
                contact.readFailed(StoreException.of(failure));
                stopFollowing();
                link.world().loop().after(pause.next(), this::readAgain);
              }
            });
  }

  private void readAgain() {
    if (!stopped) {
      read();
    }
  }

  private void applyRead(S read, long knownAsOf) {
    boolean missed = subject.missed(read);
    subject.applyState(read, knownAsOf);
    contact.answered(subject.valueProblem());
    if (watching == null || missed) {
      follow();
    }
    changed.run();
  }

  private void follow() {
    stopFollowing();
    Watching next = new Watching();
    watching = next;
    next.following = subject.follow(next);
  }

  private void stopFollowing() {
    Watching before = watching;
    watching = null;
    if (before != null && before.following != null) {
      before.following.cancel();
    }
  }

  /** A watch of the backend, called on the backend's threads. */
  private final class Watching implements Backend.Follower<S> {
    private final AtomicReference<@Nullable S> latest = new AtomicReference<>();
    private @Nullable Following following;

    @Override
    public void changed(S now) {
      S pending =
          latest.getAndAccumulate(
              now, (held, next) -> held == null ? next : subject.join(held, next));
      if (pending == null) {
        link.world().loop().execute(this::applyLatest);
      } else {
        link.metrics().coalesced.increment();
      }
    }

    private void applyLatest() {
      S now = latest.getAndSet(null);
      if (now != null && watching == this) {
        subject.applyState(now, 0);
        contact.answered(subject.valueProblem());
        changed.run();
      }
    }

    @Override
    public void failed(Throwable why) {
      link.world()
          .loop()
          .execute(() -> {
            if (watching == this) {
              stopFollowing(); // else the client may restart it, too
              link.metrics().restarts.increment();
              // Many nodes may lose their watch together, but should not all return together.
              link.world().loop().after(pause.next(), KeyFollower.this::readAndFollow);
            }
          });
    }
  }

  private void readAndFollow() {
    if (!stopped && !reading && watching == null) {
      read();
    }
  }
}
