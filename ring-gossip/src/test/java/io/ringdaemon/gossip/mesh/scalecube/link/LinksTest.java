package io.ringdaemon.gossip.mesh.scalecube.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.wire.MeshMetrics;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.time.VirtualTime;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** What connections may hold in memory, and how many there may be. */
class LinksTest {
  private final VirtualTime time = new VirtualTime(1);
  private final Links links =
      new Links(
          time.node().world(),
          unused(Wire.class),
          new MeshMetrics(Metrics.noop(), List::of),
          unused(Links.Events.class));

  private static <T> T unused(Class<T> type) {
    Object proxy =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              if (method.getName().equals("closed")) {
                return null;
              }
              throw new AssertionError("unexpected call of " + method);
            });
    return type.cast(proxy);
  }

  @Test
  void callersInTheHandshakeAreLimitedWhoeverHasGoneMeanwhile() {
    links.introduce(Wire.hello().setName("n").setAddress("10.0.0.1:1").build());
    for (int i = 0; i < Links.MAX_HANDSHAKES; i++) {
      Wire.PipeListener gone = links.accepted(new Caller());
      gone.closed();
    }
    List<Caller> callers = new ArrayList<>();
    for (int i = 0; i < Links.MAX_HANDSHAKES + 1; i++) {
      callers.add(new Caller());
      links.accepted(callers.get(i));
    }
    time.runFor(Duration.ofMillis(1));
    assertThat(callers.get(0).open).isFalse();
    assertThat(callers.subList(1, callers.size())).allMatch(caller -> caller.open);
  }

  @Test
  void whatWaitsForAConnectionIsBoundedInBytes() {
    Link link = new Link(Link.Lane.GOSSIP, "10.0.0.1:1", Link.State.DIALING, 0, new AtomicLong());
    List<String> lost = new ArrayList<>();
    Wire.Delivery delivery = Wire.Delivery.of(() -> {}, why -> lost.add(why.label()));
    byte[] frame = new byte[Wire.MAX_FRAME / 4];
    for (int i = 0; i < 6; i++) {
      link.send(frame, delivery, 0);
    }
    assertThat(lost).containsExactly("not_writable", "not_writable");
  }

  @Test
  void bytesThatAreRefusedForWantOfMemoryTakeNone() {
    AtomicLong ofAll = new AtomicLong();
    Link link = new Link(Link.Lane.INBOUND, "10.0.0.1:1", Link.State.OPEN, 0, ofAll);
    Wire.Pipe pipe = new Caller();
    assertThat(link.arrived(pipe, 1_000)).isTrue();
    assertThat(link.arrived(pipe, 1 << 30)).isFalse();
    link.handled(pipe, 1_000);
    assertThat(ofAll).hasValue(0);
  }

  /** A frame of a few bytes takes much more memory once it is parsed. */
  @Test
  void aPeerIsPausedWhenManyTinyFramesWait() {
    Link link = new Link(Link.Lane.INBOUND, "10.0.0.1:1", Link.State.OPEN, 0, new AtomicLong());
    Caller pipe = new Caller();
    int waiting = 0;
    while (pipe.reads && waiting < 100_000) {
      assertThat(link.arrived(pipe, 2)).isTrue();
      waiting++;
    }
    assertThat(waiting).isBetween(1_000, 50_000);
    for (int i = 0; i < waiting; i++) {
      link.handled(pipe, 2);
    }
    assertThat(pipe.reads).isTrue();
  }

  /** Nothing more arrives from a paused peer, so nothing would resume it later. */
  @Test
  void aPausedPeerIsReadAgainEvenWhileFramesOfOthersWait() {
    AtomicLong ofAll = new AtomicLong(20 << 20);
    Link link = new Link(Link.Lane.INBOUND, "10.0.0.1:1", Link.State.OPEN, 0, ofAll);
    Caller pipe = new Caller();
    assertThat(link.arrived(pipe, 2)).isTrue();
    assertThat(pipe.reads).isFalse();
    link.handled(pipe, 2);
    assertThat(pipe.reads).isTrue();
  }

  private static final class Caller implements Wire.Pipe {
    private boolean open = true;
    private boolean reads = true;

    @Override
    public void send(byte[] frame, Wire.Delivery delivery) {}

    @Override
    public boolean writable() {
      return true;
    }

    @Override
    public void close() {
      open = false;
    }

    @Override
    public Optional<String> certificateMismatch(String host) {
      return Optional.empty();
    }

    @Override
    public void introduced() {}

    @Override
    public void reading(boolean on) {
      reads = on;
    }

    @Override
    public String remote() {
      return "/10.0.0.2:1";
    }
  }
}
