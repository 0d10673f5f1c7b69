package io.ringdaemon.daemon.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.etcd.HistoryRule.Decision;
import io.ringdaemon.daemon.etcd.HistoryRule.Endpoints;
import io.ringdaemon.daemon.etcd.HistoryRule.Peers;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HistoryRuleTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # endpoints | old ID | peers    | waited | reached | known | silent | decision
          OLD_HISTORY | true   | AGREE    | 600    | 3       | 3     | true   | REFUSE_FOR_ENDPOINT
          OLD_HISTORY | false  | DISAGREE | 0      | 3       | 3     | false  | REFUSE_FOR_ENDPOINT
          REPLACED    | false  | AGREE    | 0      | 1       | 3     | false  | ACCEPT_MOVE
          REPLACED    | true   | AGREE    | 0      | 1       | 3     | false  | ACCEPT_MOVE
          REPLACED    | false  | AWAITED  | 5      | 2       | 3     | false  | WAIT
          REPLACED    | false  | UNKNOWN  | 600    | 3       | 3     | false  | WAIT
          REPLACED    | true   | UNKNOWN  | 60     | 3       | 3     | false  | ACCEPT
          REPLACED    | false  | DISAGREE | 600    | 3       | 3     | true   | REFUSE_FOR_PEER
          ALL_BEHIND  | true   | DISAGREE | 600    | 3       | 3     | false  | REFUSE_FOR_PEER
          ALL_BEHIND  | true   | AGREE    | 0      | 1       | 3     | false  | ACCEPT
          ALL_BEHIND  | true   | AWAITED  | 5      | 1       | 3     | false  | WAIT
          ALL_BEHIND  | true   | UNKNOWN  | 59     | 3       | 3     | false  | WAIT
          SOME_BEHIND | true   | AGREE    | 59     | 3       | 3     | true   | WAIT
          SOME_BEHIND | true   | AGREE    | 60     | 2       | 3     | false  | ACCEPT
          SOME_BEHIND | true   | AGREE    | 600    | 1       | 3     | true   | WAIT
          SOME_BEHIND | true   | AGREE    | 600    | 2       | 4     | true   | WAIT
          SOME_BEHIND | true   | AGREE    | 60     | 1       | 2     | false  | ACCEPT
          OTHER_ID    | false  | AGREE    | 600    | 3       | 3     | false  | WAIT
          OTHER_ID    | false  | UNKNOWN  | 0      | 3       | 3     | true   | ACCEPT
          """)
  void theFirstRowThatAppliesDecides(
      Endpoints endpoints,
      boolean hasOldId,
      Peers peers,
      int waited,
      int reached,
      int known,
      boolean isSilent,
      Decision decision) {
    var given =
        new HistoryRule.Case(
            endpoints, hasOldId, peers, Duration.ofSeconds(waited), reached, known, isSilent);
    assertThat(HistoryRule.decide(given)).isEqualTo(decision);
  }
}
