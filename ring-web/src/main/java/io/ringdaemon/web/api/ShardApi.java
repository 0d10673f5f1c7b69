package io.ringdaemon.web.api;

import io.ringdaemon.ring.Ring;
import io.ringdaemon.shard.Lookback;
import io.ringdaemon.shard.ShuffleShard;
import io.ringdaemon.token.TokenRanges;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.List;

/** Parts of a ring: a tenant's shard, an instance's keys. */
final class ShardApi {
  private static final int MAX_TENANT = 4096;

  private record Shard(String ring, String tenant, int size, List<OwnerJson> instances) {}

  private record Ranges(String ring, String id, List<List<Long>> ranges) {}

  private final RingPoll rings;

  ShardApi(RingPoll rings) {
    this.rings = rings;
  }

  /** The instances that serve {@code ?tenant=}; with {@code &lookback=12h} also former ones. */
  Response shuffleShard(Request request) {
    Ring ring = rings.view(request);
    Params query = request.query();
    String tenant = tenant(query);
    int size = Numbers.size(query.text("size"));
    ShuffleShard shards = ShuffleShard.of(ring);
    Ring shard =
        query
            .first("lookback")
            .map(Numbers::lookback)
            .map(period -> new Lookback(period, rings.ring(request).now()))
            .map(lookback -> shards.pick(tenant, size, lookback))
            .orElseGet(() -> shards.pick(tenant, size));
    return Json.response(
        200,
        new Shard(
            ring.name(), tenant, size, shard.instances().stream().map(OwnerJson::of).toList()));
  }

  static String tenant(Params query) {
    String tenant = query.first("tenant").orElseGet(() -> query.text("identifier")); // old name
    if (tenant.isEmpty() || tenant.length() > MAX_TENANT) {
      throw HttpProblem.invalidParameter(
          "tenant", "The \"tenant\" must have 1 to %d characters.".formatted(MAX_TENANT));
    }
    return tenant;
  }

  /**
   * The keys of which an instance has a replica while all instances serve, as inclusive ranges.
   * With {@code ?held=true}, those that it holds now.
   */
  Response tokenRanges(Request request) {
    Ring ring = rings.view(request);
    String id = request.pathParam("id");
    if (!ring.hasInstance(id)) {
      throw RingApi.unknown(ring.name(), id);
    }
    TokenRanges ranges =
        request.query().text("held").equals("true") ? ring.heldRanges(id) : ring.tokenRanges(id);
    return Json.response(
        200,
        new Ranges(
            ring.name(),
            id,
            ranges.ranges().stream().map(range -> List.of(range.start(), range.end())).toList()));
  }
}
