package io.ringdaemon.feature.pools;

import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.time.GoDuration;
import io.ringdaemon.web.api.JsonBody;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The settings of a pool in the API. */
record SettingsJson(String joinDelay, String weightColumn, String zoneColumn, String shareBy) {
  private static final List<String> FIELDS =
      List.of("joinDelay", "weightColumn", "zoneColumn", "shareBy");

  static SettingsJson of(PoolSettings stored) {
    return new SettingsJson(
        GoDuration.print(Duration.ofMillis(stored.getJoinDelay())),
        stored.getWeightColumn(),
        stored.getZoneColumn(),
        stored.getShareByMax() ? "max" : "equal");
  }

  /** Reads the field "settings". The result has only those that it names. */
  static PoolSettings read(JsonBody request) {
    if (!request.get("settings").isObject()) {
      throw request.wrong("settings", "an object with some of " + String.join(", ", FIELDS));
    }
    JsonBody body = JsonBody.read(request.get("settings").toString(), FIELDS);
    PoolSettings.Builder change = PoolSettings.newBuilder();
    body.duration("joinDelay", Duration.ZERO, Settings.MAX_JOIN_DELAY)
        .ifPresent(delay -> change.setJoinDelay(delay.toMillis()));
    column(body, "weightColumn").ifPresent(change::setWeightColumn);
    column(body, "zoneColumn").ifPresent(change::setZoneColumn);
    if (body.has("shareBy")) {
      change.setShareByMax(
          body.text("shareBy")
              .filter(it -> it.matches("equal|max"))
              .orElseThrow(() -> body.wrong("shareBy", "equal or max"))
              .equals("max"));
    }
    return change.build();
  }

  private static Optional<String> column(JsonBody body, String field) {
    String name = body.text(field).orElse("");
    if (!Settings.isName(name)) {
      throw body.wrong(field, "a name of up to %d bytes".formatted(Settings.MAX_NAME_BYTES));
    }
    return Optional.of(name).filter(any -> body.has(field));
  }
}
