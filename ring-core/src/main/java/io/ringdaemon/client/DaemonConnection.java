package io.ringdaemon.client;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to a daemon, one after the other, and connects whenever that is needed. It uses
 * HTTP/1.0, so that no body is chunked. A request is repeated if the daemon demands TLS, or refuses
 * a token that has been replaced in its file.
 *
 * <p><b>Threading:</b> one thread, but {@link #close} may be called on any, and ends a request that
 * waits. <b>Bounds:</b> a line or a body has at most 64 MiB.
 */
final class DaemonConnection implements Closeable {
  private static final int MAX_BYTES = 64 << 20;
  private static final int MAX_HEADERS = 100;

  /** The start of a response. The names of headers are in lower case. */
  private record Head(int status, Map<String, String> headers) {}

  private final DaemonAddress daemon;
  private volatile @Nullable Socket plain; // closing it never blocks, unlike closing TLS
  private volatile boolean closed;
  private @Nullable Socket socket; // the plain one, or TLS over it; null if not connected
  private byte[] buffer = new byte[8 << 10];
  private int start; // of what was read and not returned yet
  private int end;

  DaemonConnection(DaemonAddress daemon) {
    this.daemon = daemon;
  }

  /**
   * Sends a request and returns the body of the response. Each read may take {@code timeout}.
   *
   * @param json the body of the request; may be empty
   * @throws RefusedException the daemon has answered with an error
   */
  String call(String method, String path, String json, Duration timeout) throws IOException {
    String headers =
        "Accept: application/json\r\nConnection: keep-alive\r\n"
            + (json.isEmpty() ? "" : "Content-Type: application/json\r\n");
    try {
      return body(request(method + " " + path, headers, json, timeout));
    } catch (IOException e) {
      disconnect();
      throw e;
    }
  }

  /** Requests a stream of events, which {@link #line} then reads. */
  void openStream(String path, Duration timeout) throws IOException {
    request("GET " + path, "Accept: text/event-stream\r\n", "", timeout);
  }

  private Head request(String target, String headers, String json, Duration timeout)
      throws IOException {
    AccessToken token = daemon.token();
    String sent = token.value();
    Head head = send(target, headers, sent, json, timeout);
    boolean demandsTls = head.headers.containsKey("upgrade") && !(socket instanceof SSLSocket);
    if (demandsTls && daemon.upgrade()) {
      disconnect();
      head = send(target, headers, sent, json, timeout);
    }
    if (head.status == 401) {
      token.readAgain();
      if (!token.value().equals(sent)) {
        disconnect();
        head = send(target, headers, token.value(), json, timeout);
      }
    }
    if (head.status / 100 != 2) {
      throw refusal(head);
    }
    return head;
  }

  private Head send(String target, String headers, String token, String json, Duration timeout)
      throws IOException {
    byte[] body = json.getBytes(StandardCharsets.UTF_8);
    String head =
        (target + " HTTP/1.0\r\nHost: " + daemon.host() + "\r\n" + headers)
            + (token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n")
            + ("Content-Length: " + body.length + "\r\n\r\n");
    byte[] all =
        Arrays.copyOf(head.getBytes(StandardCharsets.ISO_8859_1), head.length() + body.length);
    System.arraycopy(body, 0, all, head.length(), body.length);
    if (socket == null) {
      connect(timeout);
    }
    setTimeout(timeout);
    connected().getOutputStream().write(all);
    return readHead();
  }

  private void connect(Duration timeout) throws IOException {
    Socket fresh = new Socket();
    plain = fresh;
    if (closed) { // close() may have missed the new socket
      fresh.close();
    }
    socket = daemon.connect(fresh, timeout);
  }

  private Socket connected() throws IOException {
    if (socket == null) {
      throw new IOException("not connected");
    }
    return socket;
  }

  private Head readHead() throws IOException {
    String[] first = line().split(" ", 3);
    Map<String, String> headers = new HashMap<>();
    String header = line();
    for (int i = 0; i < MAX_HEADERS && !header.isEmpty(); i++) {
      String[] parts = header.split(":", 2);
      headers.put(parts[0].toLowerCase(Locale.ROOT), parts[parts.length - 1].strip());
      header = line();
    }
    if (!headers.containsKey("x-ring-daemon")
        || first.length < 2
        || !first[1].matches("[1-5][0-9][0-9]")) {
      throw new IOException("the server isn't a ring-daemon");
    }
    return new Head(Integer.parseInt(first[1]), headers);
  }

  private RefusedException refusal(Head head) {
    String type = "";
    String detail = "status " + head.status;
    try {
      Json.Fields problem = Json.object(body(head));
      type = problem.optional("type");
      detail = problem.text("detail");
    } catch (IOException unexplained) {
      // the status must do
    }
    String advice = head.status == 401 ? " " + daemon.token().advice() : "";
    return new RefusedException(head.status, type, detail + advice);
  }

  /** Without a length, the body ends with the connection. */
  private String body(Head head) throws IOException {
    String header = head.status == 204 ? "0" : head.headers.getOrDefault("content-length", "");
    boolean hasLength = header.matches("[0-9]{1,9}");
    int length = hasLength ? Integer.parseInt(header) : Integer.MAX_VALUE;
    while (end - start < length) {
      if (!readMore()) {
        if (hasLength) {
          throw ended();
        }
        length = end - start;
      }
    }
    String body = new String(buffer, start, length, StandardCharsets.UTF_8);
    start += length;
    if (!hasLength || !"keep-alive".equalsIgnoreCase(head.headers.get("connection"))) {
      disconnect();
    }
    return body;
  }

  /** How long a read may take from now on. */
  void setTimeout(Duration timeout) throws IOException {
    connected().setSoTimeout((int) timeout.toMillis());
  }

  /** The next line, without its end. */
  String line() throws IOException {
    int searched = 0;
    while (true) {
      for (int i = start + searched; i < end; i++) {
        if (buffer[i] == '\n') {
          int length = i > start && buffer[i - 1] == '\r' ? i - 1 - start : i - start;
          String line = new String(buffer, start, length, StandardCharsets.UTF_8);
          start = i + 1;
          return line;
        }
      }
      searched = end - start;
      if (!readMore()) {
        throw ended();
      }
    }
  }

  private static EOFException ended() {
    return new EOFException("the daemon has closed the connection");
  }

  /** Returns false at the end of the connection. */
  private boolean readMore() throws IOException {
    makeRoom();
    int read = connected().getInputStream().read(buffer, end, buffer.length - end);
    end += Math.max(0, read);
    return read >= 0;
  }

  /** Moves what isn't returned yet to the beginning; a long line gets a larger buffer. */
  private void makeRoom() throws IOException {
    int length = end - start;
    if (length == buffer.length && length >= MAX_BYTES) {
      throw new IOException("the daemon's response has a line of more than 64 MiB");
    }
    byte[] larger = length == buffer.length ? new byte[length * 2] : buffer;
    if (larger != buffer || start > 0) {
      System.arraycopy(buffer, start, larger, 0, length);
    }
    buffer = larger;
    start = 0;
    end = length;
  }

  /** Frees the memory of a long line. */
  void shrink() {
    if (buffer.length > 64 << 10 && end - start < 8 << 10) {
      buffer = Arrays.copyOf(Arrays.copyOfRange(buffer, start, end), 8 << 10);
      end -= start;
      start = 0;
    }
  }

  private void disconnect() {
    closeSocket();
    socket = null;
    start = 0;
    end = 0;
  }

  /** Ends the connection for good. */
  @Override
  public void close() {
    closed = true;
    closeSocket();
  }

  private void closeSocket() {
    Socket open = plain;
    try {
      if (open != null) {
        open.close();
      }
    } catch (IOException gone) {
      // it was closed
    }
  }
}
