package io.ringdaemon.client;

/** Gives the simulation the session of a candidate, which isn't public. */
public final class Candidates {
  private Candidates() {}

  public static WorkerSession session(String name, long stopTime) {
    return WorkerSession.ofCandidate(name, stopTime);
  }
}
