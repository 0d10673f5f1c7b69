package io.ringdaemon.daemon.local;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Reports to systemd, if it started this process as {@code Type=notify}, that the daemon is ready
 * and that it is alive. The JDK can't write to systemd's socket, so the program systemd-notify
 * does.
 */
final class SystemdNotifier {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private final boolean used;
  private final long periodSeconds;

  SystemdNotifier(Map<String, String> environment) {
    used = environment.containsKey("NOTIFY_SOCKET");
    long micros = used ? Long.parseLong(environment.getOrDefault("WATCHDOG_USEC", "0")) : 0;
    periodSeconds = Math.max(TimeUnit.MICROSECONDS.toSeconds(micros / 2), micros > 0 ? 1 : 0);
  }

  void ready() {
    if (used) {
      send("READY=1");
    }
  }

  /** To be called each second while the daemon works; reports it as often as systemd asks. */
  void alive(long second) {
    if (periodSeconds > 0 && second % periodSeconds == 0) {
      send("WATCHDOG=1");
    }
  }

  private static void send(String state) {
    try {
      new ProcessBuilder("systemd-notify", state).inheritIO().start();
    } catch (IOException missing) {
      LOG.log(
          Level.WARNING,
          "The notice that systemd waits for can''t be sent: {0}",
          missing.getMessage());
    }
  }
}
