package io.ringdaemon.feature.locks;

import static io.ringdaemon.feature.locks.ConsulJson.field;

import com.google.protobuf.ByteString;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockKeeper;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.Operation;
import io.ringdaemon.lock.Operation.Verb;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** {@code /v1/txn}: several operations on keys at once. */
final class TransactionApi {
  private static final int MAX_OPERATIONS = 128;

  private final LockQueries queries;

  TransactionApi(LockQueries queries) {
    this.queries = queries;
  }

  CompletionStage<Response> execute(Request request) {
    LockQueries.checkDatacenter(request.query());
    LockQueries.body(request); // checks its size
    List<LockResult.Failure> malformed = new ArrayList<>();
    List<Operation> operations = operations(request, malformed);
    if (!malformed.isEmpty()) {
      return failed(request, malformed).now();
    }
    return queries
        .submit(request, new LockCommand.Transaction(operations))
        .thenApply(result -> {
          if (!result.done()) {
            return failed(request, result.failures());
          }
          if (result.repeated()
              && operations.stream().anyMatch(one -> one.verb().returnsEntries())) {
            throw new HttpProblem(500, LockKeeper.LEADERSHIP_LOST);
          }
          return ConsulJson.response(request, 200, results(operations, result));
        });
  }

  private static Map<String, @Nullable Object> results(
      List<Operation> operations, LockResult result) {
    boolean values = operations.stream().anyMatch(one -> one.verb().reads());
    Map<String, @Nullable Object> json = new LinkedHashMap<>();
    json.put(
        "Results",
        result.results().stream()
            .map(entry -> Map.of("KV", ConsulJson.key(entry, values)))
            .toList());
    json.put("Errors", null);
    return json;
  }

  private static Response failed(Request request, List<LockResult.Failure> failures) {
    Map<String, @Nullable Object> json = new LinkedHashMap<>();
    json.put("Results", null);
    json.put(
        "Errors",
        failures.stream()
            .map(failure -> {
              Map<String, Object> error = new LinkedHashMap<>();
              error.put("OpIndex", failure.operation());
              error.put("What", failure.text());
              return error;
            })
            .toList());
    return ConsulJson.response(request, 409, json);
  }

  private static List<Operation> operations(Request request, List<LockResult.Failure> malformed) {
    JsonNode body;
    try {
      body = ConsulJson.read(request);
    } catch (JacksonException e) {
      throw unparsed(e.getOriginalMessage());
    }
    if (!body.isArray()) {
      throw unparsed("json: expected an array of operations");
    }
    if (body.size() > MAX_OPERATIONS) {
      throw new HttpProblem(
          413,
          "Transaction contains too many operations (%d > %d)"
              .formatted(body.size(), MAX_OPERATIONS));
    }
    List<Operation> operations = new ArrayList<>();
    for (int i = 0; i < body.size(); i++) {
      JsonNode operation = field(body.path(i), "KV");
      String word = field(operation, "Verb").asString("");
      Verb verb = Verb.named(word).orElse(Verb.GET);
      String key = field(operation, "Key").asString("");
      if (!operation.isObject()) {
        malformed.add(new LockResult.Failure(i, true, "only KV operations are supported"));
      } else if (key.isEmpty() && verb != Verb.GET_TREE && verb != Verb.DELETE_TREE) {
        malformed.add(new LockResult.Failure(i, true, "Must provide key"));
      } else if (!verb.word().equals(word)) {
        malformed.add(new LockResult.Failure(i, true, "unknown KV operation: " + word));
      }
      operations.add(
          new Operation(
              verb,
              key,
              value(field(operation, "Value").asString("")),
              field(operation, "Flags").bigIntegerValue(java.math.BigInteger.ZERO).longValue(),
              field(operation, "Index").asLong(0),
              field(operation, "Session").asString("")));
    }
    return operations;
  }

  private static HttpProblem unparsed(String why) {
    return HttpProblem.badRequest("Failed to parse body: " + why);
  }

  private static ByteString value(String base64) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException malformed) {
      throw unparsed("illegal base64 data");
    }
  }
}
