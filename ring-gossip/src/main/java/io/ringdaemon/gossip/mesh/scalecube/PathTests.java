package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.scalecube.link.Link;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Tests the path to a member when a request has got no answer. The test probes the member on the
 * connection that carries requests. If no answer comes, it asks helpers. A member that has answered
 * a helper is neither slow nor frozen, so a probe that still has no answer shows a bad path. That
 * begins a detour if it lasts, or if it has happened shortly before, as on a path that loses
 * packets.
 *
 * <p>Answers travel on the member's own connection, so the probe can ask the member to test the way
 * back. No test makes anybody suspect the member.
 *
 * <p>Confined to the loop. <b>Bounds:</b> {@value #MAX_RUNNING} tests at a time. While a member
 * answers nobody, the pauses between its tests double, so that an overloaded leader gets few.
 */
final class PathTests {
  private static final int MAX_RUNNING = 8;
  private static final Duration FIRST_PAUSE = Duration.ofMillis(500);
  private static final Duration MAX_PAUSE = Duration.ofSeconds(16);

  /** Two late probes within this time count as a bad path. */
  private static final Duration MEMORY = Duration.ofSeconds(30);

  /** The direct path may take so many times as long as the way through a helper. */
  private static final int SLOWER = 4;

  private static final class History {
    private boolean isRunning;
    private long endedAt;
    private Duration pause = Duration.ZERO;
    private OptionalLong lateAt = OptionalLong.empty();
  }

  private final World world;
  private final Probes probes;
  private final ProbeTimeout probeTimeout;
  private final Supplier<List<String>> helpers;
  private final BiConsumer<String, String> beginDetour;
  private final Map<String, History> histories = BoundedMap.lru(Mesh.MAX_MEMBERS); // by address
  private int running;

  /** {@code beginDetour} gets the address of a member, and that of its relay. */
  PathTests(
      World world,
      Probes probes,
      ProbeTimeout probeTimeout,
      Supplier<List<String>> helpers,
      BiConsumer<String, String> beginDetour) {
    this.world = world;
    this.probes = probes;
    this.probeTimeout = probeTimeout;
    this.helpers = helpers;
    this.beginDetour = beginDetour;
  }

  /** Begins a test, unless a bound forbids that. {@code bothWays}: the member should test too. */
  void begin(String address, boolean bothWays) {
    History history = histories.computeIfAbsent(address, any -> new History());
    long rested = world.nanoTime() - history.endedAt;
    if (!history.isRunning
        && running < MAX_RUNNING
        && (history.pause.isZero() || rested >= history.pause.toNanos())) {
      if (rested > MEMORY.toNanos()) {
        history.pause = Duration.ZERO;
      }
      new Test(address, history).start(bothWays);
    }
  }

  private final class Test {
    private final String address;
    private final History history;
    private final Duration step = probeTimeout.get().multipliedBy(2);
    private boolean isOver;

    private Test(String address, History history) {
      this.address = address;
      this.history = history;
    }

    private void start(boolean bothWays) {
      history.isRunning = true;
      running++;
      after(step, this::askHelpers);
      probes.testDirectly(address, bothWays, MAX_PAUSE, () -> end(FIRST_PAUSE));
    }

    /** A timer that is late shows a stall of this node, behind which the answer may be waiting. */
    private void after(Duration delay, Runnable next) {
      long latest = world.nanoTime() + delay.plus(step.dividedBy(4)).toNanos();
      world
          .loop()
          .after(
              delay,
              () -> {
                if (world.nanoTime() - latest > 0) {
                  endWithoutResult();
                } else if (!isOver) {
                  next.run();
                }
              });
    }

    private void askHelpers() {
      long asked = world.nanoTime();
      var _ =
          probes
              .findRelay(helpers.get(), address, step.multipliedBy(2))
              .thenAccept(relay -> {
                Duration grace = step.plusNanos(SLOWER * (world.nanoTime() - asked));
                relay.ifPresentOrElse(it -> tryAnew(it, grace), this::endWithoutResult);
              });
    }

    /** A connection that a firewall has forgotten needs no detour, but only a new one. */
    private void tryAnew(String relay, Duration grace) {
      if (!isOver) {
        probes.probeAnew(address, Link.Lane.GOSSIP, grace.plus(step), any -> {});
        after(grace, () -> onLate(relay));
      }
    }

    private void onLate(String relay) {
      long now = world.nanoTime();
      boolean isRepeated = history.lateAt.stream().anyMatch(at -> now - at < MEMORY.toNanos());
      history.lateAt = isRepeated ? OptionalLong.empty() : OptionalLong.of(now);
      if (isRepeated) {
        end(FIRST_PAUSE);
        beginDetour.accept(address, relay);
      } else {
        after(step, () -> onLate(relay));
      }
    }

    private void endWithoutResult() {
      end(Collections.min(List.of(MAX_PAUSE, history.pause.multipliedBy(2).plus(FIRST_PAUSE))));
    }

    private void end(Duration pause) {
      if (!isOver) {
        isOver = true;
        running--;
        history.isRunning = false;
        history.endedAt = world.nanoTime();
        history.pause = pause;
      }
    }
  }
}
