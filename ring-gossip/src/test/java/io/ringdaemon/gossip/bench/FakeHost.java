package io.ringdaemon.gossip.bench;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.scalecube.link.IgnoredEvents;
import io.ringdaemon.gossip.mesh.scalecube.link.Link;
import io.ringdaemon.gossip.mesh.scalecube.link.Links;
import io.ringdaemon.gossip.mesh.wire.MeshMetrics;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.proto.MemberDetails;
import io.ringdaemon.proto.Probe;
import io.ringdaemon.proto.ProbeReply;
import io.ringdaemon.proto.Swim;
import io.ringdaemon.proto.SwimMember;
import io.ringdaemon.proto.SwimMetadata;
import io.ringdaemon.proto.SwimRecord;
import io.ringdaemon.proto.SwimRumor;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/**
 * One of the {@link FakeHosts}: real connections at a loopback address of its own, and the answers
 * that a daemon gives to membership messages. Confined to the loop.
 */
final class FakeHost implements IgnoredEvents {
  /** The length of a frame, and what encryption adds. */
  private static final int FRAME_OVERHEAD = 22;

  final Hello hello;
  private final FakeHosts all;
  private final Links links;
  private final MeshMetrics metrics = new MeshMetrics(Metrics.noop(), List::of);
  private final String ip;
  private int incarnation;
  private long rumors;
  private boolean met;
  private String partner =
      ""; // the address of the daemon that it talks to; empty for the first one

  FakeHost(FakeHosts all, World world, Wire wire, int number, Hello.Builder common, int port) {
    this.all = all;
    ip = "127.1." + number / 250 + "." + (1 + number % 250);
    hello =
        common
            .setName("host-%05d".formatted(number))
            .setMemberId(UUID.randomUUID().toString())
            .setAddress(ip + ":" + port)
            .setHttpAddress(ip + ":7980")
            .build();
    links = new Links(world, wire, metrics, this);
    links.introduce(hello);
  }

  CompletionStage<Integer> bind(Wire wire, int port) {
    return wire.bind(ip, port, links::accepted);
  }

  NodeLife id() {
    return new NodeLife(hello.getName(), hello.getLife());
  }

  int connections() {
    return metrics.connections.get();
  }

  void closeIdle(Duration idle) {
    links.closeIdle(idle);
  }

  static SwimMember member(Hello hello) {
    return SwimMember.newBuilder()
        .setId(hello.getMemberId())
        .setAlias(hello.getName() + "@" + hello.getLife())
        .setAddress(hello.getAddress())
        .setNamespace("ring")
        .build();
  }

  /** This host as its peers report it; with {@code details} they vouch for it. */
  SwimRecord record(boolean details) {
    SwimRecord.Builder record =
        SwimRecord.newBuilder().setMember(member(hello)).setIncarnation(incarnation);
    if (details) {
      record.setDetails(
          MemberDetails.newBuilder()
              .setHttpAddress(hello.getHttpAddress())
              .setRelease(hello.getRelease()));
    }
    return record.build();
  }

  /** Returns whether this host hadn't added the daemon yet. */
  boolean meet() {
    boolean first = !met;
    met = true;
    return first;
  }

  boolean hasMet() {
    return met;
  }

  /** Asks the daemon for its metadata, as a node does before it adds a member. */
  void call(Hello daemon) {
    turnTo(daemon.getAddress());
    send(swim().setCorrelationId(UUID.randomUUID().toString()).setMetadataRequest(member(daemon)));
  }

  FakeHost turnTo(String daemon) {
    partner = daemon;
    return this;
  }

  void ping() {
    send(Link.Lane.MEMBERSHIP, Frame.newBuilder().setProbe(Probe.newBuilder().setId(1)));
  }

  void sendRumor(SwimRecord record) {
    Swim.Builder swim = swim();
    swim.getGossipBuilder()
        .setFrom(hello.getMemberId())
        .addRumors(
            SwimRumor.newBuilder()
                .setGossiper(hello.getMemberId())
                .setSequence(rumors++)
                .setRecord(record));
    send(swim);
  }

  /** The daemon suspects this host. Returns whether that is new. */
  boolean refute(SwimRecord suspicion) {
    boolean isNew = suspicion.getIncarnation() >= incarnation;
    incarnation = Math.max(incarnation, suspicion.getIncarnation() + 1);
    sendRumor(record(false));
    return isNew;
  }

  void sendGossip(byte[] message) {
    send(Link.Lane.GOSSIP, Frame.newBuilder().setGossip(ByteString.copyFrom(message)));
  }

  @Override
  public void opened(Link link, Hello daemon) {
    all.onConnection(this, daemon);
    all.count(
        daemon.getSerializedSize() + FRAME_OVERHEAD, hello.getSerializedSize() + FRAME_OVERHEAD);
  }

  @Override
  public void frame(Link link, Hello daemon, Frame frame) {
    turnTo(daemon.getAddress());
    all.count(frame.getSerializedSize() + FRAME_OVERHEAD, 0);
    switch (frame.getKindCase()) {
      case PROBE -> answer(link, frame.getProbe());
      case GOSSIP -> all.onGossip(this, frame.getGossip().toByteArray());
      case SWIM -> onSwim(frame.getSwim());
      case MEMBERS_DIGEST -> {
        if (frame.getMembersDigest() != all.digest()) {
          send(swim().setSync(all.table()));
        }
      }
      default -> {}
    }
  }

  private void answer(Link link, Probe probe) {
    ProbeReply.Builder reply = ProbeReply.newBuilder().setId(probe.getId());
    all.hostAt(probe.getAddress()).ifPresent(host -> reply.setMemberId(host.hello.getMemberId()));
    Frame frame = Frame.newBuilder().setProbeReply(reply).build();
    all.count(0, frame.getSerializedSize() + FRAME_OVERHEAD);
    links.reply(link, frame);
  }

  private void onSwim(Swim swim) {
    swim.getGossip().getRumorsList().forEach(rumor -> all.onRecord(rumor.getRecord()));
    swim.getSync().getRecordsList().forEach(all::onRecord);
    Swim.Builder answer = swim().setCorrelationId(swim.getCorrelationId());
    if (swim.hasMetadataRequest()) {
      send(answer.setMetadataResponse(SwimMetadata.newBuilder().setMember(member(hello))));
    } else if (swim.hasMetadataResponse()) {
      all.onMet(this);
    } else if (swim.hasSync()) {
      send(answer.setSyncAck(all.table()));
    }
  }

  private Swim.Builder swim() {
    return Swim.newBuilder().setSender(hello.getAddress());
  }

  private void send(Swim.Builder swim) {
    send(Link.Lane.MEMBERSHIP, Frame.newBuilder().setSwim(swim));
  }

  private void send(Link.Lane lane, Frame.Builder builder) {
    Frame frame = builder.build();
    Runnable written = () -> all.count(0, frame.getSerializedSize() + FRAME_OVERHEAD);
    String daemon = partner.isEmpty() ? all.daemonAddress() : partner;
    links.send(daemon, lane, frame, Wire.Delivery.of(written, why -> all.suspect(daemon)));
  }
}
