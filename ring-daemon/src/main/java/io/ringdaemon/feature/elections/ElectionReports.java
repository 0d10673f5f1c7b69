package io.ringdaemon.feature.elections;

import io.ringdaemon.feature.workers.TermJson;
import io.ringdaemon.pool.Holder;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.internal.elections.CandidateObstacle;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Shows elections as JSON. */
final class ElectionReports {
  private record ListJson(List<ElectionJson> elections) {}

  private record ElectionJson(
      String election,
      String status,
      String strength,
      @Nullable LeaderJson leader,
      @Nullable String reason,
      List<CandidateJson> candidates,
      List<TermJson> formerLeaders) {}

  private record LeaderJson(
      String id,
      String host,
      @Nullable String address,
      @Nullable String instance,
      long epoch,
      String since) {}

  private record CandidateJson(
      String id,
      String status,
      String host,
      @Nullable String address,
      @Nullable String instance,
      @Nullable String obstacle) {}

  private ElectionReports() {}

  static Response list(List<ApplicationElection> elections, String strength, Request request) {
    return Json.withList(
        new ListJson(List.of()),
        elections.stream().filter(it -> request.mayUse(it.name())).toList(),
        it -> json(it, strength, request));
  }

  static Response one(ApplicationElection election, String strength, Request request) {
    return Json.response(200, json(election, strength, request));
  }

  private static ElectionJson json(ApplicationElection election, String strength, Request request) {
    return new ElectionJson(
        election.name(),
        election.status().word(),
        strength,
        election.leader().map(ElectionReports::json).orElse(null),
        Json.orNull(election.lead().reason(request.mayChange())),
        election.candidates().stream()
            .map(it ->
                new CandidateJson(
                    it.getId(),
                    election.status(it),
                    it.getNode(),
                    Json.orNull(it.getAddress()),
                    Json.orNull(it.getInstance()),
                    election.obstacle(it).map(CandidateObstacle::text).orElse(null)))
            .toList(),
        TermJson.of(election.view().formerTerms(PoolKind.LEAD)));
  }

  private static LeaderJson json(Holder leader) {
    PoolWorker worker = leader.worker();
    return new LeaderJson(
        worker.getId(),
        worker.getNode(),
        Json.orNull(worker.getAddress()),
        Json.orNull(worker.getInstance()),
        leader.epoch(),
        Json.time(Instant.ofEpochMilli(leader.epoch())));
  }
}
