package io.ringdaemon.feature.elections;

import io.ringdaemon.pool.Holder;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.internal.elections.CandidateObstacle;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.Table;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Shows elections as JSON and as a page. */
final class ElectionReports {
  private record ListJson(List<ElectionJson> elections) {}

  private record ElectionJson(
      String election,
      String status,
      String strength,
      @Nullable LeaderJson leader,
      @Nullable String reason,
      List<CandidateJson> candidates) {}

  private record LeaderJson(
      String id, String host, @Nullable String address, @Nullable String instance, long epoch) {}

  private record CandidateJson(
      String id,
      String status,
      String host,
      @Nullable String address,
      @Nullable String instance,
      @Nullable String obstacle) {}

  private record Candidate(ApplicationElection election, PoolWorker worker) {
    String status() {
      return election.status(worker);
    }

    String obstacle() {
      return election.obstacle(worker).map(it -> it.text()).orElse("");
    }

    Finding.Level level() {
      return election.view().stuck(worker).isEmpty() && Pool.canTakeItems(worker)
          ? Finding.Level.WELL
          : Finding.Level.NOTICE;
    }
  }

  private ElectionReports() {}

  static Response list(List<ApplicationElection> elections, String strength, Request request) {
    return list(elections, strength);
  }

  static Response one(ApplicationElection election, String strength, Request request) {
    return one(election, strength);
  }

  static Response list(List<ApplicationElection> elections, String strength) {
    return Json.response(
        200, new ListJson(elections.stream().map(it -> json(it, strength)).toList()));
  }

  static Response one(ApplicationElection election, String strength) {
    return Json.response(200, json(election, strength));
  }

  private static ElectionJson json(ApplicationElection election, String strength) {
    return new ElectionJson(
        election.name(),
        election.status().word(),
        strength,
        election.leader().map(ElectionReports::json).orElse(null),
        Json.orNull(election.reason()),
        election.candidates().stream()
            .map(
                it ->
                    new CandidateJson(
                        it.getId(),
                        election.status(it),
                        it.getNode(),
                        Json.orNull(it.getAddress()),
                        Json.orNull(it.getInstance()),
                        election.obstacle(it).map(CandidateObstacle::text).orElse(null)))
            .toList());
  }

  private static LeaderJson json(Holder leader) {
    PoolWorker worker = leader.worker();
    return new LeaderJson(
        worker.getId(),
        worker.getNode(),
        Json.orNull(worker.getAddress()),
        Json.orNull(worker.getInstance()),
        leader.epoch());
  }

  static FeaturePage page(
      Feature.Summary summary, List<ApplicationElection> elections, String strength) {
    Table<ApplicationElection> all =
        new Table<>(
                "All elections", "The first process that calls \"lead\" creates one.", elections)
            .text("Election", ApplicationElection::name)
            .status(
                "Status",
                it -> it.status().level(),
                it -> it.status().word(),
                ApplicationElection::reason)
            .text(
                "Leader",
                it -> it.leader().map(leader -> Pool.instanceOrId(leader.worker())).orElse(""),
                it ->
                    it.leader()
                        .map(
                            leader ->
                                "on %s, epoch %d"
                                    .formatted(leader.worker().getNode(), leader.epoch()))
                        .orElse(""))
            .number("Candidates", it -> it.candidates().size())
            .warnIf(it -> it.problem().isPresent());
    List<Candidate> candidates =
        elections.stream()
            .flatMap(it -> it.candidates().stream().map(worker -> new Candidate(it, worker)))
            .toList();
    Table<Candidate> each =
        new Table<>("Candidates", "There is none.", candidates)
            .text("Candidate", it -> it.worker.getId(), it -> it.worker.getAddress())
            .text("Election", it -> it.election.name())
            .status("Status", Candidate::level, Candidate::status, Candidate::obstacle)
            .text("Host", it -> it.worker.getNode())
            .text("Instance", it -> it.worker.getInstance());
    return new FeaturePage(
        summary,
        strength.equals("strong")
            ? "One process of an application leads at a time. The voters see to that."
            : "One process of an application leads. Without voters, each side of a partition has a leader.",
        FeaturePage.problemsOr(
            summary,
            elections.isEmpty() ? "There is no election yet." : "No election needs attention."),
        List.of(),
        List.of(all, each));
  }
}
