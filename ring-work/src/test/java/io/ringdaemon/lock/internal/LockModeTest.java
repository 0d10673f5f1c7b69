package io.ringdaemon.lock.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.lock.internal.LockMode.State;
import io.ringdaemon.lock.internal.LockMode.Stored;
import io.ringdaemon.lock.internal.LockMode.Survey;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Each transition of the mode of locks. */
class LockModeTest {
  private static final long EPOCH = 7;

  /** Which daemons have the option. */
  private static Survey survey(String who) {
    List<String> missing = who.equals("all") ? List.of() : List.of("b");
    return new Survey(
        !who.startsWith("none"),
        who.endsWith("one says strong"),
        !who.endsWith("one is away"),
        missing);
  }

  private static LockMode mode(State state, String who) {
    return new LockMode(true, state, EPOCH, state == State.STRONG, survey(who));
  }

  @ParameterizedTest
  @CsvSource({
    "UNDECIDED, all, STRONG, true, CONFIRMING",
    "UNDECIDED, none, STRONG, false, CONFIRMING",
    "UNUSED, none, STRONG, false, CONFIRMING",
    "UNDECIDED, all, NONE, true, BEGINNING",
    "UNUSED, all, NONE, true, BEGINNING",
    "ADVISORY, all, ADVISORY, true, BEGINNING",
    "ADVISORY, all, ADVISORY, false, ADVISORY",
    "ADVISORY, some, ADVISORY, true, ADVISORY",
    "UNDECIDED, all, NONE, false, ENDING",
    "UNDECIDED, none, ADVISORY, false, ENDING",
    "UNUSED, some, NONE, true, ENDING",
    "UNDECIDED, none, NONE, true, UNUSED",
    "STRONG, none, STRONG, false, ENDING",
    "STRONG, some, STRONG, false, STRONG",
    "STRONG, none but one is away, STRONG, false, STRONG"
  })
  void withTheRevisionsOfMostVoters(State from, String who, Stored latest, boolean fit, State to) {
    assertThat(mode(from, who).onVotersHeard(EPOCH, latest, fit).state()).isEqualTo(to);
  }

  @ParameterizedTest
  @CsvSource({
    "UNDECIDED, none, NONE, false, UNDECIDED",
    "UNDECIDED, none, NONE, true, UNUSED",
    "UNDECIDED, some, ADVISORY, true, UNUSED",
    "UNDECIDED, none, STRONG, true, UNDECIDED",
    "UNUSED, none but one says strong, NONE, true, UNDECIDED",
    "UNUSED, all, NONE, true, UNDECIDED",
    "STRONG, none, NONE, true, UNDECIDED"
  })
  void withoutThem(State from, String who, Stored own, boolean timedOut, State to) {
    assertThat(mode(from, who).onVotersSilent(EPOCH, own, timedOut).state()).isEqualTo(to);
  }

  @ParameterizedTest
  @CsvSource({"CONFIRMING, STRONG", "BEGINNING, STRONG", "ENDING, ADVISORY"})
  void aRevisionDecidesOnlyOnceItIsCommitted(State from, State to) {
    LockMode committing = mode(from, "all").onLearned(to != State.STRONG);

    assertThat(committing.onNewTerm()).isEqualTo(committing);
    assertThat(committing.onCommitFailed().state()).isEqualTo(State.UNDECIDED);
    assertThat(committing.onCommitted().state()).isEqualTo(to);
    assertThat(committing.onCommitted().isStrong()).isEqualTo(to == State.STRONG);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNUSED", "ADVISORY", "STRONG"})
  void aDecisionEndsWithItsTerm(State decided) {
    LockMode mode = mode(decided, "some");

    assertThat(mode.stateAt(EPOCH)).isEqualTo(decided);
    assertThat(mode.stateAt(EPOCH + 1)).isEqualTo(State.UNDECIDED);
    assertThat(mode.onNewTerm().stateAt(EPOCH)).isEqualTo(State.UNDECIDED);
  }

  @Test
  void onlyANodeWithTheOptionIsSure() {
    assertThat(LockMode.atStart(false).onLearned(true).isStrong()).isFalse();
    assertThat(LockMode.atStart(true).onLearned(true).isStrong()).isTrue();
    assertThat(LockMode.atStart(true).isStrong()).isFalse();
    assertThat(LockMode.atStart(true).expectsStrong()).isTrue();
    assertThat(LockMode.atStart(true).onSurvey(survey("some")).expectsStrong()).isFalse();
  }
}
