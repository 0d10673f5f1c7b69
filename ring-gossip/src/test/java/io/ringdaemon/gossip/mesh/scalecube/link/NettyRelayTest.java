package io.ringdaemon.gossip.mesh.scalecube.link;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.RealNode;
import io.ringdaemon.gossip.mesh.TestLoop;
import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.security.PeerCheck;
import io.ringdaemon.gossip.mesh.security.TestCertificates;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A relay copies the bytes of callers that have a ticket, over real sockets. */
@Tag("slow") // a ticket expires in real time
class NettyRelayTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final String CLOSED = "closed";

  private final TestLoop loop = new TestLoop();
  private final List<Host> hosts = new ArrayList<>();
  private final Host caller = new Host();
  private final Host relay = new Host();
  private final Host member = new Host();

  /** One end of a connection. Its events are frames, or the reason of its end. */
  private record End(Wire.Pipe pipe, BlockingQueue<Object> events) implements Wire.PipeListener {
    @Override
    public void frame(byte[] frame) {
      events.add(frame);
    }

    @Override
    public void broken(ConnectionFailure failure) {
      events.add(failure);
    }

    @Override
    public void closed() {
      events.add(CLOSED);
    }

    Object next() throws InterruptedException {
      return events.poll(1, MINUTES);
    }

    void send(byte[] frame) {
      pipe.send(frame, Wire.Delivery.IGNORED);
    }
  }

  private final class Host {
    private final NettyWire wire = new NettyWire(loop, PeerCheck.ANYBODY);
    private final BlockingQueue<End> ends = new LinkedBlockingQueue<>();
    private final int port = wire.bind("127.0.0.1", 0, this::add).toCompletableFuture().join();
    private final Address address = Address.literal("127.0.0.1", port).orElseThrow();

    private Host() {
      hosts.add(this);
    }

    private End add(Wire.Pipe pipe) {
      End end = new End(pipe, new LinkedBlockingQueue<>());
      ends.add(end);
      return end;
    }
  }

  @AfterEach
  void stop() {
    hosts.forEach(host -> host.wire.close().toCompletableFuture().join());
    loop.close();
  }

  /** Completes only if it fails. */
  private CompletableFuture<Wire.Unreachable> dial(long ticket) {
    CompletableFuture<Wire.Unreachable> failure = new CompletableFuture<>();
    caller.wire.dialThrough(
        relay.address, ticket, member.address, LONG, caller::add, failure::complete);
    return failure;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void framesPassInBothDirectionsUntilOneEndCloses(boolean tls, @TempDir Path folder)
      throws Exception {
    if (tls) {
      TestCertificates certificates = new TestCertificates(folder, "ca");
      for (Host host : hosts) {
        host.wire.use(certificates.tls("n" + hosts.indexOf(host)).load());
      }
    }
    assertThat(relay.wire.allowRelay(7, member.address)).isTrue();
    CompletableFuture<Wire.Unreachable> failure = dial(7);
    End near = caller.ends.poll(1, MINUTES);
    End far = member.ends.poll(1, MINUTES);

    End atRelay = relay.ends.remove();
    assertThat(atRelay.next()).as("all that the relay's own node sees").isEqualTo(CLOSED);
    atRelay.pipe().close(); // as Links does
    near.send(new byte[] {1});
    assertThat(far.next()).isEqualTo(new byte[] {1});

    byte[] large = new byte[Wire.MAX_FRAME];
    new SplittableRandom(1).nextBytes(large);
    loop.execute(() -> {
      far.pipe().introduced();
      far.send(new byte[] {2});
    });
    assertThat(near.next()).isEqualTo(new byte[] {2});
    near.send(large);
    assertThat(far.next()).isEqualTo(large);

    far.pipe().close();
    assertThat(near.next()).isEqualTo(CLOSED);
    assertThat(failure).isNotDone();
    assertThat(dial(7))
        .as("a used ticket")
        .succeedsWithin(LONG)
        .isEqualTo(Wire.Unreachable.NO_DETOUR);
  }

  @Test
  void aClosedPortBehindTheRelayIsNoProofOfACrash() {
    member.wire.close().toCompletableFuture().join();
    relay.wire.allowRelay(7, member.address);

    assertThat(dial(7)).succeedsWithin(LONG).matches(why -> !why.portClosed());
  }

  @Test
  void ticketsAreBoundedAndExpire() {
    long given =
        LongStream.range(0, 2 * NettyRelay.MAX_CONNECTIONS)
            .filter(ticket -> relay.wire.allowRelay(ticket, member.address))
            .count();
    assertThat(given).isEqualTo(NettyRelay.MAX_CONNECTIONS);

    RealNode.await("room", LONG, () -> relay.wire.allowRelay(-1, member.address));
    assertThat(dial(0)).succeedsWithin(LONG).isEqualTo(Wire.Unreachable.NO_DETOUR);
  }
}
