package io.ringdaemon.client.internal;

import io.ringdaemon.client.internal.SocketOwners.Ends;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a token that a client has found by itself from the programs of other users, which can
 * listen on the daemon's port while the daemon is stopped.
 */
public final class DaemonOwner {
  private static final long USER_OF_IMAGE = 65532;
  private static final String USER_OF_PACKAGE = "ring-daemon";
  private static final long MAX_PAUSE_MILLIS = 100;

  /** gVisor lists a connection only once the server has accepted it. */
  private static final Duration UNLISTED_PATIENCE = Duration.ofMillis(500);

  /** The request wasn't sent. */
  public static final class StrangerException extends IOException {
    private static final long serialVersionUID = 1;

    StrangerException(String program) {
      super(
          "the port belongs to %s, so it doesn't get this host's token. If it is your daemon, name the token's file in RING_DAEMON_TOKEN_FILE. Otherwise stop that program"
              .formatted(program));
    }
  }

  private DaemonOwner() {}

  /** Waits until the server has accepted the connection, because only then is its user known. */
  public static void check(Socket connected, Path tokenFile, Duration timeout) throws IOException {
    Ends ends =
        new Ends(
            (InetSocketAddress) connected.getLocalSocketAddress(),
            (InetSocketAddress) connected.getRemoteSocketAddress());
    long began = System.nanoTime();
    for (long pause = 1; ; pause = Math.min(2 * pause, MAX_PAUSE_MILLIS)) {
      Long user = SocketOwners.ofPeers(List.of(ends)).get(ends);
      if (user == null) {
        if (System.nanoTime() - began >= Math.min(timeout.toNanos(), UNLISTED_PATIENCE.toNanos())) {
          throw new StrangerException("a program whose user Linux doesn't show");
        }
      } else if (user != SocketOwners.NOT_ACCEPTED) {
        if (SocketOwners.isOverflow(user)) {
          throw new StrangerException(
              "a program of the user nobody, or of any user outside this user namespace (as with PrivateUsers=yes, or in a rootless container)");
        }
        if (!mayRunDaemon(user, tokenFile.resolveSibling("http.auth"))) {
          throw new StrangerException("a program of the user " + SocketOwners.nameOf(user));
        }
        return;
      } else if (System.nanoTime() - began > timeout.toNanos()) {
        throw new SocketTimeoutException("the daemon doesn't accept the connection");
      }
      try {
        TimeUnit.MILLISECONDS.sleep(pause);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }
  }

  private static boolean mayRunDaemon(long user, Path accounts) throws IOException {
    return user == 0
        || user == USER_OF_IMAGE
        || SocketOwners.nameOf(user).equals(USER_OF_PACKAGE)
        || user == SocketOwners.ownUser()
        || (Files.exists(accounts)
            && user == Integer.toUnsignedLong((Integer) Files.getAttribute(accounts, "unix:uid")));
  }
}
