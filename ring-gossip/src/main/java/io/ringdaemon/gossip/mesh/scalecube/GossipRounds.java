package io.ringdaemon.gossip.mesh.scalecube;

import io.scalecube.cluster.Member;
import io.scalecube.cluster.gossip.GossipConfig;
import io.scalecube.cluster.gossip.GossipProtocol;
import io.scalecube.cluster.gossip.GossipProtocolImpl;
import io.scalecube.cluster.membership.MembershipEvent;
import io.scalecube.cluster.transport.api.Message;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Scalecube's gossip, which sends ten times a second, but only while there is something to send. At
 * rest these rounds were most of what a node did. What this node has spread or received in the last
 * 10 s isn't spread again: scalecube would do so for each message that mentions a new member.
 * Confined to scalecube's thread.
 */
final class GossipRounds implements GossipProtocol {
  /** Longer than any gossip is kept, with all settings and cluster sizes. */
  private static final long AWAKE_MILLIS = Duration.ofSeconds(30).toMillis();

  private final Scheduler thread;
  private final MeshTransport transport;
  private final GossipProtocol gossip;
  private final long intervalMillis;
  private final Recent<Object> recent = new Recent<>();
  private @Nullable Runnable round;
  private boolean awake;
  private long awakeUntil;

  GossipRounds(
      Member self,
      MeshTransport transport,
      Flux<MembershipEvent> events,
      GossipConfig config,
      Scheduler thread) {
    this.thread = thread;
    this.transport = transport;
    this.intervalMillis = config.gossipInterval();
    this.gossip = new GossipProtocolImpl(self, transport, events, config, new Rounds());
  }

  @Override
  public void start() {
    gossip.start();
  }

  @Override
  public void stop() {
    round = null;
    gossip.stop();
  }

  @Override
  public Mono<String> spread(Message message) {
    return Mono.defer(() ->
        !transport.isOldNews(message) && remember(message) ? gossip.spread(message) : Mono.empty());
  }

  @Override
  public Flux<Message> listen() {
    return gossip.listen().doOnNext(this::remember); // what is new is passed on
  }

  /** Returns whether it is new. */
  private boolean remember(Message message) {
    wake();
    return recent.add(message.data(), thread.now(TimeUnit.NANOSECONDS));
  }

  private void wake() {
    awakeUntil = thread.now(TimeUnit.MILLISECONDS) + AWAKE_MILLIS;
    if (!awake) {
      awake = true;
      plan();
    }
  }

  private void plan() {
    var _ = thread.schedule(this::run, intervalMillis, TimeUnit.MILLISECONDS);
  }

  private void run() {
    Runnable now = round;
    awake = now != null && thread.now(TimeUnit.MILLISECONDS) < awakeUntil;
    if (now != null && awake) {
      plan();
      now.run();
    }
  }

  /** Scalecube's thread, except that the periodic task is ours to run. */
  private final class Rounds implements Scheduler {
    @Override
    public Disposable schedulePeriodically(Runnable task, long delay, long period, TimeUnit unit) {
      round = task;
      return () -> round = null;
    }

    @Override
    public Disposable schedule(Runnable task) {
      return thread.schedule(task);
    }

    @Override
    public Worker createWorker() {
      return thread.createWorker();
    }
  }
}
