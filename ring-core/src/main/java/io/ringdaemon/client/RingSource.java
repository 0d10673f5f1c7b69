package io.ringdaemon.client;

import java.io.IOException;
import java.time.Duration;

/** What supplies the views of a {@link RingClient}: daemons, or a {@link FakeRing}. */
interface RingSource {
  /** Sends a request to this host's daemon; {@code path} is below that of the ring. */
  String request(String method, String path, Duration timeout) throws IOException;

  void close();
}
