package io.ringdaemon;

/** Marks checks that no stall excuses, such as "never two" and "what was confirmed stays". */
public final class Safety {
  private Safety() {}

  /** Not an {@link AssertionError}, because {@link Stalls} and Awaitility repeat after those. */
  public static final class Violation extends Error {
    public Violation(String message) {
      super(message);
    }

    Violation(AssertionError cause) {
      super(cause.getMessage(), cause);
    }
  }

  /** If one of the assertions fails, so does the test, even within an attempt or a wait. */
  public static void check(Stalls.Attempt assertions) throws Exception {
    try {
      assertions.run();
    } catch (AssertionError failure) {
      throw new Violation(failure);
    }
  }
}
