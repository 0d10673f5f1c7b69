package io.ringdaemon.model;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.token.Tokens;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The process behind an instance of a ring of applications, and what it asked for.
 *
 * @param incarnation chosen at random by the process, so it differs after each restart
 * @param registeredMillis when this incarnation first registered, in Unix milliseconds
 * @param zone empty if it has none
 * @param replicas how many owners it wants a key to have
 * @param labels sorted by name
 * @param expired whether it has stopped renewing its registration, so that its id is free
 */
public record Registrant(
    String incarnation,
    long registeredMillis,
    String zone,
    int weight,
    int replicas,
    Spread spread,
    Map<String, String> labels,
    boolean expired) {
  public static final int TOKENS_PER_WEIGHT = 512;
  public static final int MAX_WEIGHT = InstanceDesc.MAX_TOKENS / TOKENS_PER_WEIGHT;
  public static final int MAX_REPLICAS = 16;

  /** Of all names and values together, in UTF-8. */
  public static final int MAX_LABEL_BYTES = 1_024;

  private static final Comparator<Registrant> PRECEDENCE =
      Comparator.comparingLong(Registrant::registeredMillis).thenComparing(Registrant::incarnation);

  /** Throws {@link IllegalArgumentException}, with a message for users, beyond the limits. */
  public Registrant {
    if (weight < 1 || weight > MAX_WEIGHT) {
      throw new IllegalArgumentException(
          "The weight must be from 1 to %d, not %d.".formatted(MAX_WEIGHT, weight));
    }
    if (replicas < 1 || replicas > MAX_REPLICAS) {
      throw new IllegalArgumentException(
          "The number of replicas must be from 1 to %d, not %d.".formatted(MAX_REPLICAS, replicas));
    }
    if (bytes(labels) > MAX_LABEL_BYTES) {
      throw new IllegalArgumentException(
          "The labels can have %d bytes in total, not %d."
              .formatted(MAX_LABEL_BYTES, bytes(labels)));
    }
    labels = Collections.unmodifiableMap(new TreeMap<>(labels));
  }

  private static int bytes(Map<String, String> labels) {
    return labels.entrySet().stream()
        .map(label -> label.getKey() + label.getValue())
        .mapToInt(text -> text.getBytes(StandardCharsets.UTF_8).length)
        .sum();
  }

  /**
   * The tokens of an instance. They follow from ring and id alone, so it gets the same keys after
   * any restart. This sequence is part of the formats (docs/dev/formats.md) and must never change.
   */
  public Tokens tokens(String ring, String id) {
    return tokens(ring, id, weight);
  }

  /** The same for any weight. */
  public static Tokens tokens(String ring, String id, int weight) {
    String prefix = ring + "/" + id + "/";
    return Tokens.ofInts(
        IntStream.range(0, weight * TOKENS_PER_WEIGHT).map(i -> Hashes.scattered(prefix + i)));
  }

  /** Whether this process keeps an id that {@code other} claims too. */
  public boolean outranks(Registrant other) {
    return PRECEDENCE.compare(this, other) > 0;
  }

  public Registrant withRegisteredMillis(long millis) {
    return new Registrant(incarnation, millis, zone, weight, replicas, spread, labels, expired);
  }

  public Registrant withExpired(boolean value) {
    return new Registrant(
        incarnation, registeredMillis, zone, weight, replicas, spread, labels, value);
  }

  /** Approximate heap bytes, without tokens. */
  int memory() {
    return 200 + 2 * (incarnation.length() + zone.length() + bytes(labels)) + 150 * labels.size();
  }
}
