package io.ringdaemon.client;

import io.ringdaemon.client.internal.Json;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.model.Spread;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.token.HashFunction;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the daemon has sent of a ring: the view, its leader, and which instance is the daemon's own.
 *
 * <p><b>Threading:</b> immutable; any thread.
 *
 * @param restartGrace how long the daemon's instances keep their keys while it restarts
 */
record RingState(Ring ring, Optional<Leader> leader, String selfId, Duration restartGrace) {
  /** Lookups don't depend on it: the daemon has decided who is healthy. */
  private static final Duration UNUSED_TIMEOUT = Duration.ofMinutes(1);

  /** Assumed until the daemon has named its own. */
  private static final Duration DEFAULT_GRACE = Duration.ofSeconds(5);

  /** Before anything is known. */
  static RingState unknown(String name) {
    RingOptions options = new RingOptions(name, 1, false, UNUSED_TIMEOUT);
    return new RingState(
        Ring.of(options, "", Instant.EPOCH, List.of()), Optional.empty(), "", DEFAULT_GRACE);
  }

  /** Reads the event {@code ring}. What hasn't changed since this state is shared. */
  RingState whole(String json, Instant now) throws IOException {
    Json.Fields fields = Json.object(json);
    long replicas = fields.number("replicationFactor");
    if (replicas < 1 || replicas > Integer.MAX_VALUE) {
      throw new IOException("the daemon's response has no valid \"replicationFactor\"");
    }
    RingOptions options =
        new RingOptions(
            ring.name(),
            (int) replicas,
            fields.flag("zoneAware"),
            UNUSED_TIMEOUT,
            false,
            keyHash(fields),
            spread(fields));
    TreeMap<String, Instance> instances = new TreeMap<>();
    for (Object one : fields.list("instances")) {
      Instance instance = instance(Json.fields(one), null);
      instances.put(instance.id(), instance);
    }
    List<Instance> all = shared(instances);
    Ring next =
        options.equals(ring.options())
            ? ring.next(fields.text("hash"), now, all)
            : Ring.of(options, fields.text("hash"), now, all);
    Duration grace = fields.millis("restartGraceMillis");
    return new RingState(next, leader(fields), fields.optional("selfId"), grace);
  }

  /** Empty in a ring of daemons. With an unknown name, the zones that the daemon sends count. */
  private static Optional<Spread> spread(Json.Fields fields) throws IOException {
    return fields.has("spread")
        ? Optional.of(Spread.named(fields.text("spread")).orElse(Spread.ZONES))
        : Optional.empty();
  }

  private static HashFunction keyHash(Json.Fields fields) throws IOException {

    String name = fields.text("keyHash");
    return HashFunction.named(name)
        .orElseThrow(() ->
            new IOException(
                "the ring has key_hash " + name + ", which this client doesn't know: upgrade it"));
  }

  private List<Instance> shared(TreeMap<String, Instance> instances) {
    List<Instance> all = new ArrayList<>(instances.size());
    for (Instance instance : instances.values()) {
      all.add(ring.instance(instance.id()).filter(instance::equals).orElse(instance));
    }
    return all;
  }

  /** Reads the event {@code change}. */
  RingState changed(String json, Instant now) throws IOException {
    Json.Fields fields = Json.object(json);
    TreeMap<String, Instance> instances = new TreeMap<>();
    for (Instance instance : ring.instances()) {
      instances.put(instance.id(), instance);
    }
    for (Object id : fields.list("removed")) {
      instances.remove(String.valueOf(id));
    }
    for (Object one : fields.list("instances")) {
      Json.Fields changed = Json.fields(one);
      Instance instance = instance(changed, instances.get(changed.text("id")));
      instances.put(instance.id(), instance);
    }
    return new RingState(
        ring.next(fields.text("hash"), now, List.copyOf(instances.values())),
        leader(fields),
        selfId,
        restartGrace);
  }

  RingState emptied() {
    Ring empty = Ring.of(ring.options(), "", Instant.EPOCH, List.of());
    return new RingState(empty, Optional.empty(), selfId, restartGrace);
  }

  RingState withSelfId(String id) {
    return new RingState(ring, leader, id, restartGrace);
  }

  RingState withRing(Ring other) {
    return new RingState(other, leader, selfId, restartGrace);
  }

  private static Optional<Leader> leader(Json.Fields fields) throws IOException {
    return fields.has("leaderId")
        ? Optional.of(new Leader(fields.text("leaderId"), fields.number("epoch")))
        : Optional.empty();
  }

  /** Without "tokens", the instance has those it had before. */
  private static Instance instance(Json.Fields fields, @Nullable Instance before)
      throws IOException {
    Tokens tokens =
        fields.has("tokens")
            ? tokens(fields.list("tokens"))
            : before == null ? Tokens.NONE : before.owned();
    try {
      InstanceDesc desc =
          InstanceDesc.of(fields.text("id"), fields.optional("address"), fields.optional("zone"))
              .withStateName(fields.text("state").toUpperCase(Locale.ROOT))
              .withTokens(tokens)
              .withRegistered(seconds(fields.optional("registeredAt")))
              .withReadOnly(
                  new InstanceDesc.ReadOnly(
                      fields.flag("readOnly"), seconds(fields.optional("readOnlyChangedAt"))));
      return new Instance(
          fields.has("registration") ? registered(desc, fields.object("registration")) : desc,
          tokens,
          health(fields),
          Instant.parse(fields.text("stateChangedAt")),
          fields.flag("clockSkewed"));
    } catch (IllegalArgumentException | ArithmeticException | DateTimeException e) {
      throw new IOException("the daemon's response has an invalid instance: " + e.getMessage(), e);
    }
  }

  private static InstanceDesc registered(InstanceDesc desc, Json.Fields fields) throws IOException {
    return desc.withOrigin(new InstanceDesc.Origin(new NodeLife(fields.text("host"), 0), ""))
        .withRegistrant(
            new Registrant(
                fields.text("incarnation"),
                Duration.ofSeconds(desc.registered()).toMillis(),
                fields.optional("zone"),
                Math.toIntExact(fields.number("weight")),
                Math.toIntExact(fields.number("replicas")),
                spread(fields).orElse(Spread.HOSTS),
                fields.has("labels") ? fields.object("labels").texts() : Map.of(),
                false));
  }

  private static Tokens tokens(List<?> numbers) throws IOException {
    int[] tokens = new int[numbers.size()];
    for (int i = 0; i < tokens.length; i++) {
      if (!(numbers.get(i) instanceof Long token) || token < 0 || token >= Tokens.CIRCLE) {
        throw new IOException("the daemon's response has an invalid token");
      }
      tokens[i] = token.intValue();
    }
    return Tokens.ofInts(Arrays.stream(tokens));
  }

  private static Health health(Json.Fields fields) throws IOException {
    Optional<Health.Reason> reason =
        switch (fields.text("status")) {
          case "healthy" -> Optional.empty();
          case "suspect" -> Optional.of(Health.Reason.SUSPECTED);
          case "failing" -> Optional.of(Health.Reason.CHECK);
          default -> Optional.of(Health.Reason.DEAD);
        };
    boolean healthy = reason.isEmpty() || reason.get() == Health.Reason.SUSPECTED;
    return new Health(
        healthy, reason, Instant.parse(fields.text("statusChangedAt")), fields.optional("reason"));
  }

  private static long seconds(String time) {
    return time.isEmpty() ? 0 : Instant.parse(time).getEpochSecond();
  }
}
