package io.ringdaemon.store.consul;

import io.ringdaemon.store.Backend.Contents;
import io.ringdaemon.store.Stored;
import io.ringdaemon.store.consul.ConsulHttp.ConsulResponse;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Consul's answer about a key.
 *
 * @param session that holds the key's lock; empty: none
 * @param index for the next blocking query
 */
record Entry(Stored stored, String session, long index) {
  private static final JsonMapper JSON = new JsonMapper();

  /** Fails with a {@link io.ringdaemon.store.StoreException} if the answer isn't Consul's. */
  static Entry of(ConsulResponse answer) {
    if (answer.index() == 0) {
      throw ConsulFailure.notConsul("no X-Consul-Index");
    }
    if (!answer.found()) {
      return new Entry(Stored.absent(answer.index()), "", answer.index());
    }
    JsonNode found = json(answer).path(0);
    return new Entry(stored(found), found.path("Session").asString(""), answer.index());
  }

  /** All keys of an answer. Fails as {@link #of} does. */
  static Contents contents(ConsulResponse answer) {
    if (answer.index() == 0) {
      throw ConsulFailure.notConsul("no X-Consul-Index");
    }
    Map<String, Stored> found = new HashMap<>();
    if (answer.found()) {
      json(answer).forEach(one -> found.put(one.path("Key").asString(""), stored(one)));
    }
    return new Contents(found, true, answer.index());
  }

  static Stored stored(JsonNode found) {
    long revision = found.path("ModifyIndex").asLong(0);
    if (revision < 1) {
      throw ConsulFailure.notConsul("no ModifyIndex");
    }
    byte[] value;
    try {
      value = Base64.getDecoder().decode(found.path("Value").asString("")); // null: empty
    } catch (IllegalArgumentException nonsense) {
      throw ConsulFailure.notConsul("a value that is no base64");
    }
    return Stored.value(value, revision, revision);
  }

  static JsonNode json(ConsulResponse answer) {
    try {
      return JSON.readTree(answer.body());
    } catch (JacksonException nonsense) {
      throw ConsulFailure.notConsul("no JSON");
    }
  }
}
