package io.ringdaemon.daemon.cli;

import io.ringdaemon.client.internal.DaemonOwner;
import io.ringdaemon.client.internal.SocketOwners;
import io.ringdaemon.daemon.console.Credential;
import io.ringdaemon.daemon.process.BoundedRun;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Runs commands against a daemon of {@link Warmup}, so that the launcher can archive their classes.
 */
public final class CommandWarmup {
  private static final List<String> LINES =
      List.of(
          "owners key",
          "status",
          "rings",
          "members",
          "ring default",
          "leader -o json",
          "leader -o yaml",
          "forget default nobody",
          "job warmup --every=1h -- sh -c :",
          "jobs",
          "work missing -- sh -c :",
          "lead default --timeout=2s -- sh -c :",
          "job --help",
          "version");

  private CommandWarmup() {}

  /** The daemon and the token come from the environment. */
  public static void main(String[] args) throws IOException {
    Warmup.limitTime();
    for (String line : LINES) {
      Main.execute(line.split(" "));
    }
    checkOwner();
    // None of those commands needs a signal, but one that outlasts its limit does.
    BoundedRun.run(List.of("sleep", "10"), Map.of(), Duration.ZERO);
    // The daemon has no TLS, but a handshake begins.
    Main.execute("rings", "--url=" + System.getenv("RING_DAEMON_URL").replace("http:", "https:"));
    Main.main(new String[] {"leader"});
  }

  /** Commands do this only for a token that they have found by themselves. */
  private static void checkOwner() throws IOException {
    try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var client = new Socket(server.getInetAddress(), server.getLocalPort());
        var accepted = server.accept()) {
      if (SocketOwners.ARE_KNOWN && accepted.isConnected()) {
        DaemonOwner.check(
            client, Credential.DIRECTORY.resolve(Credential.WORKER_FILE), Duration.ZERO);
      }
    } catch (DaemonOwner.StrangerException withoutProc) {
      // its classes are loaded nevertheless
    }
  }
}
