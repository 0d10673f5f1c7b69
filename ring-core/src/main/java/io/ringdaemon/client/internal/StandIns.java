package io.ringdaemon.client.internal;

import java.util.Optional;

/** A way to a daemon that can also reach those that stand in for it. Any thread. */
public interface StandIns {
  /**
   * A caller of {@code url} with the same token and certificates, which the caller must close.
   * Empty if the URL is malformed, or would change from HTTPS to HTTP.
   */
  Optional<DaemonCaller> standIn(String url);
}
