package io.ringdaemon.store;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A line to a port of this host that can be cut. */
public final class TcpProxy implements AutoCloseable {
  private final ServerSocket server;
  private volatile int target;
  private final List<Socket> open = new CopyOnWriteArrayList<>();
  private volatile boolean cut;

  public TcpProxy(int target) throws IOException {
    this.target = target;
    this.server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    thread(this::accept);
  }

  /** New connections go to this port, as those of a balancer do. Open ones stay. */
  public void redirect(int port) {
    target = port;
  }

  public int port() {
    return server.getLocalPort();
  }

  /** Ends all connections; new ones end at once. */
  public void cut() {
    cut = true;
    closeAll();
  }

  public void mend() {
    cut = false;
  }

  private void accept() {
    while (!server.isClosed()) {
      try {
        Socket client = server.accept();
        open.add(client);
        if (cut) { // checked after adding it, so that a cut at this moment doesn't miss it
          open.remove(client);
          client.close();
          continue;
        }
        Socket other = new Socket();
        open.add(other);
        other.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), target), 2000);
        thread(() -> pump(client, other));
        thread(() -> pump(other, client));
      } catch (IOException closedOrRefused) {
        // whoever connected sees its end, as over a broken line
      }
    }
  }

  private static void pump(Socket from, Socket to) {
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      in.transferTo(out);
    } catch (IOException ended) {
      // the try closes both
    }
  }

  private static void thread(Runnable work) {
    Thread thread = new Thread(work, "proxy");
    thread.setDaemon(true);
    thread.start();
  }

  private void closeAll() {
    for (Socket socket : open.toArray(Socket[]::new)) {
      open.remove(socket);
      try {
        socket.close();
      } catch (IOException closed) {
        // what was wanted
      }
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    closeAll();
  }
}
