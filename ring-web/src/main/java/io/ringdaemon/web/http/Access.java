package io.ringdaemon.web.http;

/** Who may use a route. */
public enum Access {
  /** Everyone, for example load balancers and supervisors. */
  OPEN,
  /** Every role. */
  READ,
  /** Operators; each request is written to the audit log. */
  CHANGE,
  /** Workers and operators; not in the audit log, because it is called several times a second. */
  WORK;

  /** Whether {@code role} may use the route. */
  boolean allows(Role role) {
    return switch (this) {
      case OPEN, READ -> true;
      case WORK -> role != Role.READER;
      case CHANGE -> role == Role.OPERATOR;
    };
  }
}
