package io.ringdaemon.registration;

import io.ringdaemon.model.InstanceDesc;

/** A request has changed nothing. The message is for users. */
public final class RegistrationRefusedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** What the client should do depends on this. */
  public enum Reason {
    /** Another process has the id, or this one has left. */
    ID_TAKEN,
    /** A limit is reached. */
    TOO_MANY,
    /** The daemon is starting or stopping; the client should try again. */
    UNAVAILABLE
  }

  private final Reason reason;

  RegistrationRefusedException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  static RegistrationRefusedException takenBy(InstanceDesc holder) {
    return new RegistrationRefusedException(
        Reason.ID_TAKEN,
        "The ID \"%s\" belongs to another process, at %s on %s. Stop that process, or use another ID."
            .formatted(holder.id(), holder.addr(), holder.origin().node().name()));
  }

  /** For a process that can't share the instance which {@code holder} has on this host. */
  static RegistrationRefusedException notSharedWith(RegistrationRequest holder) {
    return new RegistrationRefusedException(
        Reason.ID_TAKEN,
        (holder.isShared()
                ? "The ID \"%s\" belongs to processes that share it, at %s on this host. Register as shared with the same address, or use another ID."
                : "The ID \"%s\" belongs to a process that doesn't share it, at %s on this host. Stop that process, or use another ID.")
            .formatted(holder.id(), holder.address()));
  }

  public Reason reason() {
    return reason;
  }
}
