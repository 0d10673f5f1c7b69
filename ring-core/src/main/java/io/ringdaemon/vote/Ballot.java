package io.ringdaemon.vote;

import io.ringdaemon.proto.VoteAnswer;
import io.ringdaemon.proto.VoteRequest;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the votes for one epoch, or with epoch 0 the voters that would grant one. A vote counts
 * from before its request was sent, and for less long than the voter keeps it. Pure: elapsed time
 * is passed in.
 */
final class Ballot {
  private final long epoch;
  private final int majority;
  private final long began;
  private final Map<String, Long> validUntil = new HashMap<>(); // by voter
  private final Map<String, Long> previous = new HashMap<>();

  Ballot(long epoch, int majority, long now) {
    this.epoch = epoch;
    this.majority = majority;
    this.began = now;
  }

  long epoch() {
    return epoch;
  }

  long age(long now) {
    return now - began;
  }

  /** Answers to the requests of earlier ballots are ignored. */
  void count(VoteRequest request, VoteAnswer answer) {
    if (request.getEpoch() != epoch || request.getSent() - began < 0) {
      return;
    }
    if (answer.getGranted()) {
      validUntil.merge(
          request.getVoter(), request.getSent() + VoteTiming.validityOf(answer), Math::max);
      previous.putIfAbsent(request.getVoter(), answer.getPrevious());
    } else if (epoch == 0) {
      validUntil.remove(request.getVoter());
    }
  }

  /** Until when most voters' votes count. */
  long wonUntil() {
    return validUntil.values().stream()
        .sorted(Comparator.reverseOrder())
        .skip(majority - 1L)
        .findFirst()
        .orElse(began);
  }

  boolean isWon(long now) {
    return wonUntil() - now > 0;
  }

  /** Whether most voters granted nothing after {@code earlier}, so that nobody has led since. */
  boolean follows(long earlier) {
    return previous.values().stream().filter(last -> last > 0 && last <= earlier).count()
        >= majority;
  }
}
