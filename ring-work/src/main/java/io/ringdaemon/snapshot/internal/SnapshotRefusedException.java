package io.ringdaemon.snapshot.internal;

/**
 * A snapshot can't be restored into this cluster, and trying again won't help. The message is for
 * the operator.
 */
public final class SnapshotRefusedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public SnapshotRefusedException(String why) {
    super(why);
  }
}
