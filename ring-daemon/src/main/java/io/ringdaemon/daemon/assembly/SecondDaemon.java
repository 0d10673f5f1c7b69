package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.config.MemberlistConfig;

/**
 * The command that starts a second daemon, for the page of a daemon that runs alone. If gossip only
 * listens on loopback, the second one must run on the same host, with its own ports and files.
 */
final class SecondDaemon {
  private SecondDaemon() {}

  /**
   * {@code http} and {@code gossip}: the addresses of the first daemon. {@code service}: whether
   * systemd has started it.
   */
  static String command(DaemonConfig first, HostPort http, HostPort gossip, boolean service) {
    if (service) {
      return "# as root on this host; it says what to run on the others\n"
          + "ring-daemon init --hosts=ADDRESS,ADDRESS,ADDRESS";
    }
    MemberlistConfig memberlist = first.memberlist();
    boolean needsFile =
        !first.rings().equals(Defaults.CONFIG.rings())
            || !memberlist.clusterLabel().equals(Defaults.CONFIG.memberlist().clusterLabel())
            || memberlist.tlsEnabled()
            || !memberlist.encryptionKeysFile().isEmpty();
    String run = "ring-daemon run" + (needsFile ? " --config.file=CONFIG_OF_THIS_NODE" : "");
    String join = " --join=" + gossip;
    if (HostPort.isLoopback(memberlist.bindAddr())) {
      return run
          + " --node-name="
          + first.nodeName()
          + "-2 --data-dir="
          + quoted(first.dataDir() + "-2")
          + " --bind="
          + new HostPort(gossip.host(), gossip.port() + 1)
          + " --http="
          + new HostPort(http.host(), http.port() + 1)
          + join;
    }
    return "# on another host\n"
        + run
        + " --bind=0.0.0.0:"
        + gossip.port()
        + (memberlist.allowInsecure() ? " --set=memberlist.allow_insecure=true" : "")
        + join;
  }

  /** For a shell. */
  private static String quoted(String path) {
    return path.matches("[A-Za-z0-9._/-]+") ? path : "'" + path.replace("'", "'\\''") + "'";
  }
}
