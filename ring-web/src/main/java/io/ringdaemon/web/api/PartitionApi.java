package io.ringdaemon.web.api;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ringdaemon.change.PartitionChange;
import io.ringdaemon.partition.OwnerDesc;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionRing;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.ring.Health;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.shard.Lookback;
import io.ringdaemon.token.Tokens;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.page.PageRoutes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Partition rings as JSON: their partitions, lookups and changes. */
final class PartitionApi {
  private record Summary(
      String partitionRing,
      String hash,
      int partitionCount,
      int activeCount,
      int unownedCount,
      String store) {}

  private record Rings(List<Summary> partitionRings) {}

  private record Owner(
      String id, String instanceId, @Nullable String address, @Nullable String status) {}

  private record Partition(
      int partition,
      String state,
      String stateSince,
      boolean locked,
      double share,
      int tokenCount,
      List<Owner> owners) {}

  private record Ring(
      String partitionRing,
      String hash,
      String instanceRing,
      String keyHash,
      List<Partition> partitions) {}

  private record Found(
      String partitionRing,
      @Nullable String key,
      long token,
      @Nullable Integer partition,
      List<OwnerJson> owners) {}

  private record Keys(@Nullable List<@Nullable String> keys) {}

  private record Results(List<Found> results) {}

  private record Shard(String partitionRing, String tenant, int size, List<Integer> partitions) {}

  private record Ranges(String partitionRing, int partition, List<List<Long>> ranges) {}

  private record Edit(@Nullable String state, @Nullable Boolean locked) {}

  private record Ownership(@Nullable Integer partition) {}

  /** A partition as in the JSON of dskit's page. */
  private record DskitPartition(
      int id,
      boolean corrupted,
      int state,
      @JsonProperty("state_timestamp") String stateTimestamp,
      @JsonProperty("state_change_locked") boolean stateChangeLocked,
      @JsonProperty("owner_ids") List<String> ownerIds,
      List<Long> tokens) {}

  private record DskitRing(List<DskitPartition> partitions) {}

  private final Service service;

  PartitionApi(Service service) {
    this.service = service;
  }

  Response rings(Request request) {
    return Json.response(
        200,
        new Rings(
            service.snapshot().partitionRings().stream()
                .map(status ->
                    new Summary(
                        status.name(),
                        status.ring().version(),
                        status.ring().partitions().size(),
                        status.ring().active().instanceCount(),
                        status.unowned().size(),
                        status.store()))
                .toList()));
  }

  private PartitionRingStatus status(Request request) {
    String name = request.pathParam("name");
    return service
        .partitionRing(name)
        .orElseThrow(() ->
            HttpProblem.notFound("There's no partition ring \"%s\" on this node.".formatted(name))
                .ofType("unknown-ring"));
  }

  Response ring(Request request) {
    PartitionRingStatus status = status(request);
    Map<Integer, Double> shares = status.ring().shares();
    return Json.response(
            200,
            new Ring(
                status.name(),
                status.ring().version(),
                status.instances().name(),
                status.ring().keyHash().toString(),
                status.ring().partitions().stream()
                    .map(one -> partition(status, one, shares.getOrDefault(one.number(), 0.0)))
                    .toList()))
        .with("ETag", '"' + status.ring().version() + '"');
  }

  private static Partition partition(
      PartitionRingStatus status, PartitionDesc partition, double share) {
    return new Partition(
        partition.number(),
        partition.state().word(),
        Json.time(Instant.ofEpochSecond(partition.stateSince())),
        partition.locked(),
        share,
        partition.tokens().size(),
        status.ring().owners(partition.number()).stream()
            .map(owner -> owner(status, owner))
            .toList());
  }

  private static Owner owner(PartitionRingStatus status, OwnerDesc owner) {
    Optional<Instance> instance = status.instances().instance(owner.instance());
    return new Owner(
        owner.owner(),
        owner.instance(),
        instance.map(one -> one.desc().addr()).orElse(null),
        instance.map(Instance::health).map(Health::status).orElse(null));
  }

  /** The active partition of {@code ?key=} or {@code ?token=}, and its healthy owners. */
  Response lookup(Request request) {
    PartitionRingStatus status = status(request);
    Params query = request.query();
    if (query.has("key") == query.has("token")) {
      throw HttpProblem.invalidParameter(
          "key", "Give either \"key\" (text) or \"token\" (0 to 4294967295).");
    }
    Optional<String> key = query.first("key").map(OwnersApi::checked);
    int point =
        key.isPresent() ? status.ring().tokenOf(key.get()) : Numbers.token(query.text("token"));
    Found found = found(status, key.orElse(null), point);
    if (found.partition() == null) {
      throw new HttpProblem(503, "No partition is active.").ofType("no-active-partition");
    }
    return Json.response(200, found);
  }

  Response lookupMany(Request request) {
    PartitionRingStatus status = status(request);
    List<Found> results = new ArrayList<>();
    for (String key : OwnersApi.keys(Json.read(request.body().text(), Keys.class).keys())) {
      results.add(found(status, key, status.ring().tokenOf(key)));
    }
    return Json.response(200, new Results(results));
  }

  private static Found found(PartitionRingStatus status, @Nullable String key, int point) {
    int partition = status.ring().activePartition(point);
    return new Found(
        status.name(),
        key,
        Integer.toUnsignedLong(point),
        partition == PartitionRing.NONE ? null : partition,
        status.healthyOwners(partition).stream().map(OwnerJson::of).toList());
  }

  /** The partitions that serve {@code ?tenant=}; with {@code &lookback=12h} also former ones. */
  Response shuffleShard(Request request) {
    PartitionRingStatus status = status(request);
    Params query = request.query();
    String tenant = ShardApi.tenant(query);
    int size = Numbers.size(query.text("size"));
    PartitionRing shard =
        query
            .first("lookback")
            .map(Numbers::lookback)
            .map(period -> new Lookback(period, status.now()))
            .map(lookback -> status.ring().shuffleShard(tenant, size, lookback))
            .orElseGet(() -> status.ring().shuffleShard(tenant, size));
    return Json.response(
        200,
        new Shard(
            status.name(),
            tenant,
            size,
            shard.partitions().stream().map(PartitionDesc::number).toList()));
  }

  Response tokenRanges(Request request) {
    PartitionRingStatus status = status(request);
    int number = number(request);
    if (status.ring().partition(number).isEmpty()) {
      throw unknown(status, number);
    }
    return Json.response(
        200,
        new Ranges(
            status.name(),
            number,
            status.ring().tokenRanges(number).ranges().stream()
                .map(range -> List.of(range.start(), range.end()))
                .toList()));
  }

  private static HttpProblem unknown(PartitionRingStatus status, int partition) {
    return HttpProblem.notFound(
            "There's no partition %d in \"%s\".".formatted(partition, status.name()))
        .ofType("unknown-partition");
  }

  private static int number(Request request) {
    String text = request.pathParam("partition");
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException wrong) {
      throw HttpProblem.invalidParameter("partition", "A partition is given by its number.");
    }
  }

  /**
   * Changes a partition's state, its lock, or both. With state {@code pending}, adds the partition
   * if it doesn't exist.
   */
  CompletionStage<Response> edit(Request request) {
    PartitionRingStatus status = status(request);
    int number = number(request);
    Edit edit = Json.read(request.body().text(), Edit.class);
    Optional<PartitionState> state =
        Optional.ofNullable(edit.state())
            .map(word ->
                PartitionState.named(word)
                    .orElseThrow(() ->
                        HttpProblem.invalidParameter(
                            "state", "Unknown state: use active, inactive or pending.")));
    boolean exists = status.ring().partition(number).isPresent();
    if (!exists && !state.equals(Optional.of(PartitionState.PENDING))) {
      throw unknown(status, number);
    }
    return change(
        request,
        status,
        exists
            ? new PartitionChange.Edit(number, state, Optional.ofNullable(edit.locked()))
            : new PartitionChange.Add(number));
  }

  CompletionStage<Response> remove(Request request) {
    PartitionRingStatus status = status(request);
    int number = number(request);
    if (status.ring().partition(number).isEmpty()) {
      throw unknown(status, number);
    }
    return change(request, status, new PartitionChange.Remove(number));
  }

  /** Makes an instance an owner: the body is {@code {"partition": 3}}. */
  CompletionStage<Response> addOwner(Request request) {
    Integer partition = Json.read(request.body().text(), Ownership.class).partition();
    if (partition == null) {
      throw HttpProblem.invalidParameter("partition", "The body must name a \"partition\".");
    }
    return change(
        request, status(request), new PartitionChange.AddOwner(request.pathParam("id"), partition));
  }

  CompletionStage<Response> removeOwner(Request request) {
    PartitionRingStatus status = status(request);
    String id = request.pathParam("id");
    if (status.ring().desc().owner(id).isEmpty()) {
      throw HttpProblem.notFound("There's no owner \"%s\" in \"%s\".".formatted(id, status.name()))
          .ofType("unknown-instance");
    }
    return change(request, status, new PartitionChange.RemoveOwner(id));
  }

  private CompletionStage<Response> change(
      Request request, PartitionRingStatus status, PartitionChange change) {
    return service
        .change(status.name(), change, ChangeApi.terms(request))
        .thenApply(PageRoutes::done)
        .thenApply(done -> Response.empty(204));
  }

  /** The JSON of dskit's page, for programs that read it. */
  static Response dskit(PartitionRingStatus status) {
    PartitionRing ring = status.ring();
    Map<Integer, DskitPartition> partitions = new TreeMap<>();
    for (OwnerDesc owner : ring.ownersOfNothing()) {
      partitions.put(
          owner.partition(),
          new DskitPartition(
              owner.partition(),
              true,
              0,
              "0001-01-01T00:00:00Z",
              false,
              ids(ring, owner.partition()),
              List.of()));
    }
    for (PartitionDesc partition : ring.partitions()) {
      Tokens tokens = partition.tokens();
      partitions.put(
          partition.number(),
          new DskitPartition(
              partition.number(),
              false,
              partition.state().number(),
              Instant.ofEpochSecond(partition.stateSince()).toString(),
              partition.locked(),
              ids(ring, partition.number()),
              tokens.longs().boxed().toList()));
    }
    return Json.response(200, new DskitRing(List.copyOf(partitions.values())));
  }

  private static List<String> ids(PartitionRing ring, int partition) {
    return ring.owners(partition).stream().map(OwnerDesc::owner).toList();
  }
}
