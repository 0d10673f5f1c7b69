package io.ringdaemon.gossip.mesh.scalecube.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.wire.Wire;
import io.ringdaemon.proto.Hello;
import io.ringdaemon.proto.Refusal;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandshakeTest {
  private static String text(String sent) {
    return Handshake.text(
        Refusal.newBuilder().setReason(Refusal.Reason.BUSY).setText(sent).build());
  }

  /** Whatever a peer says of itself is shown on pages and in logs. */
  @Test
  void anIntroductionWithUnprintableTextIsRefused() {
    Hello ours = Wire.hello().setName("n1").setMemberId("id").setAddress("10.0.0.1:1").build();
    assertThat(Handshake.refusal(ours, ours, false)).isEmpty();
    String evil = "\u001b[2J";
    for (Hello theirs :
        List.of(
            ours.toBuilder().setName(evil).build(),
            ours.toBuilder().setMemberId(evil).build(),
            ours.toBuilder().setAddress(evil).build(),
            ours.toBuilder().setZone(evil).build(),
            ours.toBuilder().setHttpAddress(evil).build(),
            ours.toBuilder().setRelease(evil).build())) {
      assertThat(Handshake.refusal(ours, theirs, false).orElseThrow().getReason())
          .as(theirs.toString())
          .isEqualTo(Refusal.Reason.MALFORMED);
    }
  }

  /** It goes to the log, to pages and to terminals. */
  @Test
  void theTextOfARefusalIsShownOnlyIfItIsPrintable() {
    assertThat(text("has too many connections")).isEqualTo("has too many connections");
    assertThat(text("x".repeat(1_000))).hasSize(255);
    assertThat(text("\u001b[2J")).isEqualTo("BUSY");
    assertThat(text("busy\nerror: all is lost")).isEqualTo("BUSY");
    assertThat(text("")).isEqualTo("BUSY");
  }
}
