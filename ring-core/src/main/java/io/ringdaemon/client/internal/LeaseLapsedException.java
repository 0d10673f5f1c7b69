package io.ringdaemon.client.internal;

import java.io.IOException;

/**
 * Thrown by a worker's task that has stopped its work because the lease was about to end. The
 * worker then treats the lease as lost, even if a renewal has arrived since.
 */
public final class LeaseLapsedException extends IOException {
  private static final long serialVersionUID = 1;

  public LeaseLapsedException() {
    super("the lease wasn't renewed in time");
  }
}
