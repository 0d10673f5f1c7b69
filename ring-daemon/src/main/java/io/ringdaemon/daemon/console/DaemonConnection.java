package io.ringdaemon.daemon.console;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.ProtocolException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * An HTTP/1.1 connection for one request after the other. The JDK's clients take longer to start
 * than the rest of a command. It ignores Java's proxy settings, and follows no redirects.
 *
 * <p><b>Threading:</b> one thread at a time. <b>Bounds:</b> a head has at most 64 KiB, and the
 * caller limits the body.
 */
final class DaemonConnection implements Closeable {
  private static final int MAX_HEAD = 64 << 10;

  /**
   * The beginning of a response.
   *
   * @param headers by their names, in any case
   */
  record Head(int status, Map<String, String> headers) {
    /** Empty if there is no such header. */
    String header(String name) {
      return headers.getOrDefault(name, "");
    }
  }

  private final Socket socket;
  private final InputStream in;
  private int room; // bytes that the lines of this head, or between these chunks, may still have
  private boolean reusable;

  private DaemonConnection(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new BufferedInputStream(socket.getInputStream());
  }

  static DaemonConnection open(URI url, int defaultPort, int timeoutMillis) throws IOException {
    var socket = new Socket(Proxy.NO_PROXY);
    try {
      int port = DaemonUrl.port(url, defaultPort);
      socket.connect(new InetSocketAddress(DaemonUrl.host(url), port), timeoutMillis);
      socket.setTcpNoDelay(true);
      return new DaemonConnection(socket);
    } catch (IOException failed) {
      socket.close();
      if (failed instanceof SocketException && !(failed instanceof ConnectException)) {
        // Java has no class for most such errors, for example "Network is unreachable".
        throw new NoRouteToHostException(failed.getMessage());
      }
      throw failed;
    }
  }

  /**
   * This connection after a TLS handshake. Closes it if that fails.
   *
   * @param checkName whether the server's certificate must name the host of {@code url}
   */
  DaemonConnection withTls(SSLSocketFactory sockets, URI url, boolean checkName, int timeoutMillis)
      throws IOException {
    try {
      socket.setSoTimeout(timeoutMillis);
      var secured =
          (SSLSocket) sockets.createSocket(socket, DaemonUrl.host(url), socket.getPort(), true);
      SSLParameters parameters = secured.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm(checkName ? "HTTPS" : "");
      secured.setSSLParameters(parameters);
      secured.startHandshake();
      return new DaemonConnection(secured);
    } catch (IOException failed) {
      close();
      throw failed;
    }
  }

  /**
   * Sends a request, and reads the head of its response. Each read, also of the body, may take
   * {@code timeoutMillis}.
   *
   * @param headers whole lines, without Host and Content-Length
   */
  Head send(String method, URI url, String headers, byte[] body, int timeoutMillis)
      throws IOException {
    String head =
        (method + " " + url.getRawPath())
            + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery())
            + (" HTTP/1.1\r\nHost: " + url.getRawAuthority())
            + (method.equals("GET") ? "" : "\r\nContent-Length: " + body.length)
            + ("\r\n" + headers + "\r\n");
    var request = new ByteArrayOutputStream();
    request.writeBytes(head.getBytes(StandardCharsets.UTF_8));
    request.writeBytes(body);
    socket.setSoTimeout(timeoutMillis);
    request.writeTo(socket.getOutputStream());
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
      throw new ProtocolException("not HTTP");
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

  /** The body that follows {@code head}, cut after {@code max} bytes. */
  byte[] body(Head head, int max) throws IOException {
    if (head.status() == 204 || head.status() == 304) {
      return new byte[0];
    }
    if (head.header("Transfer-Encoding").equalsIgnoreCase("chunked")) {
      return chunks(max);
    }
    if (!head.header("Content-Length").isEmpty()) {
      return bytes(number(head.header("Content-Length"), 10), max);
    }
    reusable = false;
    return in.readNBytes(max);
  }

  private byte[] chunks(int max) throws IOException {
    var body = new ByteArrayOutputStream();
    for (long size = chunkSize(); size > 0; size = chunkSize()) {
      body.writeBytes(bytes(size, max - body.size()));
      if (body.size() == max) {
        reusable = false;
        return body.toByteArray();
      }
      line();
    }
    while (!line().isEmpty()) {
      // trailers mean nothing here
    }
    return body.toByteArray();
  }

  private long chunkSize() throws IOException {
    room = MAX_HEAD;
    return number(line().split(";", 2)[0].strip(), 16);
  }

  private byte[] bytes(long length, int max) throws IOException {
    reusable &= length <= max;
    int wanted = (int) Math.min(length, max);
    byte[] bytes = in.readNBytes(wanted);
    if (bytes.length < wanted) {
      throw new EOFException("the connection ended within the body");
    }
    return bytes;
  }

  private String line() throws IOException {
    var line = new StringBuilder();
    while (room-- > 0) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException("the connection ended");
      } else if (next == '\n') {
        return line.toString().stripTrailing();
      }
      line.append((char) next);
    }
    throw new ProtocolException("the head is too long");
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
    throw new ProtocolException("not a number");
  }

  /** After {@link #body}: whether another request can follow. */
  boolean reusable() {
    return reusable;
  }

  @Override
  public void close() {
    try {
      socket.setSoTimeout(1); // TLS waits that long for the server's goodbye
      socket.close();
    } catch (IOException gone) {
      // it was closed
    }
  }
}
