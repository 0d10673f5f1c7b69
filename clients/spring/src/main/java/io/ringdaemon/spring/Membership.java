package io.ringdaemon.spring;

import io.ringdaemon.client.HandoverListener;
import io.ringdaemon.client.Registration;
import io.ringdaemon.client.internal.LeaderTaskLabel;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;

/**
 * Takes the application through its ring: JOINING once the port is open, ACTIVE when the
 * application is ready, and gone before the port closes.
 *
 * <p><b>Threading:</b> Spring starts and stops it; the other methods may be called on any thread.
 */
final class Membership implements SmartLifecycle, ApplicationListener<ApplicationReadyEvent> {
  private static final Log LOG = LogFactory.getLog(Membership.class);

  /**
   * Higher phases start later and stop earlier. The web server starts at 2048 below the default,
   * and begins to refuse requests at 1024 below it.
   */
  private static final int PHASE = DEFAULT_PHASE - 512;

  private static final long MAX_JOIN_WAIT_SECONDS = 30;

  private final ApplicationContext context;
  private final RingDaemonProperties properties;
  private final Daemon daemon;
  private final Candidacy candidacy;
  private final JobCalls calls;
  private final Thread startingThread = Thread.currentThread();
  private final CountDownLatch triedToJoin = new CountDownLatch(1);
  private volatile @Nullable Registration registration; // stays after leaving, for late requests
  private volatile boolean running;
  private volatile boolean applicationReady;

  Membership(
      ApplicationContext context,
      RingDaemonProperties properties,
      Daemon daemon,
      Candidacy candidacy,
      JobCalls calls) {
    this.context = context;
    this.properties = properties;
    this.daemon = daemon;
    this.candidacy = candidacy;
    this.calls = calls;
  }

  /** Waits if necessary, because a request can arrive as soon as the port is open. */
  Registration registration() throws InterruptedException {
    if (registration == null && !Thread.currentThread().equals(startingThread)) {
      var _ = triedToJoin.await(MAX_JOIN_WAIT_SECONDS, TimeUnit.SECONDS);
    }
    Registration joined = registration;
    if (joined == null) {
      throw new SetupException(
          "The Registration was used before the application has joined its ring. It joins when its port is open.",
          "Don't use it in a constructor or @PostConstruct method. Use an ApplicationRunner, or a bean of LeaderTask.");
    }
    return joined;
  }

  /** Why the registration or the candidacy doesn't work; otherwise empty. */
  Optional<String> problem() {
    Registration joined = registration;
    return joined == null
        ? Optional.of("the application hasn't joined its ring yet")
        : joined.problem().or(candidacy::problem);
  }

  /** What Actuator shows. The health is DOWN if there is a "problem". */
  Map<String, Object> healthDetails() {
    Map<String, Object> details = new LinkedHashMap<>();
    problem().ifPresent(problem -> details.put("problem", problem));
    if (candidacy.isCandidate()) {
      details.put("leader", candidacy.epoch() > 0);
    }
    return details;
  }

  @Override
  public void start() {
    try {
      candidacy.beforeJoining();
      Registration.Builder builder = configured(daemon.registration());
      // Looked up only now, so that this bean can itself depend on the Registration.
      context.getBeanProvider(HandoverListener.class).ifAvailable(builder::onHandover);
      Registration joined = builder.register();
      registration = joined;
      running = true;
      candidacy.onJoined(joined);
    } catch (IOException | IllegalArgumentException e) {
      throw new SetupException(
          "The application can't join its ring: " + Failures.message(e),
          "Check the properties below ring-daemon, and that \"ring-daemon status\" works on this host. "
              + Daemon.Fake.ADVICE,
          e);
    } catch (InterruptedException e) {
      throw interrupted(e);
    } finally {
      triedToJoin.countDown();
    }
    if (applicationReady) { // the context was stopped and is started again
      becomeActive();
    }
  }

  private Registration.Builder configured(Registration.Builder builder) {
    Optional.ofNullable(context.getEnvironment().getProperty("local.server.port", Integer.class))
        .filter(port -> port > 0)
        .ifPresent(builder::port);
    Optional.ofNullable(properties.port()).ifPresent(builder::port);
    RingDaemonProperties.text(properties.id()).ifPresent(builder::id);
    RingDaemonProperties.text(properties.address()).ifPresent(builder::address);
    RingDaemonProperties.text(properties.zone()).ifPresent(builder::zone);
    Optional.ofNullable(properties.weight()).ifPresent(builder::weight);
    Optional.ofNullable(properties.replicas()).ifPresent(builder::replicas);
    Optional.ofNullable(properties.spread()).ifPresent(builder::spread);
    Optional.ofNullable(properties.ttl()).ifPresent(builder::ttl);
    candidacy
        .taskLabel()
        .filter(this::fitsBesideOwnLabels)
        .ifPresent(tasks -> builder.label(LeaderTaskLabel.NAME, tasks));
    properties.labels().forEach(builder::label);
    return builder;
  }

  /** The daemon refuses an instance whose labels have more than 1 KiB. */
  private boolean fitsBesideOwnLabels(String tasks) {
    String all = properties.labels() + LeaderTaskLabel.NAME + tasks;
    return all.getBytes(StandardCharsets.UTF_8).length <= 1000;
  }

  /** Spring Boot reports readiness only after this, so a rolling deploy waits for the hand-over. */
  @Override
  public void onApplicationEvent(ApplicationReadyEvent event) {
    if (running && event.getApplicationContext().equals(context)) {
      applicationReady = true;
      becomeActive();
    }
  }

  private void becomeActive() {
    try {
      Registration joined = registration();
      joined.ready(properties.handoverTimeout());
      LOG.info(joined.id() + " is ACTIVE in its ring");
    } catch (TimeoutException e) {
      throw new SetupException(
          Failures.message(e),
          "Remove that cause. If the HandoverListener only needs more time, raise ring-daemon.handover-timeout.",
          e);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private static IllegalStateException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new IllegalStateException("interrupted while joining the ring", cause);
  }

  @Override
  public void stop() {
    running = false;
    calls.beforeLeaving();
    candidacy.beforeLeaving();
    try {
      leave();
      TimeUnit.MILLISECONDS.sleep(daemon.leaveDelay().toMillis());
    } catch (InterruptedException e) {
      LOG.warn("Interrupted while leaving the ring, so other instances may still send requests");
      Thread.currentThread().interrupt();
    }
  }

  private void leave() throws InterruptedException {
    Registration joined = registration;
    if (joined == null) {
      return;
    }
    try {
      joined.leave(properties.handoverTimeout());
      LOG.info(joined.id() + " has left its ring");
    } catch (IOException | TimeoutException e) {
      LOG.warn(Failures.message(e));
    }
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  /** Spring pauses the cached contexts of tests, which would otherwise leave and join each time. */
  @Override
  public boolean isPauseable() {
    return false;
  }

  @Override
  public int getPhase() {
    return PHASE;
  }
}
