package io.ringdaemon.client.internal;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Spread;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * One request to register or renew. It always says everything, because the daemon stores nothing.
 *
 * @param failing why the process can't serve; empty if it can
 * @param registeredAt from the daemon's last answer; empty before the first
 */
public record RegistrationRequest(
    String id,
    String incarnation,
    InstanceState state,
    String failing,
    String registeredAt,
    Options options) {

  /** What the program has set. The daemon has defaults for the rest. */
  public record Options(
      Optional<String> address,
      Optional<Integer> port,
      Optional<String> zone,
      Optional<Integer> weight,
      Map<String, String> labels,
      Optional<Integer> replicas,
      Optional<Spread> spread,
      Optional<Duration> ttl) {}

  RegistrationRequest with(InstanceState newState, String newFailing) {
    return new RegistrationRequest(id, incarnation, newState, newFailing, registeredAt, options);
  }

  RegistrationRequest withRegisteredAt(String value) {
    return new RegistrationRequest(id, incarnation, state, failing, value, options);
  }

  String json() {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("incarnation", incarnation);
    fields.put("state", state.name());
    options.address.ifPresent(address -> fields.put("address", address));
    options.port.ifPresent(port -> fields.put("port", port));
    options.zone.ifPresent(zone -> fields.put("zone", zone));
    options.weight.ifPresent(weight -> fields.put("weight", weight));
    if (!options.labels.isEmpty()) {
      fields.put("labels", options.labels);
    }
    options.replicas.ifPresent(replicas -> fields.put("replicas", replicas));
    options.spread.ifPresent(spread -> fields.put("spread", spread.toString()));
    options.ttl.ifPresent(ttl -> fields.put("ttl", ttl.toMillis() + "ms"));
    if (!failing.isEmpty()) {
      fields.put("failing", failing);
    }
    if (!registeredAt.isEmpty()) {
      fields.put("registeredAt", registeredAt);
    }
    return Json.write(fields);
  }
}
