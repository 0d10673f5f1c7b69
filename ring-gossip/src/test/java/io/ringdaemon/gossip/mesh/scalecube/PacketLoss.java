package io.ringdaemon.gossip.mesh.scalecube;

import java.time.Duration;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * What lost packets cost a TCP connection on Linux: time, and never data. Only the last packet of a
 * frame counts, because within a LAN the loss of an earlier one is repaired at once.
 *
 * @param share of all packets, below 1
 */
record PacketLoss(double share, RandomGenerator chance) {
  static final PacketLoss NONE = new PacketLoss(0, new SplittableRandom(0));

  private static final Duration FIRST_RETRANSMISSION = Duration.ofMillis(200);
  private static final Duration FIRST_REPEATED_SYN = Duration.ofSeconds(1);

  /** How much later a frame arrives. Later frames of its connection must wait for it. */
  Duration delayOfFrame() {
    return delay(share, FIRST_RETRANSMISSION);
  }

  /** How much longer it takes to connect. That needs a packet in each direction. */
  Duration delayOfConnect() {
    return delay(1 - (1 - share) * (1 - share), FIRST_REPEATED_SYN);
  }

  /** The pause doubles with each attempt that fails. */
  private Duration delay(double failing, Duration firstPause) {
    Duration delay = Duration.ZERO;
    while (failing > 0 && chance.nextDouble() < failing) {
      delay = delay.multipliedBy(2).plus(firstPause);
    }
    return delay;
  }
}
