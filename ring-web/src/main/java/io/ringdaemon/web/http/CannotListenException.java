package io.ringdaemon.web.http;

import java.net.BindException;

/**
 * A server can't listen on its address. The message names the address, the reason and a solution.
 */
public final class CannotListenException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int port;

  public CannotListenException(String message, int port, Throwable cause) {
    super(message, cause);
    this.port = port;
  }

  public int port() {
    return port;
  }

  /**
   * Whether another socket has the port. Java has one type for all failures to bind, so only the
   * system's text tells them apart.
   */
  public static boolean isPortTaken(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof BindException) {
        return String.valueOf(cause.getMessage()).contains("already in use");
      }
    }
    return false;
  }
}
