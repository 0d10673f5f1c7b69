package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.local.PortOwner;
import io.ringdaemon.web.http.CannotListenException;

/**
 * Says in one line why the daemon did not start. What can't be bound, locked or read names itself
 * and the remedy.
 */
final class StartFailure {
  private StartFailure() {}

  static String line(Throwable failure, int gossipPort) {
    Throwable cause = failure.getCause();
    String text = failure.getMessage();
    if (cause != null && (text == null || text.equals(cause.toString()))) {
      return line(cause, gossipPort);
    }
    String line =
        "Can't start: " + (text == null ? failure.toString() : text).replaceAll("\\R\\s*", " ");
    if (!CannotListenException.isPortTaken(failure)) {
      return line;
    }
    // All servers but that of gossip name their port.
    int port = failure instanceof CannotListenException server ? server.port() : gossipPort;
    return PortOwner.describe(port).map(owner -> line + ". " + owner).orElse(line);
  }
}
