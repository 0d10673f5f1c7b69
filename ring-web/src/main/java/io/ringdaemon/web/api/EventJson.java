package io.ringdaemon.web.api;

import io.ringdaemon.web.RingStatus;
import org.jspecify.annotations.Nullable;

/** An event of a ring. */
record EventJson(
    String at, String kind, @Nullable String instanceId, String text, double movedShare) {
  static EventJson of(RingStatus.Event event) {
    return new EventJson(
        Json.time(event.at()),
        event.kind(),
        Json.orNull(event.instance()),
        event.text(),
        event.moved());
  }
}
