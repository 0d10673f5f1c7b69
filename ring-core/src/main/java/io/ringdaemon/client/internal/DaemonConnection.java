package io.ringdaemon.client.internal;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import javax.net.ssl.SSLSocket;

/**
 * An HTTP connection for one request after the other. The JDK's clients take longer to start than
 * the rest of a command. It follows no redirects.
 *
 * <p><b>Threading:</b> one thread at a time, but {@link #close} may be called on any, and ends a
 * request that waits. <b>Bounds:</b> a head has at most 64 KiB, and a line of events 64 MiB.
 */
public final class DaemonConnection {
  public static final int MAX_BODY = 64 << 20;
  private static final int MAX_HEAD = 64 << 10;

  /**
   * The beginning of a response.
   *
   * @param headers by their names, in any case
   */
  public record Head(int status, Map<String, String> headers) {
    /** Empty if there is no such header. */
    public String header(String name) {
      return headers.getOrDefault(name, "");
    }
  }

  private volatile Socket plain; // closing it never blocks, unlike closing TLS
  private volatile boolean isClosed;
  private Socket socket; // the plain one, or TLS over it
  private final byte[] buffer = new byte[16 << 10];
  private int start; // of what was read and not returned yet
  private int end;
  private int room; // bytes that the lines being read may still have
  private boolean reusable;
  private boolean isOwnerChecked;

  DaemonConnection(Socket unconnected) {
    this.plain = unconnected;
    this.socket = unconnected;
  }

  void connect(DaemonAddress daemon, Duration connectTimeout, Duration readTimeout)
      throws IOException {
    socket = daemon.connect(() -> unconnected(daemon.kind()), connectTimeout, readTimeout);
  }

  /** A failure to connect closes the socket, so each further address needs a new one. */
  private Socket unconnected(ClientKind kind) throws IOException {
    if (plain.isClosed()) {
      plain = kind.newSocket();
    }
    if (isClosed) {
      plain.close();
      throw new SocketException("Socket closed");
    }
    return plain;
  }

  /** Fails unless the server may get the token of that file. It is asked only once. */
  void checkOwner(Path tokenFile, Duration timeout) throws IOException {
    if (!isOwnerChecked) {
      DaemonOwner.check(plain, tokenFile, timeout);
      isOwnerChecked = true;
    }
  }

  boolean isEncrypted() {
    return socket instanceof SSLSocket;
  }

  /** How long each read may take from now on. */
  public void setTimeout(Duration timeout) throws IOException {
    socket.setSoTimeout((int) timeout.toMillis());
  }

  /** Sends a whole request, and reads the head of its response. */
  Head send(byte[] request) throws IOException {
    socket.getOutputStream().write(request);
    room = MAX_HEAD;
    Head response = readHead();
    while (response.status() < 200) { // such as 100 Continue from a proxy
      response = readHead();
    }
    return response;
  }

  private Head readHead() throws IOException {
    String first = line();
    if (!first.startsWith("HTTP/1.") || first.length() < 12) {
      throw notHttp();
    }
    int status = (int) number(first.substring(9, 12), 10);
    Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (String line = line(); !line.isEmpty(); line = line()) {
      int colon = line.indexOf(':');
      if (colon > 0) {
        headers.put(line.substring(0, colon), line.substring(colon + 1).strip());
      }
    }
    var head = new Head(status, headers);
    reusable = first.startsWith("HTTP/1.1") && !head.header("Connection").equalsIgnoreCase("close");
    return head;
  }

  /** The body that follows {@code head}. One of more than {@link #MAX_BODY} is cut a byte later. */
  byte[] body(Head head) throws IOException {
    var body = new ByteArrayOutputStream();
    if (head.status() == 204 || head.status() == 304) {
      return body.toByteArray();
    }
    if (head.header("Transfer-Encoding").equalsIgnoreCase("chunked")) {
      readChunks(body);
    } else if (head.header("Content-Length").isEmpty()) {
      reusable = false;
      copy(Long.MAX_VALUE, body);
    } else if (!copy(number(head.header("Content-Length"), 10), body)) {
      throw ended();
    }
    reusable &= body.size() <= MAX_BODY;
    return body.toByteArray();
  }

  private void readChunks(ByteArrayOutputStream body) throws IOException {
    for (long size = chunkSize(); size > 0; size = chunkSize()) {
      if (!copy(size, body)) {
        throw ended();
      }
      if (body.size() > MAX_BODY) {
        return;
      }
      line();
    }
    while (!line().isEmpty()) {
      // trailers mean nothing here
    }
  }

  private long chunkSize() throws IOException {
    room = MAX_HEAD;
    return number(line().split(";", 2)[0].strip(), 16);
  }

  /** Stops early if the body is full. Returns false if the connection ends first. */
  private boolean copy(long length, ByteArrayOutputStream body) throws IOException {
    long left = Math.min(length, MAX_BODY + 1L - body.size());
    while (left > 0 && fill()) {
      int count = (int) Math.min(left, end - start);
      body.write(buffer, start, count);
      start += count;
      left -= count;
    }
    return left == 0;
  }

  /** The next line of a stream of events, without its end. */
  public String eventLine() throws IOException {
    room = MAX_BODY;
    return line();
  }

  private String line() throws IOException {
    var line = new ByteArrayOutputStream();
    while (fill()) {
      int from = start;
      boolean whole = false;
      while (start < end && !whole) {
        whole = buffer[start++] == '\n';
      }
      room -= start - from;
      if (room < 0) {
        throw new ProtocolException("the response has too long a head or line");
      }
      line.write(buffer, from, start - from);
      if (whole) {
        return line.toString(StandardCharsets.UTF_8).stripTrailing();
      }
    }
    throw ended();
  }

  /** Reads if the buffer is empty. Returns false at the end of the connection. */
  private boolean fill() throws IOException {
    if (start == end) {
      end = Math.max(0, socket.getInputStream().read(buffer));
      start = 0;
    }
    return start < end;
  }

  private static long number(String digits, int radix) throws ProtocolException {
    try {
      long number = Long.parseLong(digits, radix);
      if (number >= 0) {
        return number;
      }
    } catch (NumberFormatException invalid) {
      // reported below
    }
    throw notHttp();
  }

  private static ProtocolException notHttp() {
    return new ProtocolException("the server isn't a ring-daemon");
  }

  private static EOFException ended() {
    return new EOFException("the daemon has closed the connection");
  }

  /** After {@link #body}: whether another request can follow. */
  boolean reusable() {
    return reusable;
  }

  void close() {
    isClosed = true;
    try {
      plain.close();
    } catch (IOException gone) {
      // it was closed
    }
  }
}
