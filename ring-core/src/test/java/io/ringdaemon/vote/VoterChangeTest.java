package io.ringdaemon.vote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.node.NodeLife;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each letter is an address. A capital is another name of the same node, and x is down. */
class VoterChangeTest {
  private static VoterList list(String letters) {
    return new VoterList(letters.chars().mapToObj(Character::toString).toList());
  }

  private static Optional<NodeLife> nodeAt(String address) {
    return Optional.of(new NodeLife(address.toLowerCase(Locale.ROOT), 1))
        .filter(any -> !address.equals("x"));
  }

  @ParameterizedTest
  @CsvSource({
    "abc,   abd,   abcd abd",
    "abcx,  bc,    abc bc", // the voter that is down goes first
    "abcde, cdefg, abcdef bcdef bcdefg cdefg",
    "abc,   Abc,   bc Abc",
    "a,     abc,   ab abc"
  })
  void eachStepChangesOneAddress(String from, String to, String expected) {
    VoterChange change = VoterChange.between(list(from), list(to));
    assertThat(change.fault(list(from), VoterChangeTest::nodeAt)).isEmpty();
    List<String> steps = new ArrayList<>();
    for (VoterList at = list(from); !change.isMadeIn(at) && steps.size() < 10; ) {
      at = change.nextStep(at, VoterChangeTest::nodeAt);
      steps.add(String.join("", at.addresses()));
    }
    assertThat(String.join(" ", steps)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "abc,   abx,    no running member has the address x",
    "abc,   abcA,   A and a are the same node",
    "abcde, abcdef, that would leave 6 voters",
    "ab,    '',     that would leave 0 voters"
  })
  void aListThatIsNoUseIsRefused(String from, String to, String reason) {
    assertThat(VoterChange.between(list(from), list(to)).fault(list(from), VoterChangeTest::nodeAt))
        .hasValueSatisfying(fault -> assertThat(fault).startsWith(reason));
  }
}
