package io.ringdaemon.web;

import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.model.Spread;
import io.ringdaemon.model.TokenConflicts;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionEntry;
import io.ringdaemon.partition.PartitionRing;
import io.ringdaemon.partition.PartitionRingDesc;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.token.HashFunction;
import io.ringdaemon.token.SpreadMinimizingTokens;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Views of rings from a line of text: {@code "a:ACTIVE:10,20 b:LEAVING:30:zone-b
 * c:ACTIVE:40::dead"}. Each instance is id:state:tokens:zone:health; health is healthy, dead,
 * heartbeat, check, suspected, restarting, unheard or ahead. Everybody's heartbeat is 4 s old, a
 * sick one's 61 s.
 */
public final class Views {
  public static final Instant NOW = Instant.parse("2026-11-21T09:00:00Z");

  private Views() {}

  public static Ring ring(String line) {
    return ring("default", 3, line);
  }

  public static Ring ring(String name, int replicationFactor, String line) {
    return ring(name, replicationFactor, instances(line));
  }

  public static Ring ring(String name, int replicationFactor, List<Instance> instances) {
    List<Instance> sorted = new ArrayList<>(instances);
    sorted.sort((some, other) -> some.id().compareTo(other.id()));
    List<InstanceDesc> entries = sorted.stream().map(Instance::desc).toList();
    Map<String, Tokens> owned = new HashMap<>(TokenConflicts.owned(entries));
    RingOptions options = new RingOptions(name, replicationFactor, false, Duration.ofMinutes(1));
    return Ring.of(
        options,
        RingDesc.of(entries).version(),
        NOW,
        sorted.stream()
            .map(one ->
                new Instance(
                    one.desc(),
                    owned.getOrDefault(one.id(), Tokens.NONE),
                    one.health(),
                    one.stateSince(),
                    one.clockOff()))
            .toList());
  }

  /** The same ring with {@code key_hash: mixed}. */
  public static Ring mixed(Ring ring) {
    return Ring.of(
        ring.options().withKeyHash(HashFunction.MIXED), ring.version(), NOW, ring.instances());
  }

  /**
   * A ring of applications from a line such as {@code w-1@host-a w-2@host-b:JOINING
   * w-3@host-b:expired}. Each process has the label {@code note} with text that looks like HTML.
   */
  public static Ring applications(String name, int replicas, Spread spread, String line) {
    List<Instance> instances = new ArrayList<>();
    for (String word : line.split(" ", -1)) {
      String[] parts = (word + ":ACTIVE").split("[@:]", -1);
      boolean expired = parts[2].equals("expired");
      long registered = NOW.minusSeconds(300).toEpochMilli();
      var process =
          new Registrant(
              "first", registered, "", 1, replicas, spread, Map.of("note", "<b>x</b>"), expired);
      InstanceDesc entry =
          InstanceDesc.of(parts[0], "10.0.0.1:" + (9000 + instances.size()), parts[1])
              .withState(expired ? InstanceState.ACTIVE : InstanceState.valueOf(parts[2]))
              .withTokens(process.tokens(name, parts[0]))
              .withOrigin(new InstanceDesc.Origin(new NodeLife(parts[1], 1), ""))
              .withRegistrant(process)
              .withTimestamp(1, 1);
      Optional<Health.Reason> reason = Optional.of(Health.Reason.CHECK).filter(any -> expired);
      var health = new Health(!expired, reason, NOW, expired ? "it has expired" : "");
      instances.add(new Instance(entry, entry.tokens(), health, NOW, false));
    }
    return Ring.of(RingOptions.ofApplications(name, replicas, spread), "0", NOW, instances);
  }

  public static List<Instance> instances(String line) {
    return Arrays.stream(line.split(" "))
        .filter(word -> !word.isEmpty())
        .map(Views::instance)
        .toList();
  }

  private static Instance instance(String word) {
    String[] parts = word.split(":", -1);
    String tokens = parts.length > 2 ? parts[2] : "";
    return instance(
        parts[0],
        InstanceState.valueOf(parts[1]),
        tokens.isEmpty()
            ? Tokens.NONE
            : Tokens.of(Arrays.stream(tokens.split(",")).mapToLong(Long::parseLong).toArray()),
        parts.length > 3 ? parts[3] : "",
        parts.length > 4 ? parts[4] : "healthy");
  }

  public static Instance instance(
      String id, InstanceState state, Tokens tokens, String zone, String health) {
    boolean late = health.equals("heartbeat") || health.equals("dead");
    Duration age =
        health.equals("ahead")
            ? Duration.ofMinutes(-2)
            : late ? Duration.ofSeconds(61) : Duration.ofSeconds(4);
    InstanceDesc desc =
        InstanceDesc.of(id, address(id), zone)
            .withState(state)
            .withTokens(tokens)
            .withTimestamp(NOW.minus(age).getEpochSecond(), 1)
            .withRegistered(NOW.minus(Duration.ofHours(3)).getEpochSecond())
            .withVersions(
                Map.of(
                    InstanceDesc.RING_DAEMON,
                    ProtocolLevel.latest().number(),
                    InstanceDesc.VOTERS,
                    7L));
    Instant since = NOW.minus(Duration.ofMinutes(3));
    return new Instance(desc, tokens, health(health, since), since, health.equals("ahead"));
  }

  /** Differs for different ids, as a rule. */
  private static String address(String id) {
    int hash = id.hashCode();
    return "10.%d.%d.%d:9095".formatted(hash >> 15 & 255, hash >> 7 & 255, 1 + (hash & 127));
  }

  private static Health health(String word, Instant since) {
    return switch (word) {
      case "dead" -> ill(false, Health.Reason.DEAD, since, "its node stopped answering");
      case "heartbeat" ->
          ill(false, Health.Reason.HEARTBEAT, since, "no heartbeat for longer than 60 s");
      case "check" -> ill(false, Health.Reason.CHECK, since, "its check fails: disk full");
      case "drained" -> ill(false, Health.Reason.CHECK, since, InstanceDesc.Origin.DRAINED);
      case "unheard" -> ill(true, Health.Reason.UNHEARD, since, "waiting for heartbeats");
      case "restarting" -> ill(true, Health.Reason.RESTARTING, since, "its daemon is restarting");
      case "suspected" -> ill(true, Health.Reason.SUSPECTED, since, "its node does not answer");
      default -> new Health(true, Optional.empty(), since, "");
    };
  }

  private static Health ill(boolean healthy, Health.Reason reason, Instant since, String detail) {
    return new Health(healthy, Optional.of(reason), since, detail);
  }

  /** {@code count} healthy instances {@code prefix-0001}, each with random tokens. */
  public static List<Instance> many(String prefix, int count, int tokens, String... zones) {
    SplittableRandom chance = new SplittableRandom(7);
    List<Instance> many = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      many.add(
          instance(
              prefix + "-%04d".formatted(i),
              InstanceState.ACTIVE,
              Tokens.ofInts(chance.ints(tokens)),
              zones.length == 0 ? "" : zones[i % zones.length],
              "healthy"));
    }
    return many;
  }

  /**
   * A partition ring from {@code "0:ACTIVE:a,b 1:PENDING 9:-:c"}, each partition with its owners;
   * {@code -}: it doesn't exist. All states are 3 minutes old.
   */
  public static PartitionRing partitions(String name, String line) {
    long since = NOW.minus(Duration.ofMinutes(3)).getEpochSecond();
    List<PartitionEntry> entries = new ArrayList<>();
    for (String word : line.split(" ", -1)) {
      String[] parts = word.split(":", -1);
      int number = Integer.parseInt(parts[0]);
      if (!parts[1].equals("-")) {
        Tokens tokens = new SpreadMinimizingTokens(number, 0).all();
        entries.add(
            PartitionDesc.of(number, tokens, NOW)
                .withState(PartitionState.valueOf(parts[1]), since));
      }
      if (parts.length > 2) {
        for (String owner : parts[2].split(",", -1)) {
          entries.add(OwnerDesc.of(owner, number, since));
        }
      }
    }
    return PartitionRing.of(name, PartitionRingDesc.of(entries), NOW);
  }

  public static KeyStatus key(String name) {
    return new KeyStatus(
        name, "ringDesc", 12, 900, 3, 1, NOW, false, List.of("a ACTIVE\n"), Optional::empty);
  }

  /** A message from {@code peer} that changed {@code key}. */
  public static MessageStatus message(long id, String peer, String key) {
    List<String> keys = List.of(key);
    return new MessageStatus(
        id, NOW, false, peer, "updates", 90, keys, keys, () -> "updates in words");
  }
}
