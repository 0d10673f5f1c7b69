package io.ringdaemon.gossip.mesh.scalecube.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import io.ringdaemon.gossip.mesh.security.Credentials;
import io.ringdaemon.gossip.mesh.wire.Wire;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Frames that wait to be written have 32 MiB. Whatever becomes of them, they give that back. */
class NettyPipeTest {
  private static final int FITTING = 31;

  private final Deque<ChannelPromise> unwritten = new ArrayDeque<>();
  private final EmbeddedChannel channel = new EmbeddedChannel(new SlowNetwork());
  private final NettyPipe pipe =
      new NettyPipe(
          channel,
          channel.eventLoop(),
          new Credentials.None(),
          new FrameReader(new FrameReader.Memory()),
          new AtomicLong(),
          owned -> null);
  private final List<String> outcomes = new ArrayList<>();

  private final class SlowNetwork extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext context, Object bytes, ChannelPromise promise) {
      ReferenceCountUtil.release(bytes);
      unwritten.add(promise);
    }
  }

  private List<String> send(int frames) {
    outcomes.clear();
    for (int i = 0; i < frames; i++) {
      pipe.send(
          new byte[Wire.MAX_FRAME],
          Wire.Delivery.of(() -> outcomes.add("written"), why -> outcomes.add(why.label())));
    }
    return outcomes;
  }

  @Test
  void writtenFramesMakeRoomForOthers() {
    for (int i = 0; i < 3; i++) {
      assertThat(send(FITTING)).isEmpty();
      unwritten.forEach(ChannelPromise::setSuccess);
      unwritten.clear();
      assertThat(outcomes).hasSize(FITTING).containsOnly("written");
    }
  }

  @Test
  void framesOfABrokenConnectionMakeRoomForOthers() {
    for (int i = 0; i < 3; i++) {
      assertThat(send(FITTING)).isEmpty();
      unwritten.forEach(promise -> promise.setFailure(new IOException("reset")));
      unwritten.clear();
      assertThat(outcomes).hasSize(FITTING).containsOnly("unreachable");
    }
  }

  @Test
  void framesWithoutRoomTakeNone() {
    assertThat(send(FITTING)).isEmpty();
    assertThat(send(FITTING)).hasSize(FITTING).containsOnly("memory");
    unwritten.forEach(ChannelPromise::setSuccess);
    assertThat(send(FITTING)).isEmpty();
  }
}
