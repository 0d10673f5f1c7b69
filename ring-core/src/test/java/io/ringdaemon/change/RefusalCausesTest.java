package io.ringdaemon.change;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.command.CommandMessage;
import io.ringdaemon.command.Result;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A refusal travels as text, in the words of 0.12.0, and arrives with its cause. */
final class RefusalCausesTest {
  @ParameterizedTest
  @CsvSource({
    "nobody leads now, NO_LEADER",
    "the leader can't write to its data_dir: No space left on device, UNWRITABLE",
    "the leader has too much to do; try again, OTHER"
  })
  void theCauseIsDecodedFromTheWords(String why, Result.Cause cause) {
    var codec = ChangeCodec.INSTANCE;
    byte[] sent = codec.encode(new CommandMessage.Completed<>("id", Result.refused("v1", why)));

    assertThat(codec.decode(sent))
        .isEqualTo(new CommandMessage.Completed<>("id", Result.refused("v1", why, cause)));
  }
}
