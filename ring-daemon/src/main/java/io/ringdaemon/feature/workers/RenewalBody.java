package io.ringdaemon.feature.workers;

import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.gossip.mesh.peers.ClusterLabel;
import io.ringdaemon.pool.PoolLimits;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.LeaseTimes;
import io.ringdaemon.web.api.JsonBody;
import io.ringdaemon.web.http.HttpProblem;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Reads and checks the JSON with which a worker or candidate renews its lease. */
final class RenewalBody {
  private static final Duration MAX_STOP_TIME = Duration.ofHours(1);
  private static final Duration DEFAULT_STOP_TIME = Duration.ofSeconds(2);
  private static final List<String> FIELDS =
      List.of(
          "incarnation",
          "previous",
          "seen",
          "released",
          "failed",
          "max",
          "lease",
          "stopTime",
          "port",
          "address",
          "fallback");

  /** As for the ID of a registration. */
  private static final int MAX_INSTANCE = 256;

  private RenewalBody() {}

  /** A worker with only these two fields. */
  static PoolWorker.Builder worker(String id, String incarnation) {
    if (!PoolLimits.isWorkerId(id)) {
      throw HttpProblem.invalidParameter(
          "id",
          "Invalid ID \"%s\": use up to %d bytes of printable characters."
              .formatted(JsonBody.shown(id), PoolLimits.MAX_ID_BYTES));
    }
    return PoolWorker.newBuilder()
        .setId(id)
        .setIncarnation(incarnation("incarnation", incarnation));
  }

  private static String incarnation(String field, String text) {
    if (!PoolLimits.isIncarnation(text)) {
      throw HttpProblem.invalidParameter(
          field,
          "Give an \"%s\" of 1 to 64 letters, digits, dots, dashes and underscores. Choose it at random."
              .formatted(field));
    }
    return text;
  }

  /** The worker has a node only if this daemon stands in for that node's. */
  static PoolRenewal read(
      WorkerKind kind,
      String id,
      String json,
      Supplier<String> defaultHost,
      Duration minLease,
      ClusterLabel label) {
    JsonBody body =
        JsonBody.read(json, Stream.concat(FIELDS.stream(), kind.extraFields().stream()).toList());
    Duration lease =
        body.duration("lease", LeaseTimes.MIN, LeaseTimes.MAX).orElse(LeaseTimes.DEFAULT);
    PoolWorker.Builder worker =
        worker(id, body.text("incarnation").orElse(""))
            .setLease(Math.max(lease.toMillis(), minLease.toMillis()))
            .setStopTime(
                body.duration("stopTime", Duration.ZERO, MAX_STOP_TIME)
                    .orElse(DEFAULT_STOP_TIME)
                    .toMillis())
            .setAddress(address(body, defaultHost))
            .setInstance(body.text("instance").orElse(""));
    if (!Printable.text(worker.getInstance(), MAX_INSTANCE, '?').equals(worker.getInstance())) {
      throw body.wrong("instance", "the ID of an instance");
    }
    body.text("fallback")
        .map(text ->
            OwnHost.parse(text)
                .orElseThrow(() -> body.wrong("fallback", "the \"host\" of the last answer")))
        .ifPresent(host -> host.addTo(worker, label));
    body.number("max", 0, Integer.MAX_VALUE).ifPresent(max -> worker.setMax(max.intValue()));
    PoolRenewal.Builder renewal = PoolRenewal.newBuilder().setWorker(worker);
    body.text("previous").ifPresent(text -> renewal.setPrevious(incarnation("previous", text)));
    body.number("seen", 0, Long.MAX_VALUE).ifPresent(renewal::setSeen);
    byItem(body, "released", it -> it.isIntegralNumber() && it.canConvertToLong(), "{\"door\": 12}")
        .forEach((item, epoch) -> renewal.putReleased(item, epoch.asLong()));
    byItem(body, "failed", JsonNode::isString, "{\"door\": \"timeout\"}")
        .forEach((item, why) ->
            renewal.putFailed(
                item,
                Printable.text(
                    Passwords.masked(Printable.text(why.asString(), 2_000, ' ')),
                    PoolLimits.MAX_REASON,
                    ' ')));
    return renewal.build();
  }

  private static Map<String, JsonNode> byItem(
      JsonBody body, String field, Predicate<JsonNode> valid, String example) {
    JsonNode given = body.get(field);
    if (body.has(field)
        && !(given.isObject()
            && given.size() <= PoolLimits.MAX_RELEASED
            && given.valueStream().allMatch(valid))) {
      throw body.wrong(
          field,
          "an object such as %s, with at most %d items"
              .formatted(example, PoolLimits.MAX_RELEASED));
    }
    return given
        .propertyStream()
        .collect(
            Collectors.toMap(
                it -> ItemChecks.requireName(field, it.getKey()), Map.Entry::getValue));
  }

  /** {@code host:port}; only the host without a port; empty without either. */
  private static String address(JsonBody body, Supplier<String> defaultHost) {
    String given = body.text("address").orElse("");
    String host = given.isEmpty() ? "" : HostPort.host(given);
    if (!given.isEmpty() && !HostPort.isHost(host)) {
      throw body.wrong("address", "a name or IP address, and give the port in \"port\"");
    }
    return body.port()
        .map(port -> new HostPort(host.isEmpty() ? defaultHost.get() : host, port).toString())
        .orElse(host);
  }
}
