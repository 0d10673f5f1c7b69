package io.ringdaemon.daemon.config;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * This machine's name: the kernel's, and only where that isn't to be had the resolver's, which may
 * take seconds.
 */
public final class HostName {
  private HostName() {}

  static String read() {
    return find()
        .orElseThrow(() ->
            new ConfigException(
                "node_name: this host has no name: give one with --node-name=NAME"));
  }

  /** Empty if this host has no name. */
  public static Optional<String> find() {
    try {
      String name = Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
      if (!name.isEmpty()) {
        return Optional.of(name);
      }
    } catch (IOException notLinux) {
      // asked otherwise below
    }
    try {
      return Optional.of(InetAddress.getLocalHost().getHostName());
    } catch (IOException nameless) {
      return Optional.empty();
    }
  }
}
