package io.ringdaemon.daemon.console;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** What to do about a daemon that refuses connections. */
public final class StartAdvice {
  private StartAdvice() {}

  /**
   * Where systemd has a unit for it, a daemon that is started by hand would lack its configuration
   * and data.
   *
   * @param local whether the daemon is that of this host
   * @param root of the file system
   */
  public static String of(boolean local, Path root) {
    if (!local) {
      return "Check that the daemon runs on that host, and its server.http_listen_address.";
    }
    boolean service =
        Files.isDirectory(root.resolve("run/systemd/system"))
            && Stream.of("etc", "lib", "usr/lib")
                .anyMatch(
                    top -> Files.exists(root.resolve(top + "/systemd/system/ring-daemon.service")));
    return service
        ? "Start the daemon with \"systemctl start ring-daemon\", or use --url=URL."
        : "Start the daemon with \"ring-daemon run\", or use --url=URL. If this host belongs to a cluster, give it the same options as before, such as --config.file.";
  }
}
