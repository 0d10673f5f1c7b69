package io.ringdaemon.client.internal;

import java.io.IOException;
import java.time.Duration;

/** The requests with which one process registers at the daemon of its host, or at a fake. */
public interface RegistrationApi {
  /**
   * The answer to a request.
   *
   * @param address where others reach the process, as the ring shows it
   * @param valid counts from before the request was sent
   */
  record Confirmation(String registeredAt, String address, Duration valid) {}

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
}
