package io.ringdaemon.ring;

/**
 * A ring has no token ranges.
 *
 * @deprecated Never thrown, because every ring has token ranges. Remove the catch clause.
 */
@Deprecated
public final class NoTokenRangesException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public NoTokenRangesException(String ring, String why) {
    super("no token ranges in ring " + ring + ": " + why);
  }
}
