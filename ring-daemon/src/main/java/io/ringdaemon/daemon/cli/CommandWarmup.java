package io.ringdaemon.daemon.cli;

import java.util.List;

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
          "job --help");

  private CommandWarmup() {}

  /** The daemon and the token come from the environment. */
  public static void main(String[] args) {
    Warmup.limitTime();
    for (String line : LINES) {
      Main.execute(line.split(" "));
    }
    // The daemon has no TLS, but a handshake begins.
    Main.execute("rings", "--url=" + System.getenv("RING_DAEMON_URL").replace("http:", "https:"));
    Main.main(new String[] {"leader"});
  }
}
