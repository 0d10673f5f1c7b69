package io.ringdaemon.daemon.e2e;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.zip.CRC32;
import org.awaitility.Awaitility;

/**
 * Sends requests through the proxy at a port to echo_server.py, and asserts that they arrive
 * unchanged. Uses sockets, because an HTTP client would normalize and repeat requests.
 *
 * @param folder where the servers run
 * @param prefix what the proxy removes from a path
 */
record EchoRequests(Path folder, int port, String prefix) {
  static final String LARGE = "0123456789abcdef".repeat(1 << 17); // 2 MiB

  private static final String TARGET = "/a%2Fb//c/../%7e%20+;d?key=other&x=%26%3F+&&y";
  private static final Duration SOON = Duration.ofSeconds(30);

  /** The second half of an exchange that has reached a server. */
  interface Rest {
    void finish() throws IOException;
  }

  /** Returns the port of the server that has answered. */
  int post(String user, String body) throws IOException {
    try (Socket socket = open("POST", user, "Content-Length: " + body.length())) {
      write(socket, body);
      BufferedReader in = reader(socket);
      int server = readEcho(in);
      assertThat(in.readLine()).isEqualTo(checksum(body));
      return server;
    }
  }

  /** Returns when the server has the first chunk, which it wouldn't if the proxy buffered it. */
  Rest beginUpload(String user) throws IOException {
    String step = UUID.randomUUID().toString();
    Files.createFile(folder.resolve(step + ".resume"));
    Socket socket = open("POST", user, "Transfer-Encoding: chunked\r\nX-Step: " + step);
    write(socket, "5\r\nfirst\r\n");
    Awaitility.await("the first chunk through port " + port)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .atMost(SOON)
        .until(() -> Files.exists(folder.resolve(step + ".begun")));
    return () -> {
      try (socket) {
        write(socket, Integer.toHexString(LARGE.length()) + "\r\n" + LARGE + "\r\n0\r\n\r\n");
        BufferedReader in = reader(socket);
        readEcho(in);
        assertThat(in.readLine()).isEqualTo(checksum("first" + LARGE));
      }
    };
  }

  /** Returns with the first part of a response whose server holds back the rest. */
  Rest beginDownload(String user) throws IOException {
    String step = UUID.randomUUID().toString();
    Socket socket = open("POST", user, "Content-Length: 0\r\nX-Step: " + step);
    BufferedReader in = reader(socket);
    readEcho(in);
    return () -> {
      try (socket) {
        Files.createFile(folder.resolve(step + ".resume"));
        assertThat(in.readLine()).isEqualTo(checksum(""));
      }
    };
  }

  Rest beginWebSocket(String user) throws IOException {
    Socket socket =
        open(
            "GET",
            user,
            "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==");
    BufferedReader in = reader(socket);
    assertThat(readUntil(in, "")).startsWith("HTTP/1.1 101");
    return () -> {
      try (socket) {
        write(socket, "ping\n");
        assertThat(in.readLine()).isEqualTo("ping");
      }
    };
  }

  private Socket open(String method, String user, String headers) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout((int) SOON.toMillis());
    write(
        socket,
        "%s %s HTTP/1.1\r\nHost: shop.example:81\r\nX-User: %s\r\n%s\r\n%s\r\n\r\n"
            .formatted(method, prefix + TARGET, user, "api_key: a, b", headers));
    return socket;
  }

  private int readEcho(BufferedReader in) throws IOException {
    assertThat(readUntil(in, "")).startsWith("HTTP/1.1 200");
    int server = Integer.parseInt(in.readLine().replace("port ", ""));
    String head = readUntil(in, "end of head");
    assertThat(head)
        .startsWith("POST " + TARGET + " ")
        .containsIgnoringCase("\nHost: shop.example:81\n");
    if (prefix.isEmpty()) { // with a prefix the server is the daemon, which reads no such header
      assertThat(head).contains("\napi_key: a, b\n");
    }
    return server;
  }

  private static String readUntil(BufferedReader in, String last) throws IOException {
    StringBuilder text = new StringBuilder();
    for (String line = in.readLine(); line != null && !line.equals(last); line = in.readLine()) {
      text.append(line).append('\n');
    }
    return text.toString();
  }

  private static BufferedReader reader(Socket socket) throws IOException {
    return new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
  }

  private static void write(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(ISO_8859_1));
  }

  private static String checksum(String body) {
    CRC32 sum = new CRC32();
    sum.update(body.getBytes(ISO_8859_1));
    return "checksum " + sum.getValue();
  }
}
