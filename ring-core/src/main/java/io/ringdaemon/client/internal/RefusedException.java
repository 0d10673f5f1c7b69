package io.ringdaemon.client.internal;

import java.io.IOException;
import java.util.Map;

/** A daemon has answered with an error. The message is its explanation. */
public final class RefusedException extends IOException {
  public static final String ID_TAKEN = "/problems/id-taken";
  private static final String TOO_MANY = "/problems/too-many-registrations";

  private final int status;
  private final String type;
  private final transient Json.Fields problem;

  /** {@code type} is that of the problem in the response; empty if it has none. */
  public RefusedException(int status, String type, String detail) {
    this(status, type, detail, new Json.Fields(Map.of()));
  }

  /** {@code problem}: all fields of the response. */
  public RefusedException(int status, String type, String detail, Json.Fields problem) {
    super(detail);
    this.problem = problem;
    this.status = status;
    this.type = type;
  }

  public int status() {
    return status;
  }

  public String type() {
    return type;
  }

  /** For the fields that only some types of problem have. */
  public Json.Fields problem() {
    return problem;
  }

  /** Whether another process has the id of a registration. */
  boolean isIdTaken() {
    return type.equals(ID_TAKEN);
  }

  /** Whether the same request may succeed soon, for example when the daemon has started. */
  boolean isTemporary() {
    return status >= 500 && !type.equals(TOO_MANY);
  }

  public RefusedException withMessage(String message) {
    return new RefusedException(status, type, message, problem);
  }
}
