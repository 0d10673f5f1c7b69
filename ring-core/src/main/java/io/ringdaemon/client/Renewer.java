package io.ringdaemon.client;

import io.ringdaemon.client.RegistrationTransport.Confirmation;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * Keeps a registration alive, and knows until when the daemon has confirmed it. One renewal always
 * waits at the daemon, which thus notices at once when this process dies. Failed renewals are
 * repeated until another process has the id; then the registration is <i>lost</i> for good.
 *
 * <p><b>Threading:</b> it has a thread of its own; the methods may be called on any.
 */
final class Renewer {
  private static final System.Logger LOG = System.getLogger(Registration.class.getName());

  /** The states of a registration, in the only order in which it passes them. */
  static final List<InstanceState> STATES =
      List.of(InstanceState.JOINING, InstanceState.ACTIVE, InstanceState.LEAVING);

  /** The least time from one renewal to the next, in case the daemon answers at once. */
  private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

  private static final long FIRST_PAUSE_MILLIS = 100;
  private static final long MAX_PAUSE_MILLIS = 500;

  /** A request on its way. {@code number} grows with each one. */
  private record Attempt(RegistrationRequest request, long number, long sent) {}

  private final RegistrationTransport transport;
  private final ClientViews views;
  private final Supplier<String> handover; // see HandoverRunner.progress
  private final SplittableRandom random = new SplittableRandom();
  private final Thread thread;
  private long attempts; // guarded by this
  private long confirmedAttempt; // guarded by this; the latest one that the daemon has answered
  private volatile RegistrationRequest request;
  private volatile long validUntil;
  private volatile String failure = ""; // why renewals fail, or the registration is lost
  private volatile boolean lost;
  private volatile boolean stopped;

  /** For a registration that the daemon has confirmed until {@code validUntil}. */
  Renewer(
      RegistrationTransport transport,
      ClientViews views,
      RegistrationRequest request,
      long validUntil,
      Supplier<String> handover) {
    this.transport = transport;
    this.views = views;
    this.handover = handover;
    this.request = request;
    this.validUntil = validUntil;
    this.thread = RingClient.thread(this::run, "ring-client-renewal-" + views.name());
  }

  static boolean isLater(InstanceState state, InstanceState other) {
    return STATES.indexOf(state) > STATES.indexOf(other);
  }

  void start() {
    thread.start();
  }

  RegistrationRequest request() {
    return request;
  }

  boolean isConfirmed(long now) {
    return !stopped && validUntil - now > 0;
  }

  boolean isLost() {
    return lost;
  }

  Optional<String> problem() {
    return Optional.of(failure).filter(reason -> !reason.isEmpty());
  }

  /**
   * Tells the daemon a later state at once. If that fails, the next renewal carries the state. An
   * earlier state is ignored.
   */
  void advanceTo(InstanceState state) {
    synchronized (this) {
      if (stopped || !isLater(state, request.state())) {
        return;
      }
      request = request.withState(state);
    }
    Attempt attempt = nextAttempt();
    try {
      confirmed(attempt, transport.put(attempt.request()));
    } catch (IOException e) {
      failed(attempt, e);
    }
  }

  void stop() {
    stopped = true;
    transport.stopRenewing();
    thread.interrupt();
  }

  private void run() {
    try {
      long pauseMillis = 0; // after a failure; the first is repeated at once
      while (!stopped) {
        Attempt attempt = nextAttempt();
        try {
          confirmed(attempt, transport.renew(attempt.request(), handover.get()));
          pauseMillis = 0;
          pause(MIN_INTERVAL.minusNanos(views.now() - attempt.sent()));
        } catch (IOException e) {
          failed(attempt, e);
          pause(Duration.ofMillis(withJitter(pauseMillis)));
          pauseMillis = Math.min(MAX_PAUSE_MILLIS, Math.max(FIRST_PAUSE_MILLIS, 2 * pauseMillis));
        }
      }
    } catch (InterruptedException e) {
      stopped = true; // only stop() interrupts this thread
    }
  }

  private long withJitter(long millis) {
    return millis == 0 ? 0 : random.nextLong(Math.max(FIRST_PAUSE_MILLIS, millis / 2), millis + 1);
  }

  private void pause(Duration planned) throws InterruptedException {
    if (!stopped && planned.compareTo(Duration.ZERO) > 0) {
      views.pause(planned);
    }
  }

  private synchronized Attempt nextAttempt() {
    return new Attempt(request, ++attempts, views.now());
  }

  /** The newest answer counts even if it is valid for less time, as that of a stopping daemon. */
  private void confirmed(Attempt attempt, Confirmation answer) {
    boolean recovered;
    synchronized (this) {
      if (stopped || attempt.number() < confirmedAttempt) {
        return;
      }
      confirmedAttempt = attempt.number();
      request = request.withRegisteredAt(answer.registeredAt());
      validUntil = attempt.sent() + answer.valid().toNanos();
      recovered = !failure.isEmpty();
      failure = "";
    }
    if (recovered) {
      LOG.log(Level.INFO, "{0} is registered in ring {1} again", request.id(), views.name());
    }
  }

  private void failed(Attempt attempt, IOException e) {
    boolean taken = e instanceof RefusedException refused && refused.isIdTaken();
    String reason =
        (taken ? "%s has lost its registration in ring %s: %s" : "can't renew %s in ring %s: %s")
            .formatted(request.id(), views.name(), Failures.message(e));
    boolean isNews;
    synchronized (this) {
      if (stopped || (!taken && attempt.number() < confirmedAttempt)) {
        return;
      }
      isNews = taken || failure.isEmpty();
      failure = reason;
      if (taken) {
        stopped = true;
        lost = true;
      }
    }
    if (isNews) {
      LOG.log(taken ? Level.ERROR : Level.WARNING, reason);
    }
    if (taken) {
      stop();
      views.wakeAll();
    }
  }
}
