package io.ringdaemon.registration;

import io.ringdaemon.member.ApplicationRing;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the entry of one process of this host in its ring.
 *
 * <pre>
 *   renewed ──no renewal for the ttl, or a second after an aborted one──▶ expired ──a minute──▶ ended
 *      ▲ │                                                                 │  │                  ▲
 *      └─┼──────────────────────────── a renewal ──────────────────────────┘  └─ entry is gone ──┤
 *        └──────────────── the process leaves, or a later one has its id ────────────────────────┘
 * </pre>
 *
 * While it is renewed, it restores its entry if others remove or change it. Once it has expired it
 * touches only an entry that is still its own, and once it has ended it writes nothing.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> three timers and one waiting renewal.
 */
final class LocalRegistration {
  /** Proxies and connection limits close connections too, so the process may try again. */
  private static final Duration AFTER_ABORT = Duration.ofSeconds(1);

  /** How long an expired entry stays, so that operators see what has died. */
  static final Duration KEPT_EXPIRED = Duration.ofMinutes(1);

  /** Timestamps count seconds, so writing more often would make them run ahead of the clock. */
  private static final Duration REPAIR_INTERVAL = Duration.ofSeconds(1);

  private static final String NOT_RENEWED = "its process has stopped renewing its registration";

  private enum State {
    /** Its first request is about to be handled, and its entry isn't written yet. */
    NEW,
    /** The process has renewed in time. {@code expiry} leads to EXPIRED. */
    RENEWED,
    /** The entry says that the process has stopped renewing. {@code expiry} removes the entry. */
    EXPIRED,
    /** The registrar has forgotten it. No renewal waits, and {@code expiry} is cancelled. */
    ENDED
  }

  /** A renewal that isn't answered yet, so that a closed connection shows the process's death. */
  private record Waiting(CompletableFuture<Confirmation> answer, long arrived, Loop.Timer timer) {}

  private final Host host;
  private final ApplicationRing ring;
  private final Runnable onEnd;
  private RegistrationRequest request;
  private HandoverProgress handover = HandoverProgress.UNKNOWN;
  private long renewed; // elapsed time at the last renewal
  private State state = State.NEW;
  private boolean repairPaused; // the entry was restored within the last REPAIR_INTERVAL
  private Loop.Timer expiry = () -> {};
  private @Nullable Waiting waiting;

  LocalRegistration(Host host, ApplicationRing ring, RegistrationRequest request, Runnable onEnd) {
    this.host = host;
    this.ring = ring;
    this.request = request;
    this.onEnd = onEnd;
  }

  RegistrationRequest request() {
    return request;
  }

  /** On a drained host a process gets no keys again, so later calls of its listener don't count. */
  void onHandover(HandoverProgress progress, boolean drained) {
    if (!drained || handover != HandoverProgress.DONE) {
      handover = progress;
    }
  }

  /** The process may have got keys since it last said that it had none, so it must say it again. */
  void onDrain() {
    if (handover == HandoverProgress.DONE) {
      handover = HandoverProgress.PENDING;
    }
  }

  Optional<UnfinishedHandover> unfinishedHandover() {
    return handover == HandoverProgress.NONE || handover == HandoverProgress.DONE
        ? Optional.empty()
        : Optional.of(new UnfinishedHandover(request.ring(), request.id(), handover, isExpired()));
  }

  /**
   * Answers at once if the renewal changes the entry, otherwise after {@code wait}. The caller
   * cancels the answer, on any thread, if the client disconnects.
   */
  CompletableFuture<Confirmation> renew(RegistrationRequest next, Duration wait) {
    boolean changes = state != State.RENEWED || !next.equals(request);
    request = next;
    renewed = host.world.nanoTime();
    state = State.RENEWED;
    expireAfter(next.ttl());
    if (changes) {
      publish();
    }
    if (changes || wait.isZero()) {
      return CompletableFuture.completedFuture(confirmation(renewed));
    }
    answerWaiting();
    var answer = new CompletableFuture<Confirmation>();
    Duration longest = next.ttl().dividedBy(3); // the answer must arrive while the last one holds
    Loop loop = host.world.loop();
    Waiting mine =
        new Waiting(
            answer,
            renewed,
            loop.after(wait.compareTo(longest) < 0 ? wait : longest, this::answerWaiting));
    waiting = mine;
    var unused =
        answer.whenComplete(
            (sent, failure) -> {
              if (answer.isCancelled()) {
                loop.execute(() -> onAborted(mine));
              }
            });
    return answer;
  }

  private Confirmation confirmation(long arrived) {
    long until = host.validUntil.orElse(renewed + request.ttl().toNanos());
    boolean givesUpKeys = host.stopping() && host.restart.isEmpty();
    return new Confirmation(
        request, Duration.ofNanos(givesUpKeys ? 0 : Math.max(0, until - arrived)));
  }

  /** Answers a waiting renewal now. */
  void answerWaiting() {
    takeWaiting().ifPresent(it -> it.answer.complete(confirmation(it.arrived)));
  }

  private Optional<Waiting> takeWaiting() {
    Optional<Waiting> taken = Optional.ofNullable(waiting);
    waiting = null;
    taken.ifPresent(it -> it.timer.cancel());
    return taken;
  }

  private void onAborted(Waiting aborted) {
    if (aborted.equals(waiting)) {
      var unused = takeWaiting();
      expireAfter(AFTER_ABORT);
    }
  }

  private void expireAfter(Duration time) {
    expiry.cancel();
    expiry = host.world.loop().after(time, this::expire);
  }

  private void expire() {
    if (host.restart.isPresent()) {
      return; // the process was promised the grace, and this daemon ends in a moment
    }
    state = State.EXPIRED;
    expiry = host.world.loop().after(KEPT_EXPIRED, this::remove);
    update();
  }

  /** Writes the entry again after something has changed on this host. */
  void update() {
    if (keepsId()) {
      publish();
    }
  }

  /** Must be called after each change of the ring. Gives way, or restores the entry. */
  void check() {
    if (!keepsId() || repairPaused || isWritten()) {
      return;
    }
    repairPaused = true;
    host.world
        .loop()
        .after(
            REPAIR_INTERVAL,
            () -> {
              repairPaused = false;
              check();
            });
    boolean wasRemoved = entry().isEmpty();
    publish();
    if (wasRemoved) {
      ring.note("returned", request.id(), "was removed but is still running, so it rejoined");
    }
  }

  /** Ends this registration if it has no right to its id any more. */
  private boolean keepsId() {
    Optional<InstanceDesc> entry = entry();
    if (state == State.ENDED || isOwn(entry)) {
      return state != State.ENDED;
    }
    Optional<InstanceDesc> winner =
        entry
            .filter(other -> host.isHeld(other, ring.ring()))
            .filter(other -> !request.process().outranks(other.registrant().orElseThrow()));
    if (isExpired() || winner.filter(this::hasOwnIncarnation).isPresent()) {
      end(); // in the second case, the process has turned to another daemon
    } else if (winner.isPresent()) {
      var refusal = RegistrationRefusedException.takenBy(winner.get());
      takeWaiting().ifPresent(it -> it.answer.completeExceptionally(refusal));
      end();
      ring.note(
          "conflict",
          request.id(),
          "was registered on %s too, and later, so the process on this host has lost the ID"
              .formatted(winner.get().origin().node().name()));
    }
    return state != State.ENDED;
  }

  /** Takes the instance out of the ring, unless the entry has become another process's. */
  void remove() {
    boolean own = isOwn(entry());
    end();
    if (own) {
      ring.write(InstanceDesc.tombstone(request.id(), 0));
    }
  }

  /** Stops without a write. */
  void end() {
    state = State.ENDED;
    expiry.cancel();
    answerWaiting();
    onEnd.run();
  }

  private boolean isExpired() {
    return state == State.EXPIRED;
  }

  private Optional<InstanceDesc> entry() {
    return ring.value().instance(request.id());
  }

  private boolean isOwn(Optional<InstanceDesc> entry) {
    return entry.filter(host::wrote).filter(this::hasOwnIncarnation).isPresent();
  }

  private boolean hasOwnIncarnation(InstanceDesc entry) {
    return entry.registrant().orElseThrow().incarnation().equals(request.process().incarnation());
  }

  private boolean isWritten() {
    return entry().filter(wanted()::sameButForHeartbeat).isPresent();
  }

  private void publish() {
    if (!isWritten()) {
      ring.write(wanted());
    }
  }

  private InstanceDesc wanted() {
    String failing =
        isExpired() ? NOT_RENEWED : host.problem.isEmpty() ? request.failing() : host.problem;
    return InstanceDesc.of(request.id(), request.address(), "")
        .withState(request.state())
        .withRegistered(request.process().registeredMillis() / 1_000)
        .withReadOnly(entry().map(InstanceDesc::readOnly).orElse(ReadOnly.NEVER))
        .withVersions(Map.of(InstanceDesc.RING_DAEMON, InstanceDesc.PROTOCOL))
        .withOrigin(new Origin(host.self, failing, host.restart))
        .withRegistrant(request.process().withExpired(isExpired()));
  }
}
