package io.ringdaemon.daemon.config;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.token.HashFunction;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The options of the ring {@code default} that must be the same on all hosts. A daemon tells them
 * to a host that joins, whose token may be older (docs/dev/formats.md, "The join token").
 *
 * @param readersSignIn whether a new host must not let anybody read without a token
 */
public record SharedOptions(
    HashFunction keyHash, int replicationFactor, List<String> voters, boolean readersSignIn) {
  /** Of the question, which is empty, and of the answer. */
  public static final String TOPIC = "shared-options";

  private static final String SIGN_IN = " sign-in";

  /** Only those of the ring. */
  public SharedOptions(HashFunction keyHash, int replicationFactor, List<String> voters) {
    this(keyHash, replicationFactor, voters, false);
  }

  public SharedOptions withSignIn(boolean needed) {
    return new SharedOptions(keyHash, replicationFactor, voters, needed);
  }

  /** Empty without that ring. */
  public static Optional<SharedOptions> of(DaemonConfig config) {
    return Optional.ofNullable(config.rings().get("default"))
        .map(ring ->
            new SharedOptions(
                ring.keyHash().function(), ring.replicas(), ring.leaderElection().voters()));
  }

  /** With the settings that a daemon uses, which it may have taken from the other hosts. */
  public SharedOptions withRing(RingOptions inUse) {
    return new SharedOptions(inUse.keyHash(), inUse.replicationFactor(), voters, readersSignIn);
  }

  /**
   * With the voters that a daemon uses, which its file may not have yet. If they are the same, they
   * keep the order of the file.
   */
  public SharedOptions withVoters(List<String> inUse) {
    return Set.copyOf(inUse).equals(Set.copyOf(voters))
        ? this
        : new SharedOptions(keyHash, replicationFactor, inUse, readersSignIn);
  }

  public byte[] encode() {
    return (keyHash
            + " "
            + replicationFactor
            + " "
            + String.join(",", voters)
            + (readersSignIn ? SIGN_IN : ""))
        .getBytes(US_ASCII);
  }

  /** Empty if it is malformed. Further words are ignored. */
  public static Optional<SharedOptions> decode(byte[] message) {
    String[] words = new String(message, US_ASCII).split(" ", 4);
    if (words.length < 3 || !words[1].matches("\\d{1,4}") || words[2].length() > 2_000) {
      return Optional.empty();
    }
    List<String> voters = words[2].isEmpty() ? List.of() : List.of(words[2].split(",", -1));
    return HashFunction.named(words[0])
        .filter(hash -> voters.stream().allMatch(voter -> voter.matches("[\\w.:\\[\\]-]{1,255}")))
        .map(hash ->
            new SharedOptions(
                hash,
                Integer.parseInt(words[1]),
                voters,
                words.length > 3 && (" " + words[3]).startsWith(SIGN_IN)));
  }
}
