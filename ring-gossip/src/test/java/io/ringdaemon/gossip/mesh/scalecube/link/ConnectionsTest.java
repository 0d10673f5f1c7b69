package io.ringdaemon.gossip.mesh.scalecube.link;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.gossip.mesh.scalecube.link.TestWire.TestPipe;
import io.ringdaemon.gossip.mesh.wire.MeshMetrics;
import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.proto.Frame;
import io.ringdaemon.proto.Refusal;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Connections are opened again after they broke, and those that have ended take no place. */
class ConnectionsTest {
  private static final String PEER = "10.0.0.2:1";
  private static final Frame MESSAGE =
      Frame.newBuilder().setGossip(ByteString.copyFromUtf8("hi")).build();

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final TestWire wire = new TestWire();
  private final List<String> events = new ArrayList<>();
  private final Links links =
      new Links(node.world(), wire, new MeshMetrics(Metrics.noop(), List::of), new Noted());

  private final class Noted implements IgnoredEvents {
    @Override
    public void connectionLost(String address) {
      events.add("lost " + address);
    }

    @Override
    public void unreachable(String address, Wire.Unreachable why) {
      events.add("unreachable " + address);
    }

    @Override
    public void refused(String address, String how, Refusal refusal) {
      events.add("refused " + address);
    }
  }

  @BeforeEach
  void introduce() {
    links.introduce(TestWire.hello("me", "10.0.0.1:1").getHello());
  }

  private void settle() {
    time.runFor(Duration.ofMillis(1));
  }

  /** Returns what became of the message. */
  private List<String> send() {
    List<String> delivery = new ArrayList<>();
    node.enter(() ->
        links.send(
            PEER,
            Link.Lane.MEMBERSHIP,
            MESSAGE,
            Wire.Delivery.of(() -> delivery.add("written"), why -> delivery.add(why.label()))));
    settle();
    return delivery;
  }

  private TestPipe call(String name, String address) {
    TestPipe caller = new TestPipe("/" + address).owned(links::accepted);
    caller.receive(TestWire.hello(name, address));
    settle();
    return caller;
  }

  @Test
  void aConnectionThatBrokeIsReplacedByTheNextMessage() {
    for (int i = 0; i < 3; i++) {
      List<String> delivery = send();
      assertThat(wire.dialed).hasSize(i + 1);
      wire.dialed.get(i).receive(TestWire.hello("peer", PEER));
      settle();
      assertThat(delivery).containsExactly("written");
      wire.dialed.get(i).hangUp();
      settle();
    }
    assertThat(events).containsExactly("lost " + PEER, "lost " + PEER, "lost " + PEER);
  }

  @Test
  void aPeerIsTriedAgainAfterItCouldNotBeReached() {
    wire.refuses = true;
    assertThat(send()).containsExactly("unreachable");
    assertThat(send()).containsExactly("unreachable");
    assertThat(wire.dials).isEqualTo(2);
    wire.refuses = false;
    send();
    assertThat(wire.dialed).hasSize(1);
  }

  @Test
  void aPeerThatDoesNotIntroduceItselfIsGivenUpAfterThreeSeconds() {
    List<String> delivery = send();
    TestPipe caller = new TestPipe("/10.0.0.3:1").owned(links::accepted);
    time.runFor(Duration.ofMillis(2_900));
    assertThat(delivery).isEmpty();
    assertThat(caller.open).isTrue();
    time.runFor(Duration.ofMillis(200));
    assertThat(delivery).containsExactly("unreachable");
    assertThat(events).containsExactly("unreachable " + PEER);
    assertThat(caller.open).isFalse();
  }

  @Test
  void callersThatHaveGoneMakeRoomForOthers() {
    for (int i = 0; i < Links.MAX_LINKS + 10; i++) {
      call("gone-" + i, "10.0.0.3:" + (i + 1)).hangUp();
    }
    settle();
    assertThat(call("next", "10.0.0.4:1").open).isTrue();
  }

  @Test
  void callersThatHaveIntroducedThemselvesStay() {
    List<TestPipe> callers = new ArrayList<>();
    for (int i = 0; i < Links.MAX_HANDSHAKES + 10; i++) {
      callers.add(call("n-" + i, "10.0.0.3:" + (i + 1)));
    }
    time.runFor(Duration.ofSeconds(5));
    assertThat(callers).allMatch(caller -> caller.open);
  }

  @Test
  void aConnectionIsClosedTenMinutesAfterItsLastMessage() {
    TestPipe used = call("used", "10.0.0.3:1");
    TestPipe idle = call("idle", "10.0.0.4:1");
    for (int minute = 0; minute < 30; minute++) {
      assertThat(idle.open).isEqualTo(minute < 10);
      used.receive(MESSAGE);
      time.runFor(Duration.ofMinutes(1));
      node.enter(links::sweep);
    }
    assertThat(used.open).isTrue();
  }

  @Test
  void aConnectionThatOnlySendsIsNotIdle() {
    send();
    wire.dialed.get(0).receive(TestWire.hello("peer", PEER));
    for (int minute = 0; minute < 30; minute++) {
      assertThat(send()).containsExactly("written");
      time.runFor(Duration.ofMinutes(1));
      node.enter(links::sweep);
    }
  }
}
