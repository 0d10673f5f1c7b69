package io.ringdaemon.vote;

import io.ringdaemon.kv.Hashes;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The addresses of a ring's voters, as {@code HOST:PORT}, sorted. */
public record VoterList(List<String> addresses) {
  public VoterList {
    addresses = addresses.stream().distinct().sorted().toList();
  }

  public int majority() {
    return addresses.size() / 2 + 1;
  }

  /** Never 0, and small enough for JSON. */
  long hash() {
    return Hashes.fnv64(toString().getBytes(StandardCharsets.UTF_8)) >>> 12 | 1;
  }

  /**
   * Whether at most one address was added or removed. Then any majorities of both lists have a
   * voter in common.
   */
  public boolean isOneStepFrom(VoterList other) {
    long shared = addresses.stream().filter(other.addresses::contains).count();
    return addresses.size() - shared + other.addresses.size() - shared <= 1;
  }

  /** How a voter with this list refuses nodes with another. All releases use these words. */
  public String refusal() {
    return "has another list of voters (" + this + ")";
  }

  @Override
  public String toString() {
    return String.join(", ", addresses);
  }
}
