package io.ringdaemon.gossip.mesh.scalecube.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.TooLongFrameException;
import io.ringdaemon.gossip.mesh.wire.Wire;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Frames come whole, however they were cut on the way, and unfinished ones are bounded. */
class FrameReaderTest {
  private final FrameReader.Memory memory = new FrameReader.Memory();

  @Test
  void framesComeWholeHoweverTheyWereCut() {
    SplittableRandom chance = new SplittableRandom(1);
    List<byte[]> frames = new ArrayList<>();
    ByteBuf sent = Unpooled.buffer();
    for (int i = 0; i < 50; i++) {
      byte[] frame = new byte[i % 5 == 0 ? i / 5 : chance.nextInt(20_000)];
      chance.nextBytes(frame);
      frames.add(frame);
      sent.writeInt(frame.length).writeBytes(frame);
    }
    EmbeddedChannel channel = introduced();
    while (sent.isReadable()) {
      int part =
          Math.min(sent.readableBytes(), 1 + chance.nextInt(chance.nextBoolean() ? 5 : 9_000));
      channel.writeInbound(sent.readBytes(part));
    }
    for (byte[] frame : frames) {
      assertThat(channel.<byte[]>readInbound()).isEqualTo(frame);
    }
    assertThat(channel.<byte[]>readInbound()).isNull();
  }

  @Test
  void strangersMaySendOnlySmallFrames() {
    EmbeddedChannel stranger = new EmbeddedChannel(new FrameReader(memory));
    stranger.writeInbound(
        announced(FrameReader.SMALL), Unpooled.buffer().writeZero(FrameReader.SMALL));
    assertThat(stranger.<byte[]>readInbound()).hasSize(FrameReader.SMALL);
    assertThatThrownBy(() -> stranger.writeInbound(announced(FrameReader.SMALL + 100)))
        .isInstanceOf(TooLongFrameException.class);
    stranger.writeInbound(Unpooled.buffer().writeZero(100_000)); // what follows is ignored
    assertThat(stranger.<byte[]>readInbound()).isNull();
  }

  @Test
  void nobodyMaySendMoreThanTheLargestFrame() {
    for (int length : new int[] {Wire.MAX_FRAME + 100, -1, Integer.MIN_VALUE}) {
      assertThatThrownBy(() -> introduced().writeInbound(announced(length)))
          .isInstanceOf(TooLongFrameException.class);
    }
  }

  @Test
  void largeFramesThatNeverEndMakeRoomForOthers() {
    int fit = FrameReader.Memory.MAX / Wire.MAX_FRAME;
    List<EmbeddedChannel> idle = new ArrayList<>();
    for (int i = 0; i < fit + 3; i++) {
      EmbeddedChannel channel = introduced();
      channel.writeInbound(announced(Wire.MAX_FRAME));
      idle.add(channel);
    }
    for (int i = 0; i < idle.size(); i++) {
      assertThat(idle.get(i).isOpen()).as("connection %d", i).isEqualTo(i >= 3);
    }
    idle.remove(5).close().syncUninterruptibly(); // gives its memory back
    EmbeddedChannel other = introduced();
    other.writeInbound(announced(Wire.MAX_FRAME), Unpooled.buffer().writeZero(Wire.MAX_FRAME));
    assertThat(other.<byte[]>readInbound()).hasSize(Wire.MAX_FRAME);
    assertThat(idle.subList(3, idle.size())).allMatch(EmbeddedChannel::isOpen);
  }

  @Test
  void finishedFramesTakeNoMemory() {
    EmbeddedChannel channel = introduced();
    for (int i = 0; i < 2 * FrameReader.Memory.MAX / Wire.MAX_FRAME; i++) {
      channel.writeInbound(announced(Wire.MAX_FRAME), Unpooled.buffer().writeZero(Wire.MAX_FRAME));
      assertThat(channel.<byte[]>readInbound()).hasSize(Wire.MAX_FRAME);
    }
    assertThat(channel.isOpen()).isTrue();
  }

  private EmbeddedChannel introduced() {
    FrameReader reader = new FrameReader(memory);
    reader.introduced();
    return new EmbeddedChannel(reader);
  }

  private static ByteBuf announced(int length) {
    return Unpooled.buffer().writeInt(length);
  }
}
