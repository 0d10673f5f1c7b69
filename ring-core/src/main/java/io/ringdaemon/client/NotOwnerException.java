package io.ringdaemon.client;

import java.io.IOException;

/**
 * A process has refused a key, and has done nothing with it. Throw it in a function of {@link
 * Registration#route}, for example when the other process answers 409, and the call is tried again.
 */
public final class NotOwnerException extends IOException {
  private static final long serialVersionUID = 1;

  public NotOwnerException(String message) {
    super(message);
  }
}
