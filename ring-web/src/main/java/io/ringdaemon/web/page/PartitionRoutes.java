package io.ringdaemon.web.page;

import io.ringdaemon.change.PartitionChange;
import io.ringdaemon.partition.PartitionDesc;
import io.ringdaemon.partition.PartitionState;
import io.ringdaemon.web.Changes;
import io.ringdaemon.web.Pairing;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The page of a partition ring, and its forms, which are those of dskit's page. */
public final class PartitionRoutes {
  private static final String TEMPOS_NAME = "partition";

  private final Service service;
  private final Outcomes outcomes = new Outcomes();

  public PartitionRoutes(Service service) {
    this.service = service;
  }

  /**
   * A handler for {@code /{name}/ring}. Tempo shows a partition ring at {@code /partition/ring}, so
   * that path is the first partition ring, unless an ordinary ring is named "partition".
   */
  public HttpHandler atTemposPath(HttpHandler partitionRing, HttpHandler ordinaryRing) {
    return request ->
        request.pathParam("name").equals(TEMPOS_NAME) && servesTemposPath(service.snapshot())
            ? partitionRing.handle(request.withPathParams(Map.of()))
            : ordinaryRing.handle(request);
  }

  private static boolean servesTemposPath(Snapshot snapshot) {
    return snapshot.ring(TEMPOS_NAME).isEmpty() && !snapshot.partitionRings().isEmpty();
  }

  /** The partition ring that a path names; {@code /partition-ring} is the first one. */
  public PartitionRingStatus ring(Request request) {
    return ring(service.snapshot(), request);
  }

  private static PartitionRingStatus ring(Snapshot snapshot, Request request) {
    List<PartitionRingStatus> all = snapshot.partitionRings();
    Optional<String> name = Optional.ofNullable(request.pathParams().get("name"));
    return all.stream()
        .filter(ring -> name.isEmpty() || ring.name().equals(name.get()))
        .findFirst()
        .orElseThrow(() ->
            HttpProblem.notFound(
                    name.map(it -> "there is no partition ring " + it + " on this node")
                        .orElse("no partition ring is configured"))
                .ofType("unknown-ring")
                .with("rings", all.stream().map(PartitionRingStatus::name).toList()));
  }

  /** With {@code ?partition=} and {@code &state=}, asks whether to change that state. */
  public Response page(Request request) {
    Snapshot snapshot = service.snapshot();
    PartitionRingStatus status = ring(snapshot, request);
    Params query = request.query();
    Optional<Map.Entry<Integer, PartitionState>> change = Optional.empty();
    if (query.has("partition")) {
      PartitionDesc partition = partition(status, query.text("partition"));
      // After the change, the browser's Back button leads here again.
      change =
          PartitionState.named(query.text("state"))
              .filter(partition.state()::mayBecome)
              .map(state -> Map.entry(partition.number(), state));
    }
    PageData data = PageData.of(snapshot, request);
    return Response.html(
        200, PartitionPage.render(data, status, change, outcomes.shown(request, snapshot)));
  }

  private static PartitionDesc partition(PartitionRingStatus status, String text) {
    try {
      return status
          .ring()
          .partition(Integer.parseInt(text))
          .orElseThrow(() -> HttpProblem.notFound("there is no partition " + text));
    } catch (NumberFormatException wrong) {
      throw HttpProblem.badRequest("invalid partition " + text + ": use its number");
    }
  }

  /** Changes a state, a lock, or both. */
  public CompletionStage<Response> change(Request request) {
    PartitionRingStatus status = ring(request);
    List<String> paths =
        service.snapshot().partitionRings().stream()
            .map(one -> "/" + one.name() + "/partition-ring")
            .toList();
    if (!request.pathParams().containsKey("name")
        && status.pairing() != Pairing.CONFIGURED
        && paths.size() > 1) {
      throw PageRoutes.ambiguous("partitions", paths);
    }
    Params form = request.form();
    int partition = partition(status, form.text("partition_id")).number();
    PartitionChange.Edit change =
        switch (form.text("action")) {
          case "change_state" ->
              new PartitionChange.Edit(partition, Optional.of(state(form)), Optional.empty());
          case "change_state_and_lock" ->
              new PartitionChange.Edit(partition, Optional.of(state(form)), Optional.of(true));
          case "state_change_lock" ->
              new PartitionChange.Edit(partition, Optional.empty(), Optional.of(locked(form)));
          default ->
              throw HttpProblem.badRequest(
                  "invalid action: use change_state, change_state_and_lock or state_change_lock");
        };
    Changes.Terms terms = Changes.Terms.of(request.actor() + " on the partition ring page");
    return service
        .change(status.name(), change, terms)
        .thenApply(PageRoutes::done)
        .thenApply(done -> outcomes.answer(request, status.now(), any -> outcome(change)));
  }

  private static Outcome outcome(PartitionChange.Edit edit) {
    String now =
        Stream.concat(
                edit.state().map(PartitionState::word).stream(),
                edit.locked().map(locked -> locked ? "locked" : "unlocked").stream())
            .collect(Collectors.joining(" and "));
    return Outcome.done("Partition %d is %s now.".formatted(edit.partition(), now));
  }

  private static PartitionState state(Params form) {
    return switch (form.text("partition_state")) {
      case "PartitionActive" -> PartitionState.ACTIVE;
      case "PartitionInactive" -> PartitionState.INACTIVE;
      default ->
          throw HttpProblem.badRequest(
              "invalid partition_state: use PartitionActive or PartitionInactive");
    };
  }

  private static boolean locked(Params form) {
    return switch (form.text("locked")) {
      case "1", "t", "T", "TRUE", "true", "True" -> true;
      case "0", "f", "F", "FALSE", "false", "False" -> false;
      default -> throw HttpProblem.badRequest("invalid value of locked: use true or false");
    };
  }
}
