package io.ringdaemon.feature.pairs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.web.http.Response;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReceiverAnswerTest {
  /** Ten samples were sent. */
  @ParameterizedTest
  @CsvSource({
    "V1, 204,   , STORED, 10, 204",
    "V1, 200,  0, STORED, 10, 200",
    "V1, 400,   , REFUSED_OR_PARTLY_STORED, 0, 400",
    "V1, 409,   , REFUSED_OR_PARTLY_STORED, 0, 409",
    "V1, 400,  9, PARTLY_STORED, 9, 400",
    "V1, 401,   , REFUSED, 0, 401",
    "V1, 413,   , REFUSED, 0, 413",
    "V1, 429,   , TO_BE_REPEATED, 0, 429",
    "V1, 307,   , TO_BE_REPEATED, 0, 502",
    "V2, 204, 10, STORED, 10, 204",
    "V2, 204,  4, PARTLY_STORED, 4, 204",
    "V2, 204,  0, REFUSED, 0, 400",
    "V2, 204,   , REFUSED, 0, 415",
    "V2, 400, 10, PARTLY_STORED, 10, 400",
    "V2, 400,  0, REFUSED, 0, 400",
    "V2, 400,   , REFUSED, 0, 400",
    "V2, 415,   , REFUSED, 0, 415",
    "V2, 500,  4, TO_BE_REPEATED, 0, 500",
  })
  void anAnswerIsJudgedByItsStatusAndItsCounts(
      WriteFormat format,
      int status,
      String written,
      ReceiverAnswer.Outcome outcome,
      long stored,
      int passedOn) {
    Response response = Response.empty(status);
    ReceiverAnswer answer =
        ReceiverAnswer.of(
            format,
            10,
            written == null ? response : response.with(ReceiverAnswer.SAMPLES, written));

    assertThat(answer.outcome()).isEqualTo(outcome);
    assertThat(answer.stored()).isEqualTo(stored);
    assertThat(answer.response().status()).isEqualTo(passedOn);
  }
}
