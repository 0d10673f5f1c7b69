package io.ringdaemon.vote;

import io.ringdaemon.proto.VoteAnswer;
import io.ringdaemon.proto.VoteRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/**
 * What the votes of one ballot say about leases: how old those of earlier leaders are, and from
 * when this leader's may count. The other half of the rule is in {@link Voter}.
 *
 * <p><b>Guarantee:</b> no lease counts from a later time than any later leader assumes. Their
 * majorities share a voter, which has got this leader's request before it voted for the next.
 *
 * <p>Pure: elapsed nanoseconds and the wall clock are passed in. <b>Bounds:</b> one entry for each
 * address that is asked.
 */
final class LeaseBounds {
  /** A time by both clocks, because elapsed time stands still while the host is suspended. */
  private record Start(long elapsed, Instant wall) {
    Start orLater(Start other) {
      return other.elapsed - elapsed > 0 ? other : this;
    }

    long age(long now, Instant wallNow) {
      Duration byWall = Duration.between(wall, wallNow);
      long millis = Math.min(byWall.toMillis(), Integer.MAX_VALUE);
      return Math.max(now - elapsed, Duration.ofMillis(Math.max(0, millis)).toNanos());
    }
  }

  /** By voter: the latest time from which its vote lets a lease count. */
  private final Map<String, Start> starts = new HashMap<>();

  /** By voter, until this node is elected: the latest start of a lease of an earlier leader. */
  private final Map<String, Long> earlierStarts = new HashMap<>();

  /** A voter has granted this request. */
  void onGranted(VoteRequest request) {
    long slack = VoteTiming.LEADER_SLACK;
    Instant wall = Instant.ofEpochMilli(request.getSentWall()).plusNanos(slack);
    starts.merge(request.getVoter(), new Start(request.getSent() + slack, wall), Start::orLater);
  }

  /** A voter's grant has arrived before this node was elected. */
  void onElecting(VoteRequest request, VoteAnswer answer, long now) {
    long age = Duration.ofMillis(Math.max(0, answer.getLeaseAgeMillis())).toNanos();
    earlierStarts.merge(request.getVoter(), now - age, Math::min);
  }

  /** The votes of other addresses no longer count. */
  void switchTo(VoterList voters) {
    starts.keySet().retainAll(voters.addresses());
  }

  /** By how much a lease that begins now must be cut, so that most voters allow for it. */
  Duration cut(VoterList voters, long now, Instant wall) {
    return Duration.ofNanos(
        voters.addresses().stream()
            .map(starts::get)
            .mapToLong(start -> start == null ? Long.MAX_VALUE : start.age(now, wall))
            .sorted()
            .skip(voters.majority() - 1L)
            .findFirst()
            .orElse(Long.MAX_VALUE));
  }

  /** The least age of the leases that earlier leaders have confirmed. */
  Duration inheritedAge(long now) {
    return Duration.ofNanos(
        earlierStarts.values().stream().mapToLong(start -> now - start).min().orElse(0));
  }
}
