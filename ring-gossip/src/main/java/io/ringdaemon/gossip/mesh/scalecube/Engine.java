package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.gossip.mesh.peers.HealthScore;
import io.ringdaemon.gossip.mesh.peers.MeshConfig;
import io.ringdaemon.gossip.mesh.wire.MeshMetrics;
import io.scalecube.cluster.ClusterConfig;
import io.scalecube.cluster.Member;
import io.scalecube.cluster.fdetector.FailureDetector;
import io.scalecube.cluster.gossip.GossipProtocol;
import io.scalecube.cluster.membership.MembershipEvent;
import io.scalecube.cluster.membership.MembershipLoader;
import io.scalecube.cluster.membership.MembershipProtocolImpl;
import io.scalecube.cluster.metadata.MetadataStore;
import io.scalecube.cluster.metadata.MetadataStoreImpl;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.logging.Level;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Creates, starts and stops scalecube, and catches all its exceptions. Its own leave and gossip of
 * messages aren't used (docs/dev/reference/gossip.md, "Leaving", "Cost of membership gossip").
 *
 * <p><b>Threading:</b> {@link #start} loads hundreds of classes, so call it off the loop; events
 * arrive on scalecube's thread.
 */
final class Engine {
  /** Errors that reached no subscriber of reactor. */
  static final LongAdder ORPHANED = new LongAdder();

  private static final Logger LOG = LoggerFactory.getLogger(Engine.class);
  private static final AtomicBoolean HOOKED = new AtomicBoolean();

  static {
    MembershipLoader.load();
  }

  // A reference is kept because java.util.logging forgets the level of unreferenced loggers.
  private static final java.util.logging.Logger SCALECUBE =
      java.util.logging.Logger.getLogger("io.scalecube");

  private final MeshConfig config;
  private final String memberId;
  private final MeshTransport transport;
  private final FailureDetector detector;
  private final HealthScore health;
  private final MeshMetrics metrics;
  private final Consumer<MembershipEvent> events;
  private @Nullable Parts running; // guarded by this: start and stop come from two threads
  private volatile boolean stopped;

  Engine(
      MeshConfig config,
      String memberId,
      MeshTransport transport,
      FailureDetector detector,
      HealthScore health,
      MeshMetrics metrics,
      Consumer<MembershipEvent> events) {
    this.config = config;
    this.memberId = memberId;
    this.transport = transport;
    this.detector = detector;
    this.health = health;
    this.metrics = metrics;
    this.events = events;
    SCALECUBE.setLevel(Level.SEVERE); // its own lines repeat each event and each failed seed
    if (HOOKED.compareAndSet(false, true)) {
      Hooks.onErrorDropped(e -> {
        if (!(e instanceof MeshTransport.UndeliveredException)) {
          ORPHANED.increment();
          LOG.warn("The membership layer has an unhandled error.", e);
        }
      });
    }
  }

  synchronized void start(List<String> seeds) {
    if (stopped) {
      return;
    }
    try {
      running = new Parts(clusterConfig(seeds));
    } catch (RuntimeException e) {
      failed(e);
    }
  }

  /** Stops scalecube in the background. */
  synchronized void stop() {
    stopped = true;
    if (running != null) {
      running.stop();
    }
  }

  /**
   * What scalecube's own {@code ClusterImpl} is made of, without its leave, and with {@link
   * PeerPings} and {@link GossipRounds}.
   */
  private final class Parts {
    private final Scheduler thread =
        Schedulers.newSingle("sc-cluster-" + transport.address(), true);
    private final Sinks.Many<MembershipEvent> members = Sinks.many().multicast().directBestEffort();
    private final GossipProtocol gossip;
    private final MetadataStore metadata;
    private final MembershipProtocolImpl membership;

    private Parts(ClusterConfig settings) {
      Member self =
          new Member(memberId, settings.memberAlias(), transport.address(), SwimCheck.NAMESPACE);
      gossip = new GossipRounds(self, transport, memberEvents(), settings.gossipConfig(), thread);
      metadata = new MetadataStoreImpl(self, transport, null, settings, thread);
      membership =
          new MembershipProtocolImpl(
              self,
              transport,
              detector,
              gossip,
              metadata,
              settings,
              new PatientScheduler(thread, health));
      membership.listen().subscribe(this::onEvent, Engine.this::failed);
      gossip.start();
      metadata.start();
      membership.start().subscribe(started -> {}, Engine.this::failed);
    }

    private Flux<MembershipEvent> memberEvents() {
      return members.asFlux().onBackpressureBuffer();
    }

    private void onEvent(MembershipEvent event) {
      members.emitNext(event, Sinks.EmitFailureHandler.FAIL_FAST); // all on one thread
      publish(event);
    }

    private void stop() {
      thread.schedule(() -> {
        metadata.stop();
        membership.stop();
        gossip.stop();
        thread.dispose();
      });
    }
  }

  private ClusterConfig clusterConfig(List<String> seeds) {
    MeshTiming timing = new MeshTiming(config.pingInterval());
    return ClusterConfig.defaultLanConfig()
        .memberAlias(config.nodeName() + "@" + config.life())
        .metadataCodec(RefusingCodec.INSTANCE)
        .metadataTimeout((int) MeshTiming.METADATA_TIMEOUT.toMillis())
        .failureDetector(
            f -> f.pingInterval((int) timing.pingInterval().toMillis())) // for suspicions
        .gossip(g ->
            g.gossipInterval(timing.gossipInterval().toMillis())
                .gossipFanout(2)
                .gossipRepeatMult(1))
        .membership(m ->
            m.seedMembers(seeds)
                .syncInterval(10_000)
                .syncTimeout(3_000)
                .suspicionMult(MeshTiming.SUSPICION_MULT)
                .namespace(SwimCheck.NAMESPACE));
  }

  /** An exception here would end scalecube's subscription for good. */
  private void publish(MembershipEvent event) {
    if (stopped) {
      return;
    }
    try {
      events.accept(event);
    } catch (RuntimeException e) {
      failed(e);
    }
  }

  private void failed(Throwable e) {
    metrics.failures.increment();
    LOG.error("The membership layer has failed.", e);
  }
}
