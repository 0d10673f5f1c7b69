package io.ringdaemon.feature.hosts;

import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.node.Gossip;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.Voters;
import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.Loop;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.time.internal.WorkQueue;
import io.ringdaemon.vote.FirstVoters;
import io.ringdaemon.vote.Vote;
import io.ringdaemon.vote.VoterChange;
import io.ringdaemon.vote.VoterChange.Progress;
import io.ringdaemon.vote.VoterList;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The routes behind {@code voters} and {@code leave --for-good}. The daemon never writes its
 * configuration: after a change the command edits the file, and asks for a reload.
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

  private record ProgressJson(String status, String reason) {}

  private record Retired(boolean retired) {}

  /** A ring that has no voters, and can get them. */
  record Unvoted(RingMember member, FirstVoters first) {}

  private final WorkQueue work;
  private final Supplier<List<Peer>> members; // with this node
  private final Map<String, Vote> votes; // by ring
  private final Map<String, Unvoted> unvoted;
  private final Supplier<CompletionStage<String>> reload;
  private final Supplier<CompletionStage<Void>> retire;
  private final String self; // gossip address

  HostChanges(
      Loop loop,
      String self,
      Supplier<List<Peer>> members,
      Map<String, Vote> votes,
      Map<String, Unvoted> unvoted,
      Supplier<CompletionStage<String>> reload,
      Supplier<CompletionStage<Void>> retire) {
    this.work = WorkQueue.of(loop);
    this.self = self;
    this.members = members;
    this.votes = votes;
    this.unvoted = unvoted;
    this.reload = reload;
    this.retire = retire;
  }

  /**
   * {@code reload} blocks. It then completes with why the configuration was refused, or with an
   * empty text once it is in effect.
   */
  public static Feature start(
      NodeContext node,
      Map<String, RingRuntime> rings,
      Supplier<CompletionStage<Void>> onRetirement,
      Supplier<CompletionStage<String>> reload) {
    Map<String, Vote> votes = new TreeMap<>();
    Map<String, Unvoted> unvoted = new LinkedHashMap<>();
    rings.forEach((name, ring) -> {
      ring.vote().ifPresent(vote -> votes.put(name, vote));
      ring.firstVoters().ifPresent(first -> unvoted.put(name, new Unvoted(ring.member(), first)));
    });
    DataDir dir = node.dataDir();
    return new HostChanges(
        node.world().loop(),
        node.gossip().map(it -> it.mesh().self().address()).orElse(""),
        () ->
            node.gossip().map(Gossip::mesh).stream()
                .flatMap(mesh -> Stream.concat(Stream.of(mesh.self()), mesh.peers().stream()))
                .toList(),
        votes,
        unvoted,
        () ->
            CompletableFuture.supplyAsync(reload, node.threads().each("reload"))
                .thenCompose(applied -> applied),
        () ->
            dir.write(
                    dir.resolve(RETIRED),
                    () -> "The daemon doesn't start while this file exists.\n")
                .thenCompose(saved -> onRetirement.get()));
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
    List<Finding> notices = new ArrayList<>();
    votes.forEach((ring, vote) -> VoterNotices.outdatedFile(ring, vote).ifPresent(notices::add));
    // Only about the ring that has the jobs, and not if the operator has given voters to any ring.
    Stream.concat(Stream.ofNullable(unvoted.get("jobs")), unvoted.values().stream())
        .filter(any -> votes.isEmpty())
        .findFirst()
        .flatMap(ring -> VoterNotices.noVoters(ring.member.ring(), members.get()))
        .ifPresent(notices::add);
    return notices.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Voters", "/docs/voters.md", notices));
  }

  @Override
  public void routes(Router router, DaemonState state) {
    router
        .get(VOTERS, request -> withVote(request, vote -> show(request, vote)))
        .post(VOTERS, this::change)
        .post(VOTERS + "/reload", request -> withVote(request, vote -> reload(request, vote)))
        .post(VOTERS + "/force", request -> withVote(request, vote -> force(request, vote)))
        .post(
            "/api/v1/retire", request -> onLoop(request, this::votingIn).thenCompose(this::retire));
  }

  private CompletionStage<Response> withVote(
      Request request, Function<Vote, CompletionStage<Response>> answer) {
    Vote vote = votes.get(request.pathParam("name"));
    return vote == null
        ? Response.problem(
                404,
                unvoted.containsKey(request.pathParam("name"))
                    ? "This ring has no voters. Name three hosts: ring-daemon voters --add=ADDRESS --add=ADDRESS --add=ADDRESS"
                    : "This node has no ring of that name that can have voters. They need a ring in gossip with leader_election.enabled.")
            .now()
        : answer.apply(vote);
  }

  private CompletionStage<Response> change(Request request) {
    JsonNode body = Json.read(request.body().text(), ObjectNode.class);
    if (!Set.of("add", "remove", "force").containsAll(body.propertyNames())
        || (body.has("force") && !body.path("force").isBoolean())) {
      throw HttpProblem.badRequest(
          "This request has the lists add and remove, and force: true or false.");
    }
    VoterChange change = new VoterChange(addresses(body, "add"), addresses(body, "remove"));
    boolean force = body.path("force").asBoolean(false);
    Unvoted ring = unvoted.get(request.pathParam("name"));
    return ring != null
        ? onLoop(request, () -> json(giveFirst(ring, change)))
        : withVote(request, vote -> onLoop(request, () -> json(request(vote, change, force))));
  }

  private VoterList addresses(JsonNode body, String field) {
    JsonNode list = body.path(field);
    boolean valid =
        list.isArray()
            && list.size() <= VoterList.MAX_SIZE
            && list.valueStream().allMatch(JsonNode::isString);
    if (!valid && !list.isMissingNode()) {
      throw HttpProblem.invalidParameter(
          field, field + " must be a list of at most five addresses.");
    }
    try {
      return list.isEmpty()
          ? VoterList.EMPTY
          : Voters.parse(list.valueStream().map(JsonNode::asString).toList(), self);
    } catch (IllegalArgumentException wrong) {
      throw HttpProblem.invalidParameter(field, String.valueOf(wrong.getMessage()));
    }
  }

  /** Until then, the ring may lack hosts that must take the list. */
  private static Progress giveFirst(Unvoted ring, VoterChange change) {
    return ring.member.loaded() && ring.member.clusterFound()
        ? ring.first.request(change)
        : Progress.waiting("this host hasn't found its cluster yet");
  }

  /** Force alone applies to an edit of the configuration. */
  private static Progress request(Vote vote, VoterChange change, boolean force) {
    boolean alone = force && change.add().size() + change.remove().size() == 0;
    return vote.changes().request(alone ? vote.changes().edit().orElse(change) : change, force);
  }

  private static Response json(Progress progress) {
    return Json.response(
        200,
        new ProgressJson(progress.status().name().toLowerCase(Locale.ROOT), progress.reason()));
  }

  private <T> CompletionStage<T> onLoop(Request request, Supplier<T> task) {
    return work.call(Ticket.of(Lane.OPERATIONS), request.clientHasGone(), task);
  }

  private CompletionStage<Response> show(Request request, Vote vote) {
    return onLoop(request, () -> state(vote));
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

  private CompletionStage<Response> reload(Request request, Vote vote) {
    return reload
        .get()
        .thenCompose(refused ->
            refused.isEmpty()
                ? show(request, vote)
                : Response.problem(409, "The configuration was refused: " + refused).now());
  }

  private CompletionStage<Response> force(Request request, Vote vote) {
    return onLoop(
        request,
        () ->
            vote.forceChange()
                ? state(vote)
                : Response.problem(
                    409, "A majority of voters answers, so the change needs no force."));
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
              "This host is a voter of the ring %s. First replace it with \"ring-daemon voters\"."
                  .formatted(votingIn.getFirst()))
          .now();
    }
    return retire
        .get()
        .handle((saved, failure) ->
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
