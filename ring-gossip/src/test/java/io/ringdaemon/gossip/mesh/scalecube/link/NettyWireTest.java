package io.ringdaemon.gossip.mesh.scalecube.link;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.TestLoop;
import io.ringdaemon.gossip.mesh.security.ConnectionFailure;
import io.ringdaemon.gossip.mesh.security.PeerCheck;
import io.ringdaemon.gossip.mesh.wire.Wire;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A connection moves to the loop when its peer is accepted, and nothing is lost on the way. */
class NettyWireTest {
  private static final int FRAMES = 100;
  private static final int CONNECTIONS = 50;

  private final TestLoop loop = new TestLoop();
  private final NettyWire wire = new NettyWire(loop, PeerCheck.ANYBODY);
  private final BlockingQueue<Caller> callers = new LinkedBlockingQueue<>();
  private final int port = wire.bind("127.0.0.1", 0, this::accept).toCompletableFuture().join();

  private record Caller(Wire.Pipe pipe, TestLoop loop, BlockingQueue<String> events)
      implements Wire.PipeListener {
    @Override
    public void frame(byte[] frame) {
      events.add(frame[0] + (loop.inside() ? " on the loop" : " off the loop"));
    }

    @Override
    public void broken(ConnectionFailure failure) {
      events.add(failure.reason());
    }

    @Override
    public void closed() {
      events.add("closed");
    }

    String next() throws InterruptedException {
      return String.valueOf(events.poll(1, MINUTES));
    }
  }

  private Caller accept(Wire.Pipe pipe) {
    Caller caller = new Caller(pipe, loop, new LinkedBlockingQueue<>());
    callers.add(caller);
    return caller;
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(60_000);
    socket.setTcpNoDelay(true);
    return socket;
  }

  private static void send(Socket socket, int number) throws IOException {
    socket.getOutputStream().write(new byte[] {0, 0, 0, 1, (byte) number});
  }

  @AfterEach
  void stop() {
    wire.close().toCompletableFuture().join();
    loop.close();
  }

  @Test
  void onlyAcceptedPeersAreReadOnTheLoop() throws Exception {
    try (Socket socket = connect()) {
      Caller caller = callers.take();
      send(socket, 1);
      assertThat(caller.next()).isEqualTo("1 off the loop");
      loop.execute(() -> {
        caller.pipe().introduced();
        caller.pipe().send(new byte[0], Wire.Delivery.IGNORED);
      });
      assertThat(new DataInputStream(socket.getInputStream()).readInt()).isZero();
      send(socket, 2);
      assertThat(caller.next()).isEqualTo("2 on the loop");
    }
  }

  @Test
  void framesKeepTheirOrderInBothDirectionsDuringTheMove() throws Exception {
    for (int round = 0; round < CONNECTIONS; round++) {
      try (Socket socket = connect()) {
        Caller caller = callers.take();
        for (int i = 0; i < FRAMES; i++) {
          byte[] frame = {(byte) i};
          if (i == round) {
            loop.execute(caller.pipe()::introduced);
          }
          loop.execute(() -> caller.pipe().send(frame, Wire.Delivery.IGNORED));
          send(socket, i);
        }
        DataInputStream in = new DataInputStream(socket.getInputStream());
        for (int i = 0; i < FRAMES; i++) {
          assertThat(in.readInt()).isOne();
          assertThat(in.read()).isEqualTo(i);
          assertThat(caller.next()).startsWith(i + " ");
        }
      }
    }
  }

  @Test
  void aConnectionThatEndsDuringTheMoveIsReportedAsClosed() throws Exception {
    for (int round = 0; round < CONNECTIONS; round++) {
      Caller caller;
      try (Socket socket = connect()) {
        caller = callers.take();
        loop.execute(caller.pipe()::introduced);
        if (round % 2 == 0) {
          loop.execute(caller.pipe()::close);
          assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
      }
      assertThat(caller.next()).isEqualTo("closed");
    }
  }
}
