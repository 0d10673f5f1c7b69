package io.ringdaemon.web.page;

import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Silence;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.http.EventStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Tells open pages every two seconds, and at once when a ring changes, how things stand: the mark
 * of what they show. A page with another mark loads itself again. The beat comes from the daemon's
 * loop, so one that stands still is noticed too.
 *
 * <p><b>Threading:</b> any thread. However many pages are open, the daemon is asked once.
 */
final class PageStream implements EventStream {
  private static final Duration BEAT = Duration.ofSeconds(2);
  private static final Executor LATER =
      CompletableFuture.delayedExecutor(BEAT.toMillis(), TimeUnit.MILLISECONDS);

  private final DaemonState state;
  private final String ring;

  private final Set<Sink> pages = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean following = new AtomicBoolean();
  private volatile List<CompletableFuture<?>> waits = List.of();

  /** {@code ring}: the one that is followed; empty: all of them, and the members. */
  PageStream(DaemonState state, String ring) {
    this.state = state;
    this.ring = ring;
  }

  private String mark() {
    return ring.isEmpty()
        ? mark(state.snapshot())
        : state.ring(ring).map(status -> Long.toString(status.index())).orElse("gone");
  }

  /** Changes when a page that shows more than one ring would. */
  static String mark(Snapshot snapshot) {
    StringBuilder all = new StringBuilder();
    for (RingStatus status : snapshot.rings()) {
      all.append(status.index()).append(status.problems()).append(' ');
    }
    for (PartitionRingStatus status : snapshot.partitionRings()) {
      all.append(status.index()).append(status.problems()).append(' ');
    }
    for (MemberStatus member : snapshot.members()) {
      all.append(member.name()).append(member.life()).append(member.state()).append(' ');
    }
    all.append(snapshot.node().notReady()).append(snapshot.node().problems());
    snapshot.featureProblems().forEach(problem -> all.append(problem.tag()));
    all.append(snapshot.silences().stream().map(Silence::until).toList());
    return Integer.toHexString(all.toString().hashCode());
  }

  @Override
  public Runnable open(Sink sink) {
    String mark = mark();
    sink.send(new Event(mark, "beat", mark));
    pages.add(sink);
    begin();
    return () -> {
      pages.remove(sink);
      if (pages.isEmpty()) {
        cancel();
      }
    };
  }

  private void begin() {
    if (!pages.isEmpty() && following.compareAndSet(false, true)) {
      follow();
    }
  }

  /** Waits for the next beat or change. */
  private void follow() {
    List<CompletableFuture<?>> next = new ArrayList<>();
    for (RingStatus status :
        ring.isEmpty() ? state.snapshot().rings() : state.ring(ring).stream().toList()) {
      next.add(state.changed(status.name(), status.index(), BEAT).toCompletableFuture());
    }
    if (next.isEmpty()) { // no ring is known yet
      next.add(CompletableFuture.runAsync(() -> {}, LATER));
    }
    waits = next;
    if (pages.isEmpty()) {
      cancel(); // the last one went meanwhile
    }
    var _ =
        CompletableFuture.anyOf(next.toArray(CompletableFuture[]::new))
            .whenComplete((status, cancelled) -> tell());
  }

  private void tell() {
    cancel();
    if (pages.isEmpty()) {
      following.set(false);
      begin(); // for a page that came in this moment
      return;
    }
    String mark = mark();
    Event beat = new Event(mark, "beat", mark);
    pages.forEach(page -> page.send(beat));
    follow();
  }

  private void cancel() {
    waits.forEach(wait -> wait.cancel(false));
  }
}
