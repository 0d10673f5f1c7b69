package io.ringdaemon.registration;

import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.member.ApplicationRing;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.KeyTakers;
import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps the entry of one instance of this host in its ring. The instance is one process, or several
 * that share it.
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
 * <p>A shared instance is renewed while any of its processes is, and ends when the last one leaves.
 * Its entry shows the process that serves best: see {@link #SERVES_BETTER}.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> two timers, and those of its processes.
 */
final class LocalRegistration {
  /** How long an expired entry stays, so that operators see what has died. */
  static final Duration KEPT_EXPIRED = Duration.ofMinutes(1);

  /** Timestamps count seconds, so writing more often would make them run ahead of the clock. */
  private static final Duration REPAIR_INTERVAL = Duration.ofSeconds(1);

  private static final String NOT_RENEWED = "its process has stopped renewing its registration";

  private static final List<InstanceState> WORST_TO_BEST =
      List.of(InstanceState.LEAVING, InstanceState.JOINING, InstanceState.ACTIVE);

  /** Among equals the newest process counts, so that a reload brings its labels and weight. */
  private static final Comparator<RegistrationRequest> SERVES_BETTER =
      Comparator.<RegistrationRequest>comparingInt(one -> WORST_TO_BEST.indexOf(one.state()))
          .thenComparing(one -> one.failing().isEmpty());

  private enum State {
    /** Its first request is about to be handled, and its entry isn't written yet. */
    NEW,
    /** It has at least one process. */
    RENEWED,
    /** It has no process, and the entry says so. {@code removal} discards it. */
    EXPIRED,
    /** The registrar has forgotten it. No renewal waits, and {@code removal} is cancelled. */
    ENDED
  }

  private final Host host;
  private final ApplicationRing ring;
  private final Runnable onEnd;
  private final Map<Long, Long> versions = new HashMap<>(); // of its entry

  /** Those that renew in time, by {@link RegistrationRequest#sharedAs}, the oldest first. */
  private final Map<String, LocalProcess> processes = new LinkedHashMap<>();

  /** Whether it is shared, and other processes than the first may have had it before. */
  private final boolean resumed;

  /** Whether it has found an ACTIVE entry of its incarnation. */
  private final boolean wasActive;

  private RegistrationRequest request; // of the process that serves best, or else of the last one
  private HandoverProgress handover = HandoverProgress.UNKNOWN;
  private State state = State.NEW;
  private String firewall = ""; // why it has given up its keys to the instances of other hosts
  private boolean repairPaused; // the entry was restored within the last REPAIR_INTERVAL
  private Loop.Timer removal = () -> {};

  LocalRegistration(
      Host host,
      ApplicationRing ring,
      RegistrationRequest request,
      String account,
      boolean returning,
      Runnable onEnd) {
    this.host = host;
    this.ring = ring;
    this.request = request;
    this.onEnd = onEnd;
    versions.put(InstanceDesc.RING_DAEMON, ProtocolLevel.latest().number());
    if (!account.isEmpty()) {
      versions.put(InstanceDesc.ACCOUNT, Integer.toUnsignedLong(Hashes.scattered(account)));
    }
    this.resumed = returning && request.isShared();
    this.wasActive =
        entry()
            .filter(this::hasOwnIncarnation)
            .filter(it -> it.state() == InstanceState.ACTIVE)
            .isPresent();
  }

  /** Whether {@code next} comes from a process of this instance, or from one that may join it. */
  boolean admits(RegistrationRequest next) {
    boolean joins = next.isShared() && !isExpired() && next.address().equals(request.address());
    return next.isShared() == request.isShared()
        && (joins || next.process().incarnation().equals(request.process().incarnation()));
  }

  boolean has(String process) {
    return processes.containsKey(process);
  }

  int processCount() {
    return processes.size();
  }

  /**
   * After a daemon's restart, the processes of a shared instance return one by one. Until all have
   * had time for that, the first must neither lower the instance's state nor remove it.
   */
  boolean awaitsProcesses() {
    return resumed && !host.clientsReturned;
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
   * If the renewal changes anything, answers as soon as the view shows that, otherwise as {@link
   * LocalProcess#renew} does. The request must be one that this registration {@link #admits}.
   */
  CompletableFuture<Confirmation> renew(RegistrationRequest sent, Duration wait) {
    String name = sent.sharedAs();
    LocalProcess known = processes.get(name);
    RegistrationRequest before = known != null ? known.request() : sent.isShared() ? sent : request;
    RegistrationRequest next = sent.within(request.process()).notBefore(before.state());
    boolean changes = known == null || !next.equals(before);
    CompletableFuture<Confirmation> answer =
        processes
            .computeIfAbsent(name, _ -> new LocalProcess(host, next, () -> expire(name)))
            .renew(next, changes ? Duration.ZERO : wait);
    if (changes) {
      state = State.RENEWED;
      removal.cancel();
      chooseRequest();
      publish();
      return answer.thenCombine(ring.shown(), (confirmation, shown) -> confirmation);
    }
    return answer;
  }

  private void chooseRequest() {
    request =
        processes.values().stream()
            .map(LocalProcess::request)
            .reduce((older, newer) -> SERVES_BETTER.compare(older, newer) > 0 ? older : newer)
            .orElse(request);
  }

  /** Answers the waiting renewals now. */
  void answerWaiting() {
    processes.values().forEach(LocalProcess::answerWaiting);
  }

  private void expire(String process) {
    if (host.restart.isPresent()) {
      return; // the process was promised the grace, and this daemon ends in a moment
    }
    drop(process);
    if (processes.isEmpty()) {
      state = State.EXPIRED;
      removal = host.world.loop().after(KEPT_EXPIRED, this::discard);
    }
    update();
  }

  /** Removes the instance, unless other processes still share it. */
  void leave(String process) {
    drop(process);
    if (processes.isEmpty()) {
      remove();
    } else {
      update();
    }
  }

  private void drop(String process) {
    Optional.ofNullable(processes.remove(process)).ifPresent(LocalProcess::stop);
    chooseRequest();
  }

  /** Writes the entry again after something has changed on this host. */
  void update() {
    if (keepsId()) {
      publish();
    }
  }

  /** See {@link io.ringdaemon.node.Liveness#oneWay}. Must be called regularly. */
  void onFirewall(Optional<String> oneWay) {
    String now =
        oneWay.filter(any -> KeyTakers.existBeside(host.self.name(), ring.ring())).orElse("");
    if (!now.equals(firewall)) {
      firewall = now;
      update();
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
      processes.values().forEach(process -> process.refuseWaiting(refusal));
      end();
      ring.note(
          "conflict",
          request.id(),
          "was registered on %s too, and later, so the process on this host has lost the ID"
              .formatted(winner.get().origin().node().name()));
    }
    return state != State.ENDED;
  }

  /** Ends an expired registration. Its entry stays if it is the ring's {@link Host#remnant}. */
  void discard() {
    if (isOwn(host.remnant(ring))) {
      end();
    } else {
      remove();
    }
  }

  /** Takes the instance out of the ring, unless the entry has become another process's. */
  private void remove() {
    boolean own = isOwn(entry());
    end();
    if (own) {
      ring.write(InstanceDesc.tombstone(request.id(), 0));
    }
  }

  /** Stops without a write. */
  void end() {
    state = State.ENDED;
    removal.cancel();
    processes.values().forEach(LocalProcess::stop);
    onEnd.run();
  }

  boolean isExpired() {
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
    String own = request.failing().isEmpty() ? firewall : request.failing();
    String failing = isExpired() ? NOT_RENEWED : host.problem.isEmpty() ? own : host.problem;
    return InstanceDesc.of(request.id(), request.address(), "")
        .withState(wasActive && awaitsProcesses() ? InstanceState.ACTIVE : request.state())
        .withRegistered(request.process().registeredMillis() / 1_000)
        .withReadOnly(entry().map(InstanceDesc::readOnly).orElse(ReadOnly.NEVER))
        .withVersions(versions)
        .withOrigin(new Origin(host.self, failing, host.restart))
        .withRegistrant(request.process().withExpired(isExpired()));
  }
}
