package io.ringdaemon.whole;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.ringdaemon.daemon.assembly.Insides;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Keeps each host of a cluster in its {@link Trouble}, through restarts of its daemon. */
final class Troubles {
  private static final Duration STALL = ofMillis(1_200);
  private static final Duration RENEWAL = ofMillis(100);

  private final Workload work;
  private final WholeCluster cluster;
  private final Map<String, Trouble> byAddress = new HashMap<>();
  private final Set<SimHost> stuck = new HashSet<>();

  Troubles(Workload work) {
    this.work = work;
    this.cluster = work.cluster;
    cluster.network.blockCalls((caller, called) -> !canCall(caller, called));
  }

  Trouble of(SimHost host) {
    return byAddress.getOrDefault(host.address(), Trouble.WELL);
  }

  private boolean canCall(String caller, String called) {
    return byAddress.get(caller) != Trouble.CANT_CALL
        && byAddress.get(called) != Trouble.PORT_CLOSED;
  }

  /** Whether one of the two can send the other a request, and get its answer. */
  boolean canTalk(SimHost one, SimHost other) {
    return canCall(one.address(), other.address()) || canCall(other.address(), one.address());
  }

  void begin(SimHost host, Trouble trouble) {
    cluster.tell("STORY %s becomes %s".formatted(host, trouble));
    byAddress.put(host.address(), trouble);
    boolean stallsPrograms = cluster.chance.nextBoolean();
    Runnable stall = stallsPrograms ? () -> host.freeze(STALL) : () -> host.freezeDaemon(STALL);
    switch (trouble) {
      case DEAD -> host.powerOff();
      case DRAINED -> host.change("PUT", "/api/v1/drain", "");
      case FAILING_CHECK -> repeat(host, RENEWAL, () -> reportCheck(host, "exec: exit code 1"));
      case FULL_DISK -> host.disk.setFull(true);
      case HANGING_DISK -> repeat(host, RENEWAL, () -> hangDisk(host));
      case CLOCK_AHEAD -> host.setClockError(ofDays(2));
      case STALLS_OFTEN -> repeat(host, ofSeconds(2), stall);
      case STALLS_SELDOM -> repeat(host, ofSeconds(10), stall);
      case WELL, CANT_CALL, PORT_CLOSED -> {}
    }
  }

  private void repeat(SimHost host, Duration period, Runnable action) {
    if (of(host) != Trouble.WELL) {
      action.run();
      cluster.time.after(period, () -> repeat(host, period, action));
    }
  }

  private static void hangDisk(SimHost host) {
    host.hangDisk(RENEWAL.multipliedBy(2));
  }

  static void reportCheck(SimHost host, String failure) {
    host.daemon()
        .flatMap(it -> Insides.ring(it, "default"))
        .ifPresent(ring -> host.loop().execute(() -> ring.member().failingCheck(failure)));
  }

  /** What other hosts can know. A daemon that can't read its disk never finishes its start. */
  Trouble seenAs(SimHost host) {
    return stuck.contains(host) ? Trouble.DEAD : of(host);
  }

  /** Starts a daemon that was stopped. */
  void start(SimHost host) {
    host.start();
    if (of(host) == Trouble.HANGING_DISK) {
      hangDisk(host);
      stuck.add(host);
    }
  }

  void end(SimHost host) {
    Trouble trouble = of(host);
    cluster.tell("STORY %s is no longer %s".formatted(host, trouble));
    byAddress.remove(host.address());
    stuck.remove(host);
    switch (trouble) {
      case DRAINED -> host.undoDrain();
      case FAILING_CHECK -> reportCheck(host, "");
      case FULL_DISK -> host.disk.setFull(false);
      case CLOCK_AHEAD -> host.setClockError(Duration.ZERO);
      default -> {}
    }
    if (!host.runs()) {
      host.start();
      work.startPrograms(host);
    }
  }
}
