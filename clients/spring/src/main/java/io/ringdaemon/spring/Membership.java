package io.ringdaemon.spring;

import io.ringdaemon.client.Candidate;
import io.ringdaemon.client.HandoverListener;
import io.ringdaemon.client.LeaderTask;
import io.ringdaemon.client.Registration;
import io.ringdaemon.text.Failures;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.properties.PropertyMapper;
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
  private final Thread startingThread = Thread.currentThread();
  private final CountDownLatch triedToJoin = new CountDownLatch(1);
  private volatile @Nullable Registration registration; // stays after leaving, for late requests
  private volatile Optional<Candidate> candidate = Optional.empty();
  private volatile boolean running;
  private volatile boolean applicationReady;

  Membership(ApplicationContext context, RingDaemonProperties properties, Daemon daemon) {
    this.context = context;
    this.properties = properties;
    this.daemon = daemon;
  }

  /** Waits if necessary, because a request can arrive as soon as the port is open. */
  Registration registration() throws InterruptedException {
    if (registration == null && !Thread.currentThread().equals(startingThread)) {
      var unused = triedToJoin.await(MAX_JOIN_WAIT_SECONDS, TimeUnit.SECONDS);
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
        : joined.problem();
  }

  /** Empty without a {@link LeaderTask}. */
  Optional<Boolean> leads() {
    return candidate.map(Candidate::held);
  }

  @Override
  public void start() {
    try {
      // Looked up only now, so that these beans can themselves depend on the Registration.
      LeaderTask task = context.getBeanProvider(LeaderTask.class).getIfAvailable();
      Registration.Builder builder = configured(daemon.registration());
      context.getBeanProvider(HandoverListener.class).ifAvailable(builder::onHandover);
      Registration joined = builder.register();
      registration = joined;
      running = true;
      candidate = task == null ? Optional.empty() : Optional.of(joined.lead(task));
    } catch (IOException | IllegalArgumentException e) {
      throw new SetupException(
          "The application can't join its ring: " + Failures.message(e),
          "Check the properties below ring-daemon, and that \"ring-daemon status\" works on this host. To run without a daemon, set ring-daemon.fake=true.",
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
    PropertyMapper map = PropertyMapper.get();
    map.from(context.getEnvironment().getProperty("local.server.port", Integer.class))
        .when(port -> port > 0)
        .to(builder::port);
    map.from(properties.port()).to(builder::port);
    map.from(properties.id()).whenHasText().to(builder::id);
    map.from(properties.address()).whenHasText().to(builder::address);
    map.from(properties.zone()).whenHasText().to(builder::zone);
    map.from(properties.weight()).to(builder::weight);
    map.from(properties.replicas()).to(builder::replicas);
    map.from(properties.spread()).to(builder::spread);
    map.from(properties.ttl()).to(builder::ttl);
    properties.labels().forEach(builder::label);
    return builder;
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
