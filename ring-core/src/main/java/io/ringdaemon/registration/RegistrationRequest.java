package io.ringdaemon.registration;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Registrant;
import java.time.Duration;
import java.util.List;

/**
 * What a process sends to register, and again with each renewal.
 *
 * @param state JOINING, ACTIVE or LEAVING
 * @param process its {@code registeredMillis} is 0 until a daemon has dated the registration
 * @param failing why the process can't serve; empty if it can
 * @param ttl how long the registration lasts without a renewal
 */
public record RegistrationRequest(
    String ring,
    String id,
    InstanceState state,
    String address,
    Registrant process,
    String failing,
    Duration ttl) {
  /** The states in the order in which a process passes through them. */
  public static final List<InstanceState> STATES =
      List.of(InstanceState.JOINING, InstanceState.ACTIVE, InstanceState.LEAVING);

  /** Whether a daemon has accepted this incarnation before. */
  boolean isReturning() {
    return process.registeredMillis() > 0;
  }

  RegistrationRequest dated(long millis) {
    return new RegistrationRequest(
        ring, id, state, address, process.withRegisteredMillis(millis), failing, ttl);
  }

  /** Requests can overtake each other, so a late one must not bring an earlier state back. */
  RegistrationRequest notBefore(InstanceState reached) {
    return STATES.indexOf(reached) > STATES.indexOf(state)
        ? new RegistrationRequest(ring, id, reached, address, process, failing, ttl)
        : this;
  }
}
