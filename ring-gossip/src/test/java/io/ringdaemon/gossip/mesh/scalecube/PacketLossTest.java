package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A {@link MemoryNetwork} that loses packets behaves as TCP does. */
class PacketLossTest {
  private static final int CLOSED = -1;

  private final VirtualTime time = new VirtualTime(1);
  private final MemoryNetwork network = new MemoryNetwork(time, new VirtualSchedulers());
  private final List<Integer> received = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();

  @BeforeEach
  void listen() {
    network.wire(time.node()).bind("10.0.0.1", 7946, pipe -> new Recorder(received));
  }

  @Test
  void framesArriveLateButCompleteInOrderAndBeforeTheClose() {
    dial(pipe -> {
      network.loss = new PacketLoss(0.05, new SplittableRandom(1));
      IntStream.range(0, 100).forEach(i -> pipe.send(new byte[] {(byte) i}, Wire.Delivery.IGNORED));
      pipe.close();
    });

    Duration took = time.runUntil(Duration.ofMinutes(1), () -> received.contains(CLOSED));

    assertThat(took).isGreaterThan(Duration.ofMillis(200));
    assertThat(received)
        .isEqualTo(
            IntStream.concat(IntStream.range(0, 100), IntStream.of(CLOSED)).boxed().toList());
  }

  @Test
  void aConnectionFailsIfEitherOfItsFirstPacketsIsLost() {
    network.loss = new PacketLoss(0.05, new SplittableRandom(1));
    IntStream.range(0, 2_000).forEach(i -> dial(pipe -> {}));
    time.runFor(Duration.ofSeconds(2));
    assertThat(failures).hasSizeBetween(150, 240); // 9.75 %
  }

  private void dial(Consumer<Wire.Pipe> connected) {
    network
        .wire(time.node())
        .dial(
            Address.literal("10.0.0.1", 7946).orElseThrow(),
            Duration.ofSeconds(1),
            pipe -> {
              connected.accept(pipe);
              return new Recorder(new ArrayList<>());
            },
            why -> failures.add(why.reason()));
  }

  private record Recorder(List<Integer> received) implements Wire.PipeListener {
    @Override
    public void frame(byte[] frame) {
      received.add((int) frame[0]);
    }

    @Override
    public void broken(ConnectionFailure failure) {
      throw new AssertionError(failure);
    }

    @Override
    public void closed() {
      received.add(CLOSED);
    }
  }
}
