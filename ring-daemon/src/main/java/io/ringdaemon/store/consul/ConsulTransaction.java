package io.ringdaemon.store.consul;

import io.ringdaemon.store.StoreException;
import io.ringdaemon.store.Stored;
import io.ringdaemon.table.internal.TableBackend.Transaction;
import io.ringdaemon.text.Failures;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Several operations on keys in one request to Consul's {@code /v1/txn}. */
final class ConsulTransaction {
  private final ArrayNode operations = JsonNodeFactory.instance.arrayNode();

  private ConsulTransaction() {}

  /**
   * A "get" fails the whole request if its key is missing, so each key is read as a prefix. A key
   * that such a prefix covers isn't asked for again.
   */
  static CompletionStage<Map<String, Stored>> read(ConsulHttp http, List<String> keys) {
    ConsulTransaction request = new ConsulTransaction();
    keys.stream()
        .filter(
            key -> keys.stream().noneMatch(other -> !key.equals(other) && key.startsWith(other)))
        .forEach(key -> request.add("get-tree", key));
    return request
        .send(http, "?consistent")
        .thenApply(found -> {
          found.keySet().retainAll(keys);
          return found;
        });
  }

  /** Takes effect only while {@code session} holds the key {@code lock}. */
  static CompletionStage<Long> commit(
      ConsulHttp http, String lock, String session, Transaction transaction) {
    ConsulTransaction request = new ConsulTransaction();
    request.add("check-session", lock).put("Session", session);
    transaction.guards().forEach(request::check);
    transaction
        .changes()
        .forEach((key, value) ->
            value.ifPresentOrElse(
                bytes -> request.add("set", key).put("Value", bytes),
                () -> request.add("delete", key)));
    return request
        .send(http, "")
        .thenApply(found -> found.getOrDefault(transaction.guard(), Stored.absent(0)).revision());
  }

  static CompletionStage<Boolean> hasRevision(ConsulHttp http, String key, long revision) {
    ConsulTransaction request = new ConsulTransaction();
    request.check(key, revision);
    return request
        .send(http, "?consistent")
        .thenApply(found -> true)
        .exceptionallyCompose(failure ->
            Failures.unwrapped(failure) instanceof StoreException refused
                    && refused.reason() == StoreException.Reason.CONFLICTS
                ? CompletableFuture.completedFuture(false)
                : CompletableFuture.failedFuture(failure));
  }

  private void check(String key, long revision) {
    if (revision == 0) {
      add("check-not-exists", key);
    } else {
      add("check-index", key).put("Index", revision);
    }
  }

  private ObjectNode add(String verb, String key) {
    return operations.addObject().putObject("KV").put("Verb", verb).put("Key", key);
  }

  /** Completes with the last state of each key in the answer. */
  private CompletionStage<Map<String, Stored>> send(ConsulHttp http, String options) {
    return http.put("/v1/txn" + options, operations.toString().getBytes(StandardCharsets.UTF_8))
        .thenCompose(answer -> {
          JsonNode json = Entry.json(answer);
          if (!json.has("Results")) {
            throw ConsulFailure.notConsul("no results of a transaction");
          }
          if (json.path("ResultsFilteredByACLs").asBoolean(false)) {
            throw ConsulFailure.filtered(http.config());
          }
          Map<String, Stored> found = new HashMap<>();
          for (JsonNode result : json.path("Results")) {
            JsonNode entry = result.path("KV");
            found.put(entry.path("Key").asString(""), Entry.stored(entry));
          }
          // A read of one key is refused instead of filtered.
          return answer.mayHideKeys() && found.isEmpty()
              ? http.get(ConsulHttp.keyPath(operations.at("/0/KV/Key").asString()))
                  .thenApply(allowed -> found)
              : CompletableFuture.completedFuture(found);
        });
  }
}
