package io.ringdaemon.spring;

/** Hears how each call of a method with {@link RunOnce} has ended. Any thread. */
interface TurnListener {
  enum Outcome {
    SUCCEEDED,
    FAILED,
    /** This instance didn't get the turn. */
    REFUSED,
    /** The daemon gave no answer, or an error. */
    UNDECIDED
  }

  void onTurn(String job, Outcome outcome);
}
