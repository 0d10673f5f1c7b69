package io.ringdaemon.daemon.config;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;

/**
 * The IPv6 addresses that Linux makes for privacy (RFC 8981). They are the source of outgoing
 * connections, but are gone after a day or a reboot, so a daemon must not listen on one.
 */
public final class TemporaryAddresses {
  private static final int IFA_F_TEMPORARY = 0x01;

  private TemporaryAddresses() {}

  /** Empty without IPv6, and on other systems. */
  public static Set<InetAddress> ofThisHost() {
    return read(Path.of("/proc/net/if_inet6"));
  }

  /** Each line has address, interface, prefix length, scope and flags in hex, and a name. */
  static Set<InetAddress> read(Path table) {
    Set<InetAddress> found = new HashSet<>();
    try {
      for (String line : Files.readAllLines(table)) {
        String[] words = line.strip().split(" +", -1);
        if (words.length > 4 && (Integer.parseInt(words[4], 16) & IFA_F_TEMPORARY) != 0) {
          found.add(InetAddress.getByAddress(HexFormat.of().parseHex(words[0])));
        }
      }
      return Set.copyOf(found);
    } catch (IOException noTable) {
      return Set.of();
    }
  }
}
