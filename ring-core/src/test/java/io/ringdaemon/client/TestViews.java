package io.ringdaemon.client;

import io.ringdaemon.client.internal.Timing;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.model.Spread;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.token.Tokens;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Rings of applications as a daemon sends them, and what tests of clients share. */
final class TestViews {
  static final Duration LIMIT = Duration.ofSeconds(30);

  private TestViews() {}

  /**
   * The event {@code ring}, from instances as in handover.txt: {@code
   * ID:INCARNATION:STATE:STATUS:ZONE:TOKENS}.
   */
  static String json(int replicas, boolean zoneAware, String... instances) {
    return """
    {"replicationFactor": %d, "zoneAware": %b, "spread": "%s", "keyHash": "mixed", "hash": "h",\
     "selfId": "", "restartGraceMillis": 30000, "instances": [%s]}\
    """
        .formatted(
            replicas,
            zoneAware,
            zoneAware ? "hosts" : "anywhere",
            Stream.of(instances).map(TestViews::instance).collect(Collectors.joining(",")));
  }

  private static String instance(String text) {
    String[] parts = text.split(":", -1);
    String zone = parts[4].equals("-") ? "" : parts[4];
    String tokens =
        switch (parts[5]) {
          case "derived" -> derived("cache", parts[0], 1).toString();
          case "-" -> "[]";
          default -> "[" + parts[5].replace('+', ',') + "]";
        };
    return """
    {"id": "%1$s", "state": "%3$s", "status": "%4$s", "zone": "%5$s", "tokens": %6$s,\
     "reason": "drained for maintenance", "readOnly": false, "clockSkewed": false,\
     "stateChangedAt": "2026-01-01T00:00:00Z", "statusChangedAt": "2026-01-01T00:00:00Z",\
     "registration": {"incarnation": "%2$s", "host": "%5$s", "zone": null, "weight": 1,\
     "replicas": 1, "spread": "hosts", "labels": {"of": "%1$s"}}}\
    """
        .formatted(parts[0], parts[1], parts[2], parts[3], zone, tokens);
  }

  static Tokens derived(String ring, String id, int weight) {
    return new Registrant("1", 0, "", weight, 1, Spread.HOSTS, Map.of(), false).tokens(ring, id);
  }

  /** A client without a daemon, whose views come from {@link #show}. */
  static RingClient unconnected(Timing timing) {
    return new RingClient(
        new ClientViews("cache", timing),
        new RingSource() {
          @Override
          public String request(String method, String path, Duration timeout) throws IOException {
            throw new IOException("there is no daemon");
          }

          @Override
          public void close() {}
        });
  }

  /** Gives the client an event {@code ring}, from a daemon whose instance is {@code selfId}. */
  static void show(RingClient client, String selfId, String json) throws IOException {
    RingState before = client.views().latest().state();
    client.views().update(before.whole(json, Instant.EPOCH).withSelfId(selfId), false);
  }

  static List<String> ids(List<Instance> instances) {
    return instances.stream().map(Instance::id).toList();
  }

  static void until(BooleanSupplier condition) throws InterruptedException {
    long began = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - began > LIMIT.toNanos()) {
        throw new AssertionError("the condition doesn't hold after " + LIMIT);
      }
      TimeUnit.MILLISECONDS.sleep(1);
    }
  }
}
