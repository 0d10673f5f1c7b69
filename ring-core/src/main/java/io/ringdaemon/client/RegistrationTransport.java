package io.ringdaemon.client;

import java.io.IOException;
import java.time.Duration;

/** Where one process registers: at the daemon of its host, or in a {@link FakeRing}. */
interface RegistrationTransport {
  /**
   * The answer to a request.
   *
   * @param valid counts from before the request was sent
   */
  record Confirmation(String registeredAt, Duration valid) {}

  /** Registers, or changes the state. Is answered at once. Any thread. */
  Confirmation put(RegistrationRequest request) throws IOException;

  /**
   * The same, but if nothing changes the answer comes later. It also reports how far the hand-over
   * has come. Only on one thread.
   */
  Confirmation renew(RegistrationRequest request, String handover)
      throws IOException, InterruptedException;

  /** Ends a renewal that waits, and makes later ones fail. */
  void stopRenewing();

  void delete(RegistrationRequest request) throws IOException;

  /** A new client of the ring. */
  RingClient follow();

  /** How long other processes may need to hear of a registration. */
  Duration propagationTime();
}
