package io.ringdaemon.feature.hosts;

import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.runtime.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.text.Failures;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The routes behind {@code voters} and {@code leave --for-good}. The daemon never writes its
 * configuration: the command edits the file, and asks for a reload.
 */
public final class HostChanges implements Feature {
  /** The unit of the Debian package knows this name, too. */
  private static final String RETIRED = "retired";

  private static final String VOTERS = "/api/v1/rings/{name}/voters";

  private record State(
      String self,
      List<VoterStatus> voters,
      List<String> configured,
      boolean elected,
      boolean majority,
      String obstacle) {}

  private record Retired(boolean retired) {}

  private final Executor loop;
  private final String self; // gossip address
  private final Map<String, Vote> votes; // by ring
  private final Supplier<String> reload;
  private final Supplier<CompletionStage<Void>> retire;

  HostChanges(
      Executor loop,
      String self,
      Map<String, Vote> votes,
      Supplier<String> reload,
      Supplier<CompletionStage<Void>> retire) {
    this.loop = loop;
    this.self = self;
    this.votes = votes;
    this.reload = reload;
    this.retire = retire;
  }

  /** {@code reload} blocks, and returns why the configuration was refused, or an empty text. */
  public static Feature start(
      NodeContext node, Map<String, RingRuntime> rings, Supplier<String> reload) {
    Map<String, Vote> votes = new TreeMap<>();
    rings.forEach((name, ring) -> ring.vote().ifPresent(vote -> votes.put(name, vote)));
    DataDir dir = node.dataDir();
    return new HostChanges(
        node.world().loop(),
        node.gossip().map(it -> it.mesh().self().address()).orElse(""),
        votes,
        reload,
        () ->
            dir.write(
                dir.resolve(RETIRED), () -> "The daemon doesn't start while this file exists.\n"));
  }

  /** Fails if this host has left for good. */
  public static void refuseRetired(DataDir dir) {
    if (Files.exists(dir.resolve(RETIRED))) {
      throw new IllegalStateException(
          "this host has left its cluster for good. To bring it back, remove "
              + dir.resolve(RETIRED));
    }
  }

  @Override
  public Optional<Summary> summary() {
    return Optional.empty();
  }

  @Override
  public void routes(Router router, DaemonState state) {
    router
        .get(VOTERS, request -> withVote(request, this::show))
        .post(VOTERS + "/reload", request -> withVote(request, this::reload))
        .post(VOTERS + "/force", request -> withVote(request, this::force))
        .post("/api/v1/retire", request -> onLoop(this::votingIn).thenCompose(this::retire));
  }

  private CompletionStage<Response> withVote(
      Request request, Function<Vote, CompletionStage<Response>> answer) {
    Vote vote = votes.get(request.pathParam("name"));
    return vote == null
        ? Response.problem(
                404,
                "This node has no ring of that name with voters. See docs/voters.md, \"Turn voters on\".")
            .now()
        : answer.apply(vote);
  }

  private <T> CompletionStage<T> onLoop(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, loop);
  }

  private CompletionStage<Response> show(Vote vote) {
    return onLoop(() -> state(vote));
  }

  private Response state(Vote vote) {
    return Json.response(
        200,
        new State(
            self,
            vote.statuses(),
            vote.configured().addresses(),
            vote.hasElected(),
            vote.obstacle().isEmpty(),
            vote.changeObstacle().orElse("")));
  }

  private CompletionStage<Response> reload(Vote vote) {
    return CompletableFuture.supplyAsync(reload)
        .thenCompose(
            refused ->
                refused.isEmpty()
                    ? show(vote)
                    : Response.problem(409, "The configuration was refused: " + refused).now());
  }

  private CompletionStage<Response> force(Vote vote) {
    return onLoop(
        () ->
            vote.forceChange()
                ? state(vote)
                : Response.problem(409, "Most voters answer, so the change needs no force."));
  }

  /** The rings in which this node is a voter. */
  private List<String> votingIn() {
    return votes.entrySet().stream()
        .filter(it -> it.getValue().isVoter())
        .map(Map.Entry::getKey)
        .toList();
  }

  private CompletionStage<Response> retire(List<String> votingIn) {
    if (!votingIn.isEmpty()) {
      return Response.problem(
              409,
              "This host is a voter of the ring %s. First replace it with \"ring-daemon voters\" on each host."
                  .formatted(votingIn.get(0)))
          .now();
    }
    return retire
        .get()
        .handle(
            (saved, failure) ->
                failure == null
                    ? Json.response(200, new Retired(true))
                    : Response.problem(
                        503,
                        "Can't note it in data_dir: %s. Disable the service instead."
                            .formatted(Failures.message(failure))));
  }

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
