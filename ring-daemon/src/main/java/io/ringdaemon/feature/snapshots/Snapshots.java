package io.ringdaemon.feature.snapshots;

import com.google.protobuf.ByteString;
import io.ringdaemon.command.Result;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.daemon.tables.LostTables;
import io.ringdaemon.daemon.tables.SnapshotSource;
import io.ringdaemon.daemon.tables.SnapshotSource.Place;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.proto.SnapshotRequest;
import io.ringdaemon.proto.SnapshotResult;
import io.ringdaemon.snapshot.internal.LeaderEpochs;
import io.ringdaemon.snapshot.internal.SnapshotPort;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.time.internal.WorkQueue;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.api.JsonBody;
import io.ringdaemon.web.http.Access;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * The routes behind {@code ring-daemon snapshot}. They are for operators, because lists and keys
 * can hold secrets.
 */
public final class Snapshots implements Feature {
  static final String PATH = "/api/v1/snapshot";

  private static final List<String> FIELDS =
      List.of("action", "ring", "transfer", "step", "replace", "more", "last", "data");
  private static final Duration MAX_WAIT = Duration.ofSeconds(5);

  private record PlacesJson(
      List<PlaceJson> tables, String cluster, List<String> losses, boolean poolSettings) {}

  private record PlaceJson(String table, String ring, List<String> only) {}

  private record StepJson(
      boolean more, Map<String, String> effects, Map<String, Long> versions, String data) {}

  private final World world;
  private final Threads threads;
  private final Executor answers;
  private final List<SnapshotSource> sources;
  private final Optional<Place> epochs;
  private final Optional<LostTables> lost;
  private final boolean refusesRestores;

  /** Comes after the {@code features} that have data. */
  public Snapshots(
      World world,
      Threads threads,
      Executor answers,
      List<RingMember> rings,
      List<Feature> features,
      boolean refusesRestores) {
    this.world = world;
    this.threads = threads;
    this.answers = answers;
    this.refusesRestores = refusesRestores;
    this.lost =
        features.stream()
            .filter(LostTables.class::isInstance)
            .map(LostTables.class::cast)
            .findAny();
    this.sources =
        features.stream()
            .filter(SnapshotSource.class::isInstance)
            .map(SnapshotSource.class::cast)
            .toList();
    List<RingMember> electing = rings.stream().filter(it -> it.election().isPresent()).toList();
    this.epochs =
        electing.stream()
            .findFirst()
            .map(first -> {
              var port =
                  new SnapshotPort(
                      world, first, first.config().key(), null, new LeaderEpochs(world, electing));
              return new Place("rings", first.ring().name(), List.of(), port::submit);
            });
  }

  @Override
  public void routes(Router router, DaemonState state) {
    router
        .on("GET", PATH, Access.CHANGE, HttpHandler.now(request -> list(state)))
        .post(PATH + "/{table}", this::step);
  }

  /** The epochs come last, because restoring them can cause an election. */
  private Stream<Place> places() {
    Place last =
        epochs.orElseThrow(() ->
            new HttpProblem(
                422,
                "This daemon takes part in no election, so it doesn't know the cluster's data. Use the daemon of another host."));
    return Stream.concat(
        sources.stream().flatMap(source -> source.snapshotPlaces().stream()), Stream.of(last));
  }

  private Response list(DaemonState state) {
    return Json.response(
        200,
        new PlacesJson(
            places().map(it -> new PlaceJson(it.table(), it.ring(), it.only())).toList(),
            state.snapshot().node().clusterLabel(),
            lost.stream().flatMap(it -> it.files().stream()).map(Path::toString).toList(),
            sources.stream().anyMatch(SnapshotSource::restoresPoolSettings)));
  }

  private CompletionStage<Response> step(Request request) {
    JsonBody body = JsonBody.read(request.body().text(), FIELDS);
    SnapshotRequest step = parse(body).setActor(request.actor()).build();
    if (refusesRestores && step.getAction() != SnapshotRequest.Action.READ) {
      throw new HttpProblem(422, DaemonConfig.KEEPS_NOTHING);
    }
    Place place =
        places()
            .filter(it ->
                it.table().equals(request.pathParam("table"))
                    && body.text("ring").orElse(it.ring()).equals(it.ring()))
            .findFirst()
            .orElseThrow(() -> HttpProblem.notFound("This daemon has no such table in that ring."));
    var result =
        WorkQueue.of(world.loop())
            .submit(
                Ticket.of(Lane.OPERATIONS).withBytes(step.getSerializedSize()),
                request.clientHasGone(),
                () -> place.port().submit(step));
    return threads.orFail(result, MAX_WAIT).thenApplyAsync(Snapshots::response, answers);
  }

  private static SnapshotRequest.Builder parse(JsonBody body) {
    String action =
        body.text("action")
            .filter(it -> it.matches("read|check|restore"))
            .orElseThrow(() -> body.wrong("action", "read, check or restore"));
    return SnapshotRequest.newBuilder()
        .setAction(SnapshotRequest.Action.valueOf(action.toUpperCase(Locale.ROOT)))
        .setTransfer(
            body.number("transfer", 0, Long.MAX_VALUE)
                .orElseThrow(() -> body.wrong("transfer", "a random number")))
        .setStep(body.number("step", 0, Integer.MAX_VALUE).orElse(0L).intValue())
        .setReplace(body.get("replace").asBoolean(false))
        .setMore(body.get("more").asBoolean(false))
        .setLast(body.get("last").asBoolean(false))
        .setData(data(body));
  }

  private static ByteString data(JsonBody body) {
    byte[] data;
    try {
      data = Base64.getDecoder().decode(body.text("data").orElse(""));
    } catch (IllegalArgumentException malformed) {
      throw HttpProblem.invalidParameter("data", "Invalid data: use Base64.");
    }
    if (data.length > SnapshotPort.MAX_SLICE) {
      throw HttpProblem.invalidParameter("data", "Invalid data: send up to 256 KiB in one step.");
    }
    return ByteString.copyFrom(data);
  }

  private static Response response(Result<SnapshotResult> answer) {
    SnapshotResult result =
        answer
            .effect()
            .orElseThrow(() ->
                new HttpProblem(
                        503, "The cluster isn't ready: " + answer.why().replaceFirst("\\.?$", "."))
                    .withHeader("Retry-After", "1"));
    if (!result.getRefusal().isEmpty()) {
      throw new HttpProblem(422, result.getRefusal());
    }
    Map<String, String> effects = new TreeMap<>();
    result
        .getEffectsMap()
        .forEach((name, effect) -> effects.put(name, effect.name().toLowerCase(Locale.ROOT)));
    return Json.response(
        200,
        new StepJson(
            result.getMore(),
            effects,
            result.getVersionsMap(),
            Base64.getEncoder().encodeToString(result.getData().toByteArray())));
  }

  @Override
  public Optional<Summary> summary() {
    return Optional.empty();
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
