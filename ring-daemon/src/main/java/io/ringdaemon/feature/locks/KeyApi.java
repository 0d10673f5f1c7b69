package io.ringdaemon.feature.locks;

import com.google.protobuf.ByteString;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockEntry;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.lock.LockView;
import io.ringdaemon.lock.LockedKey;
import io.ringdaemon.lock.Operation;
import io.ringdaemon.lock.Operation.Verb;
import io.ringdaemon.web.http.Body;
import io.ringdaemon.web.http.HeapBudget;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code /v1/kv/}: keys, with and without locks. */
final class KeyApi {
  /** Holders of locks keep their state in such values, so lack of memory refuses none. */
  private static final int MAX_SMALL_VALUE = 4 << 10;

  /** No exception, so that it gets the index with which a reader can wait for the next holder. */
  private static final Response HIDDEN =
      Response.text(
          403,
          "Permission denied: readers see only the values of keys that are held as locks. Send a worker's token. Without accounts, join the group ring-daemon-workers.");

  private final LockQueries queries;

  KeyApi(LockQueries queries) {
    this.queries = queries;
  }

  CompletionStage<Response> get(Request request) {
    String key = request.pathParam("key");
    Params query = request.query();
    boolean names = query.has("keys");
    if (names || query.has("recurse")) {
      return queries.read(
          request,
          LockView.Scope.keys(key),
          read(Verb.GET_TREE, key),
          view -> names ? names(request, view.table(), key) : tree(request, view.table(), key));
    }
    checkKey(key);
    return queries.read(
        request,
        LockView.Scope.key(key),
        read(Verb.GET_OR_EMPTY, key),
        view -> one(request, view.table(), key));
  }

  private static Optional<LockCommand> read(Verb verb, String key) {
    return Optional.of(new LockCommand.Transaction(List.of(Operation.of(verb, key))));
  }

  private static void checkKey(String key) {
    if (key.isEmpty()) {
      throw HttpProblem.badRequest("Missing key name");
    }
    if (key.length() > LockTableCodec.MAX_KEY) {
      throw HttpProblem.badRequest("The key is too long");
    }
  }

  private static Response one(Request request, LockTable table, String key) {
    Optional<LockEntry> entry = table.entry(LockEntry.key(key)).filter(one -> !one.isTombstone());
    if (entry.isEmpty()) {
      return Response.empty(404);
    }
    if (isHidden(request, entry.get())) {
      return HIDDEN;
    }
    if (request.query().has("raw")) {
      byte[] value = ((LockedKey) entry.get().content()).value().toByteArray();
      return Response.of(200, "text/plain", new Body.Bytes(value))
          .with(Map.of("X-Content-Type-Options", "nosniff", "Content-Security-Policy", "sandbox"));
    }
    return ConsulJson.response(request, 200, List.of(ConsulJson.key(entry.get(), true)));
  }

  /** The value of a lock says who holds it. That of any other key may be a secret. */
  private static boolean isHidden(Request request, LockEntry entry) {
    LockedKey key = (LockedKey) entry.content();
    return !request.mayWork() && key.session().isEmpty() && !key.value().isEmpty();
  }

  private static Stream<LockEntry> existing(LockTable table, String prefix) {
    return table.keys(prefix).stream().filter(entry -> !entry.isTombstone());
  }

  private static Response tree(Request request, LockTable table, String prefix) {
    List<LockEntry> found = existing(table, prefix).toList();
    if (found.stream().anyMatch(entry -> isHidden(request, entry))) {
      return HIDDEN;
    }
    return found.isEmpty()
        ? Response.empty(404)
        : ConsulJson.list(request, found, one -> ConsulJson.key(one, true));
  }

  private static Response names(Request request, LockTable table, String prefix) {
    Params query = request.query();
    String separator =
        query.text("separator").isEmpty() ? query.text("seperator") : query.text("separator");
    List<String> found =
        existing(table, prefix)
            .map(entry -> upTo(separator, entry.name(), prefix.length()))
            .distinct()
            .toList();
    return found.isEmpty() && !prefix.isEmpty()
        ? Response.empty(404)
        : ConsulJson.list(request, found, name -> name);
  }

  private static String upTo(String separator, String name, int from) {
    int at = separator.isEmpty() ? -1 : name.indexOf(separator, from);
    return at < 0 ? name : name.substring(0, at + separator.length());
  }

  CompletionStage<Response> put(Request request) {
    String key = request.pathParam("key");
    checkKey(key);
    Params query = request.query();
    LockQueries.checkDatacenter(query);
    checkConflicts(query, "cas", "acquire", "release");
    long flags = query.has("flags") ? LockQueries.number(query.text("flags")) : 0;
    long index = query.has("cas") ? LockQueries.number(query.text("cas")) : 0;
    byte[] body = LockQueries.body(request);
    Verb verb =
        query.has("cas")
            ? Verb.CAS
            : query.has("acquire") ? Verb.LOCK : query.has("release") ? Verb.UNLOCK : Verb.SET;
    if (body.length > MAX_SMALL_VALUE && (verb == Verb.SET || verb == Verb.CAS)) {
      HeapBudget.require(body.length);
    }
    String session = query.text(verb == Verb.LOCK ? "acquire" : "release");
    return change(
        request, new Operation(verb, key, ByteString.copyFrom(body), flags, index, session));
  }

  CompletionStage<Response> delete(Request request) {
    String key = request.pathParam("key");
    Params query = request.query();
    LockQueries.checkDatacenter(query);
    checkConflicts(query, "cas", "recurse");
    if (query.has("recurse")) {
      return change(request, Operation.of(Verb.DELETE_TREE, key));
    }
    checkKey(key);
    return change(
        request,
        query.has("cas")
            ? new Operation(
                Verb.DELETE_CAS,
                key,
                ByteString.EMPTY,
                0,
                LockQueries.number(query.text("cas")),
                "")
            : Operation.of(Verb.DELETE, key));
  }

  private CompletionStage<Response> change(Request request, Operation operation) {
    return queries
        .submit(request, new LockCommand.Transaction(List.of(operation)))
        .thenApply(result -> ConsulJson.response(request, 200, isDone(result)));
  }

  private static boolean isDone(LockResult result) {
    result.failures().stream()
        .filter(LockResult.Failure::invalid)
        .findFirst()
        .ifPresent(failure -> {
          throw new HttpProblem(500, "raft apply failed: " + failure.text());
        });
    return result.done();
  }

  private static void checkConflicts(Params query, String... names) {
    List<String> given = new ArrayList<>(List.of(names));
    given.removeIf(name -> !query.has(name));
    if (given.size() > 1) {
      throw HttpProblem.badRequest(
          "Conflicting flags: "
              + given.stream()
                  .sorted()
                  .map(name -> name + "=" + query.text(name))
                  .collect(Collectors.joining("&")));
    }
  }
}
