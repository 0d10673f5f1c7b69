package io.ringdaemon.gossip.mesh.scalecube.link;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.security.PeerCheck;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/**
 * Holds a new connection on loopback back until {@link PeerCheck} has allowed it. Nothing is read
 * or sent before, so the peer has no reason to close its end, which would hide its user.
 */
@SuppressWarnings("FutureReturnValueIgnored") // every outcome passes the connection on
final class PeerCheckHandler extends ChannelInboundHandlerAdapter {
  private static final long FIRST_PAUSE_MILLIS = 2;

  /** Together the pauses last about as long as a handshake may. */
  private static final long LAST_PAUSE_MILLIS = 1_024;

  /** Lets the refused daemon make its own check, so that it can report the cause too. */
  private static final long REFUSAL_DELAY_MILLIS = 200;

  private final PeerCheck check;

  PeerCheckHandler(PeerCheck check) {
    this.check = check;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (((InetSocketAddress) context.channel().remoteAddress()).getAddress().isLoopbackAddress()) {
      context.channel().config().setAutoRead(false);
      ask(context, FIRST_PAUSE_MILLIS);
    } else {
      context.fireChannelActive().pipeline().remove(this);
    }
  }

  private void ask(ChannelHandlerContext context, long pause) {
    check
        .of(
            (InetSocketAddress) context.channel().localAddress(),
            (InetSocketAddress) context.channel().remoteAddress())
        .thenAcceptAsync(verdict -> onVerdict(context, verdict, pause), context.executor());
  }

  private void onVerdict(ChannelHandlerContext context, PeerCheck.Verdict verdict, long pause) {
    if (verdict == PeerCheck.Verdict.ALLOWED) {
      context.fireChannelActive().channel().config().setAutoRead(true);
      context.pipeline().remove(this);
    } else if (verdict == PeerCheck.Verdict.ASK_AGAIN && pause <= LAST_PAUSE_MILLIS) {
      context.executor().schedule(() -> ask(context, 2 * pause), pause, TimeUnit.MILLISECONDS);
    } else if (verdict == PeerCheck.Verdict.OTHER_USER) {
      context
          .executor()
          .schedule(() -> refuse(context), REFUSAL_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    } else {
      context.fireChannelActive().close();
    }
  }

  private static void refuse(ChannelHandlerContext context) {
    context.fireChannelActive().fireUserEventTriggered(ConnectionFailure.otherUser()).close();
  }
}
