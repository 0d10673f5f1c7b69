package io.ringdaemon.internal;

/** A ring's alerts are released as plain sentences. This tells which of them are only advice. */
public final class Alerts {
  /** Begins the advice to raise the voters' patience. */
  public static final String STEP_DOWNS = "Leaders stepped down";

  /** Begins the list of the hosts that are over their budget for stalls. */
  public static final String STALLS = "Hosts that keep stalling";

  private Alerts() {}

  /** Whether everything may work in spite of it. */
  public static boolean isAdvice(String alert) {
    return alert.startsWith(STEP_DOWNS) || alert.startsWith(STALLS);
  }
}
