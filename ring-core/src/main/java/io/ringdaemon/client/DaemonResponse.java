package io.ringdaemon.client;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;

/**
 * A request to a daemon and its response, whose body is read line by line. Each has a connection of
 * its own and uses HTTP/1.0, so that the body is simply everything up to the end.
 *
 * <p><b>Threading:</b> one thread, but {@link #close} may be called on any. <b>Bounds:</b> a line
 * has at most 64 MiB.
 */
final class DaemonResponse implements Closeable {
  private static final int MAX_LINE = 64 << 20;
  private static final int MAX_HEADERS = 100;

  private final Socket socket;
  private final InputStream in;
  private byte[] buffer = new byte[8 << 10];
  private int start; // of what was read and not returned yet
  private int end;
  private int status;

  private DaemonResponse(Socket socket) throws IOException {
    this.socket = socket;
    this.in = socket.getInputStream();
  }

  /** Sends a request and reads the head of the response; each read may take {@code timeout}. */
  static DaemonResponse of(
      DaemonAddress daemon, String method, String path, String accept, Duration timeout)
      throws IOException {
    DaemonResponse response = new DaemonResponse(daemon.connect(timeout));
    try {
      String authorization =
          daemon.authorization().isEmpty()
              ? ""
              : "Authorization: " + daemon.authorization() + "\r\n";
      String request =
          "%s %s HTTP/1.0\r\nHost: %s\r\nAccept: %s\r\nContent-Length: 0\r\n%s\r\n"
              .formatted(method, path, daemon.host(), accept, authorization);
      response.socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
      response.readHead();
      return response;
    } catch (IOException e) {
      response.close();
      throw e;
    }
  }

  private void readHead() throws IOException {
    String[] first = line().split(" ", 3);
    boolean ringDaemon = false;
    String header = line();
    for (int i = 0; i < MAX_HEADERS && !header.isEmpty(); i++) {
      ringDaemon |= header.toLowerCase(Locale.ROOT).startsWith("x-ring-daemon:");
      header = line();
    }
    if (!ringDaemon || first.length < 2 || !first[1].matches("[1-5][0-9][0-9]")) {
      throw new IOException("the server isn't a ring-daemon");
    }
    status = Integer.parseInt(first[1]);
  }

  /** Whether the response has no body. */
  boolean isEmpty() {
    return status == 204;
  }

  /** Fails with the daemon's explanation unless the request was successful. */
  void check() throws IOException {
    if (status / 100 != 2) {
      String detail = "status " + status;
      try {
        detail = Json.object(line()).text("detail");
      } catch (IOException unexplained) {
        // the status must do
      }
      throw new IOException(detail);
    }
  }

  /** How long a read may take from now on. */
  void setTimeout(Duration timeout) throws IOException {
    socket.setSoTimeout((int) timeout.toMillis());
  }

  /** The next line, without its end. */
  String line() throws IOException {
    int searched = start;
    while (true) {
      for (int i = searched; i < end; i++) {
        if (buffer[i] == '\n') {
          int length = i > start && buffer[i - 1] == '\r' ? i - 1 - start : i - start;
          String line = new String(buffer, start, length, StandardCharsets.UTF_8);
          start = i + 1;
          return line;
        }
      }
      int length = end - start;
      makeRoom();
      searched = start + length;
      int read = in.read(buffer, end, buffer.length - end);
      if (read < 0) {
        throw new EOFException("the daemon has closed the connection");
      }
      end += read;
    }
  }

  /** Moves what isn't returned yet to the beginning; a long line gets a larger buffer. */
  private void makeRoom() throws IOException {
    int length = end - start;
    if (length == buffer.length && length >= MAX_LINE) {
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

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException gone) {
      // it was closed
    }
  }
}
