package io.ringdaemon.vote;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.node.NodeLife;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The addresses of a ring's voters, as {@code HOST:PORT}, sorted. */
public record VoterList(List<String> addresses) {
  public static final VoterList EMPTY = new VoterList(List.of());

  /** While a voter is being replaced, there is one more. */
  public static final int MAX_SIZE = 5;

  /** Printable, and without the separators of the vote's file. */
  private static final Pattern ADDRESS = Pattern.compile("[!-~&&[^,]]{1,261}");

  public VoterList {
    addresses = addresses.stream().distinct().sorted().toList();
  }

  /** A list in a message from another node. */
  static VoterList received(List<String> addresses) {
    if (addresses.size() > MAX_SIZE + 1
        || !addresses.stream().allMatch(ADDRESS.asMatchPredicate())) {
      throw new MalformedValueException("an invalid list of voters");
    }
    return new VoterList(addresses);
  }

  public int size() {
    return addresses.size();
  }

  public int majority() {
    return addresses.size() / 2 + 1;
  }

  boolean isMajority(Predicate<String> counts) {
    return addresses.stream().filter(counts).count() >= majority();
  }

  boolean contains(String address) {
    return addresses.contains(address);
  }

  VoterList with(VoterList other) {
    return new VoterList(Stream.concat(addresses.stream(), other.addresses.stream()).toList());
  }

  VoterList without(VoterList other) {
    return new VoterList(addresses.stream().filter(it -> !other.contains(it)).toList());
  }

  /** The voters that are reachable. */
  List<NodeLife> nodes(Function<String, Optional<NodeLife>> nodeAt) {
    return addresses.stream().flatMap(it -> nodeAt.apply(it).stream()).distinct().toList();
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
    return without(other).size() + other.without(this).size() <= 1;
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
