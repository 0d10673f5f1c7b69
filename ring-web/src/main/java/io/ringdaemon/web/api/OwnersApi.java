package io.ringdaemon.web.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ringdaemon.ring.EmptyRingException;
import io.ringdaemon.ring.ReplicationSet;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.TooFewHealthyInstancesException;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The owners of one key, or of many. */
final class OwnersApi {
  private static final int MAX_KEYS = 10_000;
  private static final int MAX_KEY = 4096;
  private static final int MAX_OWNERS = 100_000;

  private record Owners(
      String ring,
      @Nullable String key,
      long token,
      String operation,
      List<OwnerJson> instances,
      int minSuccess,
      int maxErrors,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Failure error) {}

  /** Why a key among many has no owners. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  private record Failure(
      String type,
      String detail,
      @Nullable Integer needed,
      @Nullable Integer found,
      @Nullable List<String> unhealthy) {}

  private record Many(
      @Nullable List<@Nullable String> keys, @Nullable String operation, @Nullable String count) {}

  private record Owning(String ring, boolean isOwner) {}

  private record Results(List<Owners> results) {}

  private final RingPoll rings;

  OwnersApi(RingPoll rings) {
    this.rings = rings;
  }

  Response one(Request request) {
    Ring ring = rings.view(request);
    Params query = request.query();
    // Proxies can't encode a key for a query. Their headers are bytes, which are read as UTF-8.
    Optional<String> given =
        query
            .first("key")
            .or(() ->
                request
                    .header("x-ring-key")
                    .map(text ->
                        new String(
                            text.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8)));
    if (given.isPresent() == query.has("token")) {
      throw HttpProblem.invalidParameter(
          "key", "Give either \"key\" (text) or \"token\" (0 to 4294967295).");
    }
    String key = given.orElse(null);
    int point = key == null ? Numbers.token(query.text("token")) : ring.tokenOf(checked(key));
    Lookup lookup = Lookup.of(query.first("operation"), query.first("count"));
    try {
      Owners owners = found(ring, key, point, lookup);
      OwnerJson first = owners.instances().getFirst();
      return Json.response(200, owners).with(headers("X-Ring-Owner", first.id(), first.address()));
    } catch (EmptyRingException e) {
      throw new HttpProblem(503, String.valueOf(e.getMessage())).ofType("empty-ring");
    } catch (TooFewHealthyInstancesException e) {
      throw new HttpProblem(503, String.valueOf(e.getMessage()))
          .ofType("too-few-healthy-instances")
          .with("needed", e.needed())
          .with("found", e.found())
          .with("unhealthy", e.unhealthy());
    }
  }

  /**
   * For load balancers and scripts: 200 if an instance of this node owns the key, 503 if not or if
   * that isn't known yet.
   */
  Response owning(Request request) {
    String key =
        request
            .query()
            .first("key")
            .orElseThrow(() -> HttpProblem.invalidParameter("key", "Give a \"key\"."));
    RingStatus status = rings.namedOrFirst(request);
    int point = status.ring().tokenOf(checked(key));
    boolean owns =
        rings.knows(status.name())
            && status.ring().liveOwners(point).stream().limit(1).anyMatch(status::speaksFor);
    return Json.response(owns ? 200 : 503, new Owning(status.name(), owns));
  }

  /** Names an instance for proxies. Other programs may have registered any text. */
  static Map<String, String> headers(String name, String id, String address) {
    boolean plain =
        address
            .chars()
            .allMatch(c -> c < 128 && (Character.isLetterOrDigit(c) || ".:-_[]%".indexOf(c) >= 0));
    return Map.of(
        name,
        plain ? address : PercentEncoding.encode(address),
        name + "-Id",
        PercentEncoding.encode(id));
  }

  Response many(Request request) {
    Ring ring = rings.view(request);
    Many many = Json.read(request.body().text(), Many.class);
    Lookup lookup =
        Lookup.of(Optional.ofNullable(many.operation()), Optional.ofNullable(many.count()));
    List<Owners> results = new ArrayList<>();
    List<String> keys = keys(many.keys());
    if (many.count() != null && (long) keys.size() * Numbers.count(many.count()) > MAX_OWNERS) {
      throw HttpProblem.invalidParameter(
          "count",
          "One request can ask for %d owners in total. Send fewer keys.".formatted(MAX_OWNERS));
    }
    for (String key : keys) {
      results.add(foundOrNot(ring, key, lookup));
    }
    return Json.response(200, new Results(results));
  }

  /** The keys in a request body, if they are within the limits. */
  static List<String> keys(@Nullable List<@Nullable String> keys) {
    if (keys == null || keys.size() > MAX_KEYS) {
      throw HttpProblem.invalidParameter(
          "keys", "\"keys\" must be a list of up to " + MAX_KEYS + " texts.");
    }
    List<String> checked = new ArrayList<>(keys.size());
    for (String key : keys) {
      if (key == null) {
        throw HttpProblem.invalidParameter("keys", "A key must be a text, not null.");
      }
      checked.add(checked(key));
    }
    return checked;
  }

  private static Owners found(Ring ring, @Nullable String key, int point, Lookup lookup) {
    ReplicationSet set = lookup.finder().find(ring, point);
    return new Owners(
        ring.name(),
        key,
        Integer.toUnsignedLong(point),
        lookup.name(),
        set.instances().stream().map(OwnerJson::of).toList(),
        set.minSuccess(),
        set.maxErrors(),
        null);
  }

  private static Owners foundOrNot(Ring ring, String key, Lookup lookup) {
    int point = ring.tokenOf(key);
    try {
      return found(ring, key, point, lookup);
    } catch (EmptyRingException e) {
      return failed(
          ring,
          key,
          lookup,
          new Failure("/problems/empty-ring", String.valueOf(e.getMessage()), null, null, null));
    } catch (TooFewHealthyInstancesException e) {
      return failed(
          ring,
          key,
          lookup,
          new Failure(
              "/problems/too-few-healthy-instances",
              String.valueOf(e.getMessage()),
              e.needed(),
              e.found(),
              e.unhealthy()));
    }
  }

  private static Owners failed(Ring ring, String key, Lookup lookup, Failure failure) {
    long token = Integer.toUnsignedLong(ring.tokenOf(key));
    return new Owners(ring.name(), key, token, lookup.name(), List.of(), 0, 0, failure);
  }

  static String checked(String key) {
    if (key.length() > MAX_KEY) {
      throw HttpProblem.invalidParameter("key", "A key can have up to " + MAX_KEY + " characters.");
    }
    return key;
  }
}
