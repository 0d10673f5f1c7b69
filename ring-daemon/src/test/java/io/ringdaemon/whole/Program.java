package io.ringdaemon.whole;

import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.web.TextResponse;
import java.time.Duration;
import java.util.function.Consumer;

/** A process beside a daemon. It knows the daemon only by its HTTP routes. */
abstract class Program {
  /** A frozen process can't stop its work in time. It must do so this soon after it wakes up. */
  private static final Duration TIME_TO_NOTICE = Duration.ofSeconds(5);

  final SimHost host;
  final WholeCluster cluster;
  final Ledger ledger;
  final VirtualTime.Node loop;
  private long excusedUntil = Long.MIN_VALUE;

  Program(WholeCluster cluster, SimHost host, Ledger ledger) {
    this.cluster = cluster;
    this.host = host;
    this.ledger = ledger;
    this.loop = cluster.time.node();
    host.programs.add(this);
    loop.execute(this::begin);
  }

  abstract void begin();

  /** SIGTERM. The program must end its work, and call {@link #kill}. */
  abstract void onStop();

  /** Whether this work rests from its end until its next start. */
  boolean mustGoOn(String work) {
    return true;
  }

  final void stop() {
    loop.execute(this::onStop);
  }

  /** The process ends, and its work with it. */
  final void kill() {
    loop.kill();
    host.programs.remove(this);
    ledger.workOf(this).forEach(work -> ledger.onEnd(work, this));
  }

  final void freeze(Duration time) {
    loop.freeze(time);
    // After a short freeze it must still keep its deadlines, which have room for that.
    if (time.toSeconds() >= 1) {
      excusedUntil = loop.nanoTime() + time.plus(TIME_TO_NOTICE).toNanos();
    }
  }

  final boolean wasFrozenLately() {
    return loop.nanoTime() < excusedUntil;
  }

  final String newId() {
    return Long.toHexString(cluster.chance.nextLong());
  }

  final void send(
      String method, String target, String body, Duration limit, Consumer<TextResponse> then) {
    var _ =
        host.send(method, target, body, limit)
            .thenAccept(answer -> loop.execute(() -> then.accept(answer)));
  }
}
