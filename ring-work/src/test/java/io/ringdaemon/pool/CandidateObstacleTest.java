package io.ringdaemon.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.pool.internal.elections.CandidateObstacle;
import io.ringdaemon.pool.internal.elections.CandidateObstacle.Election;
import io.ringdaemon.pool.internal.elections.CandidateObstacle.Term;
import io.ringdaemon.proto.PoolWorker;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Why the candidate "me" doesn't lead, beside one other candidate. */
class CandidateObstacleTest {
  private static PoolWorker candidate(String id, String state) {
    PoolWorker.Builder worker = PoolWorker.newBuilder().setId(id).setNode("h").setReady(true);
    return (switch (state) {
          case "evicted" -> worker.setEvicted(true).setMark(1);
          case "silent" -> worker.setMark(1);
          case "joining" -> worker.setReady(false);
          case "drained" -> worker.setDrained(true);
          case "unready" -> worker.setMax(0);
          case "paused" -> worker.setPaused(1);
          case "resigned" -> worker.setPassedOver(true);
          default -> worker;
        })
        .build();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          active   | active  | mine     | true  | none          | false | ''
          evicted  | active  | mine     | true  | EVICTED       | false | evicted
          silent   | active  | mine     | true  | SILENT        | false | renewing
          joining  | active  | vacant   | true  | JOINING       | false | joined
          drained  | active  | held     | true  | DRAINED       | true  | drained
          unready  | active  | held     | true  | UNWILLING     | false | ready
          unready  | active  | vacant   | true  | UNWILLING     | false | ready
          unready  | drained | vacant   | true  | UNWILLING     | true  | ready
          paused   | active  | held     | false | OTHER_LEADS   | false | other on h leads
          active   | silent  | held     | false | UNDECIDED     | true  | no majority
          active   | silent  | held     | true  | LEASE_RUNS    | true  | other on h
          active   | active  | stuck    | true  | LEADER_STUCK  | true  | other on h
          active   | active  | recalled | true  | HANDOVER      | false | other on h
          paused   | active  | vacant   | true  | OTHER_IS_NEXT | false | returned or failed
          resigned | paused  | vacant   | true  | OTHER_IS_NEXT | false | has resigned
          paused   | drained | vacant   | true  | IS_NEXT       | false | is next
          """)
  void eachCaseHasItsReason(
      String mine,
      String others,
      String lead,
      boolean decided,
      String kind,
      boolean isProblem,
      String words) {
    PoolWorker me = candidate("me", mine);
    PoolWorker other = candidate("other", others);
    boolean stuck = lead.equals("stuck");
    Term term = new Term(lead.equals("mine") ? me : other, stuck || lead.equals("recalled"), stuck);
    Election election =
        new Election(
            "billing",
            List.of(me, other),
            lead.equals("vacant") ? Optional.empty() : Optional.of(term),
            decided ? Optional.empty() : Optional.of("no majority"));

    Optional<CandidateObstacle> found = CandidateObstacle.of(election, me);

    assertThat(found.map(it -> it.kind().name()).orElse("none")).isEqualTo(kind);
    assertThat(found.filter(CandidateObstacle::isProblem).isPresent()).isEqualTo(isProblem);
    assertThat(found.map(CandidateObstacle::text).orElse("")).contains(words);
  }
}
