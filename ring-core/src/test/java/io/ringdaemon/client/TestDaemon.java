package io.ringdaemon.client;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.SequenceInputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** A daemon whose responses the test writes. Listens on a free port of the loopback interface. */
final class TestDaemon implements Closeable {
  /** A request that has arrived, and when. {@code headers} is their text. */
  record Call(
      String request, String headers, String body, long arrived, Socket socket, BufferedReader in) {
    void send(String text) throws IOException {
      socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Sends the whole response. */
    void answer(String json) throws IOException {
      send("HTTP/1.0 200 OK\r\nX-Ring-Daemon: test\r\n\r\n" + json + "\n");
      socket.close();
    }

    /** Sends a response with a length, after which the connection stays open. */
    void reply(int status, String json) throws IOException {
      send(
          "HTTP/1.1 %d X\r\nx-ring-daemon: test\r\nconnection: keep-alive\r\n%s\r\n%s"
              .formatted(
                  status,
                  status == 204
                      ? ""
                      : "content-length: " + json.getBytes(StandardCharsets.UTF_8).length + "\r\n",
                  json));
    }

    void refuse(int status, String type, String detail) throws IOException {
      reply(status, "{\"type\": \"%s\", \"detail\": \"%s\"}".formatted(type, detail));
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

  /** Answers requests. Each connection has a thread of its own. */
  interface Handler {
    void handle(Call call) throws IOException;
  }

  private final ServerSocket server;
  private final Optional<Handler> handler;
  private volatile Optional<SSLContext> tls = Optional.empty();
  private volatile boolean needsCertificate;
  private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();

  /** The garbage collector would close a connection whose call the test has dropped. */
  private final Queue<Socket> connections = new ConcurrentLinkedQueue<>();

  /** Keeps the first request of each connection for {@link #next} and {@link #poll}. */
  TestDaemon() throws IOException {
    this(Optional.empty());
  }

  TestDaemon(Handler handler) throws IOException {
    this(Optional.of(handler));
  }

  private TestDaemon(Optional<Handler> handler) throws IOException {
    this.handler = handler;
    server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    RingClient.thread(this::accept, "test-daemon").start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getLocalPort();
  }

  /** With TLS, plain HTTP gets the answer that a daemon gives. Needs a handler. */
  void useTls(Optional<SSLContext> context, boolean needsCertificate) {
    this.tls = context;
    this.needsCertificate = needsCertificate;
  }

  private void accept() {
    while (!server.isClosed()) {
      try {
        Socket socket = server.accept();
        connections.add(socket);
        if (server.isClosed()) { // accept() can still succeed while another thread closes it
          socket.close();
        }
        if (handler.isPresent()) {
          RingClient.thread(() -> serve(socket), "test-daemon-connection").start();
        } else {
          read(socket, reader(socket.getInputStream())).ifPresent(calls::add);
        }
      } catch (IOException closed) {
        // by the test, or by a client that gave up
      }
    }
  }

  private void serve(Socket plain) {
    try (plain) {
      Socket socket = plain;
      Handler answers = handler.orElseThrow();
      var first = new ByteArrayInputStream(new byte[] {(byte) plain.getInputStream().read()});
      boolean handshake = first.read() == 0x16;
      first.reset();
      InputStream bytes = new SequenceInputStream(first, plain.getInputStream());
      if (handshake && tls.isEmpty()) {
        return;
      } else if (handshake) {
        var secured = (SSLSocket) tls.get().getSocketFactory().createSocket(plain, first, true);
        secured.setNeedClientAuth(needsCertificate);
        socket = secured;
        bytes = secured.getInputStream();
      } else if (tls.isPresent()) {
        answers =
            call -> call.send("HTTP/1.1 400 X\r\nX-Ring-Daemon: test\r\nUpgrade: TLS/1.2\r\n\r\n");
      }
      BufferedReader in = reader(bytes);
      for (var call = read(socket, in); call.isPresent(); call = read(socket, in)) {
        answers.handle(call.get());
      }
    } catch (IOException closed) {
      // by the test, or by the client
    }
  }

  private static BufferedReader reader(InputStream bytes) {
    return new BufferedReader(new InputStreamReader(bytes, StandardCharsets.ISO_8859_1));
  }

  private static Optional<Call> read(Socket socket, BufferedReader in) throws IOException {
    String request = in.readLine();
    StringBuilder headers = new StringBuilder();
    int length = 0;
    String header = request == null ? null : in.readLine();
    for (; header != null && !header.isEmpty(); header = in.readLine()) {
      headers.append(header).append('\n');
      if (header.startsWith("Content-Length: ")) {
        length = Integer.parseInt(header.substring("Content-Length: ".length()));
      }
    }
    if (header == null) {
      return Optional.empty();
    }
    byte[] body = new byte[length];
    for (int i = 0; i < length; i++) {
      body[i] = (byte) in.read();
    }
    String text = new String(body, StandardCharsets.UTF_8);
    return Optional.of(new Call(request, headers.toString(), text, System.nanoTime(), socket, in));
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
     "keyHash": "fnv1a", "restartGraceMillis": 5000,\
     "leaderId": "%s", "epoch": 7, "instances": []}\
    """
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
     "keyHash": "fnv1a", "restartGraceMillis": 5000,\
     "leaderId": "a", "epoch": %d, "instances": [%s]}\
    """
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
     "stateChangedAt": "2026-01-01T00:00:00Z", "statusChangedAt": "2026-01-01T00:00:00Z"}\
    """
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
