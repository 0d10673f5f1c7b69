package io.ringdaemon.client;

import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A daemon whose responses the test writes. Listens on a free port of the loopback interface. */
final class TestDaemon implements Closeable {
  /** A request that has arrived, and when. */
  record Call(String request, long arrived, Socket socket, BufferedReader in) {
    void send(String text) throws IOException {
      socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Sends the whole response. */
    void answer(String json) throws IOException {
      send("HTTP/1.0 200 OK\r\nX-Ring-Daemon: test\r\n\r\n" + json + "\n");
      socket.close();
    }

    /** Begins a response that {@link #event} continues. */
    void begin() throws IOException {
      send("HTTP/1.0 200 OK\r\nX-Ring-Daemon: test\r\n\r\n");
    }

    void event(String name, String json) throws IOException {
      send("event: " + name + "\ndata: " + json + "\n\n");
    }

    /** Ends the connection, without a response if there was none. */
    void hangUp() throws IOException {
      socket.close();
    }

    /** Whether the client still waits for a response. */
    boolean isOpen() throws IOException {
      socket.setSoTimeout(1);
      try {
        return in.read() >= 0;
      } catch (SocketTimeoutException waiting) {
        return true;
      }
    }

    /** Waits until the client closes the connection. */
    void awaitEnd() throws IOException {
      socket.setSoTimeout(30_000);
      if (in.read() >= 0) {
        throw new AssertionError("the client has sent more than a request");
      }
    }
  }

  private final ServerSocket server;
  private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();

  /** The garbage collector would close a connection whose call the test has dropped. */
  private final Queue<Socket> connections = new ConcurrentLinkedQueue<>();

  TestDaemon() throws IOException {
    server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    RingClient.thread(this::accept, "test-daemon").start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getLocalPort();
  }

  private void accept() {
    while (!server.isClosed()) {
      try {
        Socket socket = server.accept();
        connections.add(socket);
        if (server.isClosed()) { // accept() can still succeed while another thread closes it
          socket.close();
        }
        read(socket);
      } catch (IOException closed) {
        // by the test, or by a client that gave up
      }
    }
  }

  private void read(Socket socket) throws IOException {
    BufferedReader in =
        new BufferedReader(
            new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
    String request = in.readLine();
    String header = request;
    while (header != null && !header.isEmpty()) {
      header = in.readLine();
    }
    if (header != null) {
      calls.add(new Call(request, System.nanoTime(), socket, in));
    }
  }

  /** The next request, or null if none arrives in time. */
  @Nullable Call poll(Duration timeout) throws InterruptedException {
    return calls.poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** The next request with this method. */
  Call next(String method) throws InterruptedException {
    long until = System.nanoTime() + Duration.ofSeconds(30).toNanos();
    while (true) {
      Call call = poll(Duration.ofNanos(until - System.nanoTime()));
      if (call == null) {
        throw new AssertionError("no " + method + " within 30 s");
      }
      if (call.request.startsWith(method + " ")) {
        return call;
      }
    }
  }

  /** A ring without instances, whose leader is {@code leader}. */
  static String ring(String hash, String self, String leader) {
    return """
        {"replicationFactor": 1, "zoneAware": false, "hash": "%s", "selfId": "%s",\
         "leaderId": "%s", "epoch": 7, "instances": []}"""
        .formatted(hash, self, leader);
  }

  /** A ring with three replicas that "a" leads, from instances such as {@code "a:ACTIVE"}. */
  static String ring(long epoch, String instances) {
    return ring(3, false, epoch, Stream.of(instances.split(" ")).map(one -> one + ":healthy:-"));
  }

  /** The same from instances as {@code ID:STATE:STATUS:ZONE}. Each has one token. */
  static String ring(int replicas, boolean zoneAware, long epoch, Stream<String> instances) {
    return """
        {"replicationFactor": %d, "zoneAware": %b, "hash": "h", "selfId": "a",\
         "leaderId": "a", "epoch": %d, "instances": [%s]}"""
        .formatted(
            replicas,
            zoneAware,
            epoch,
            instances.map(TestDaemon::instance).collect(Collectors.joining(",")));
  }

  private static String instance(String text) {
    String[] parts = text.split(":", -1);
    return """
        {"id": "%s", "state": "%s", "status": "%s", "zone": "%s", "tokens": [%d],\
         "reason": "of a later release", "readOnly": false, "clockSkewed": false,\
         "stateChangedAt": "2026-01-01T00:00:00Z", "statusChangedAt": "2026-01-01T00:00:00Z"}"""
        .formatted(parts[0], parts[1], parts[2], parts[3].replace("-", ""), (int) text.charAt(0));
  }

  @Override
  public void close() throws IOException {
    server.close();
    for (Socket connection : connections) {
      connection.close();
    }
  }
}
