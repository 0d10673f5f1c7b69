package io.ringdaemon.gossip.mesh.wire;

import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Looks up names in DNS. Stages complete within seconds, on any thread, and fail with {@link
 * UnknownNameException}. Never blocks or caches.
 */
public interface DnsClient {
  /** Maximum number of records used from one answer. */
  int MAX = 1_000;

  /** A and AAAA records, those of the hosts file first. Not empty. */
  CompletionStage<List<InetAddress>> addresses(String name);

  /** SRV records. Not empty. */
  CompletionStage<List<Target>> services(String name);

  /** What an SRV record points to; {@code host} may end with a dot. */
  record Target(String host, int port) {}

  /** The name can't be resolved. The message says why. */
  final class UnknownNameException extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean isOutage;

    /** The name service has answered that there is no such name or record. */
    public UnknownNameException(String why) {
      this(why, false);
    }

    public UnknownNameException(String why, boolean isOutage) {
      super(why);
      this.isOutage = isOutage;
    }

    /** Whether the lookup itself has failed, so that the name may still exist. */
    public boolean isOutage() {
      return isOutage;
    }
  }
}
