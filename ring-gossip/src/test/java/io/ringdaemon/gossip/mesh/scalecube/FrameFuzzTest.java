package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.fuzz.Fuzz;
import io.ringdaemon.gossip.mesh.peers.TestMeshConfig;
import io.ringdaemon.gossip.mesh.scalecube.link.Handshake;
import io.ringdaemon.gossip.mesh.scalecube.link.IgnoredEvents;
import io.ringdaemon.gossip.mesh.scalecube.link.Link;
import io.ringdaemon.gossip.mesh.scalecube.link.Links;
import io.ringdaemon.gossip.mesh.scalecube.link.SealedWire;
import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.security.KeyRing;
import io.ringdaemon.gossip.mesh.security.SealedSession;
import io.ringdaemon.gossip.mesh.security.Side;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.MeshMetrics;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.gossip.sim.Gauges;
import io.ringdaemon.proto.DialedBack;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.Goodbye;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.proto.Probe;
import io.ringdaemon.proto.Refusal;
import io.ringdaemon.time.VirtualTime;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whatever a caller sends, before and after its introduction, the connection ends or goes on. */
@Tag("fuzz")
class FrameFuzzTest implements IgnoredEvents {
  private static final String HOST = "10.0.0.200";
  private static final int PORT = 7946;

  private final VirtualCluster cluster = new VirtualCluster(1);
  private final Gauges gauges = new Gauges();
  private final MeshMetrics metrics = new MeshMetrics(gauges, List::of);
  private Links links;
  private final Hello caller = hello("caller", "10.0.0.9");

  @AfterEach
  void end() {
    cluster.close();
  }

  @Test
  void framesOfStrangers() {
    listen(newWire());
    fuzz(frames(), List.of());
  }

  @Test
  void framesOfMembers() {
    listen(newWire());
    fuzz(frames(), List.of(Frame.newBuilder().setHello(caller).build().toByteArray()));
  }

  @Test
  void sealedFrames() throws Exception {
    KeyRing keys =
        KeyRing.parse(Path.of("keys"), KeyRing.generate(256, new SecureRandom(new byte[] {1})));
    SealedWire sealed = new SealedWire(newWire(), new SplittableRandom(1));
    sealed.use(keys);
    listen(sealed);
    SealedSession session = new SealedSession(Side.DIALER, keys, new SplittableRandom(2));
    byte[] greeting = session.hello();
    byte[] frame = new byte[200];
    frame[1] = 2; // sealed
    List<byte[]> samples = List.of(greeting, frame, new byte[] {0, 3});
    fuzz(samples, List.of());
    fuzz(samples, List.of(greeting));
  }

  private Wire newWire() {
    return cluster.network.wire(cluster.time.node());
  }

  private void listen(Wire wire) {
    VirtualTime.Node node = cluster.time.node();
    links = new Links(node.world(), wire, metrics, this);
    links.introduce(hello("node", HOST));
    wire.bind(HOST, PORT, links::accepted);
    cluster.time.runFor(Duration.ofMillis(10));
  }

  private void fuzz(List<byte[]> samples, List<byte[]> before) {
    Wire wire = newWire();
    Address to = Address.canonical(HOST + ":" + PORT).orElseThrow();
    new Fuzz(samples, 40, 1 << 20)
        .run(
            input -> {
              List<Wire.Pipe> pipes = new ArrayList<>();
              wire.dial(to, Duration.ofSeconds(1), pipe -> connected(pipes, pipe), why -> {});
              cluster.time.runFor(Duration.ofMillis(10));
              before.forEach(frame -> pipes.get(0).send(frame, Wire.Delivery.IGNORED));
              pipes.get(0).send(input, Wire.Delivery.IGNORED);
              cluster.time.runFor(Duration.ofMillis(10));
              pipes.get(0).close();
              cluster.time.runFor(Duration.ofMillis(10));
              return gauges;
            },
            seen -> assertThat(seen.read("ring_daemon_mesh_connections")).isZero());
  }

  private static Wire.PipeListener connected(List<Wire.Pipe> pipes, Wire.Pipe pipe) {
    pipes.add(pipe);
    return new Wire.PipeListener() {
      @Override
      public void frame(byte[] frame) {}

      @Override
      public void broken(ConnectionFailure fault) {}

      @Override
      public void closed() {}
    };
  }

  private List<byte[]> frames() {
    List<Frame> frames = new ArrayList<>();
    Samples.everyKind().forEach(swim -> frames.add(Frame.newBuilder().setSwim(swim).build()));
    frames.add(Frame.newBuilder().setHello(caller).build());
    frames.add(Frame.newBuilder().setGoodbye(Goodbye.newBuilder().setName("n")).build());
    frames.add(Frame.newBuilder().setProbe(Probe.newBuilder().setId(5)).build());
    frames.add(Frame.newBuilder().setRefusal(Refusal.newBuilder().setText("no")).build());
    frames.add(Frame.newBuilder().setDialedBack(DialedBack.newBuilder().setWhy("no")).build());
    return frames.stream().map(Frame::toByteArray).toList();
  }

  private static Hello hello(String name, String host) {
    return TestMeshConfig.of(name, 1, host, PORT)
        .build()
        .hello("id-of-" + name, Address.canonical(host + ":" + PORT).orElseThrow());
  }

  @Override
  public void frame(Link link, Hello peer, Frame frame) {
    if (frame.hasSwim()) {
      try {
        assertThat(SwimCodec.encode(SwimCodec.decode(frame.getSwim()))).isNotNull();
      } catch (SwimCheck.MalformedMessageException expected) {
        links.malformed(link, "swim");
      }
    }
  }

  @Override
  public void refused(String address, String how, Refusal refusal) {
    assertThat(Handshake.text(refusal)).isNotEmpty();
  }
}
