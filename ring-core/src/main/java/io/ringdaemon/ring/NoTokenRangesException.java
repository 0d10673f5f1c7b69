package io.ringdaemon.ring;

/** Never thrown, because every ring has token ranges. It stays for programs that catch it. */
public final class NoTokenRangesException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public NoTokenRangesException(String ring, String why) {
    super("no token ranges in ring " + ring + ": " + why);
  }
}
