package io.ringdaemon.feature.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.vote.VoterList;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.node.ObjectNode;

/**
 * ring-daemon/src/package-tests/test-runbooks runs the whole command. Each letter is an address.
 */
class VotersCommandTest {
  private static VoterList list(String letters) {
    return new VoterList(letters.chars().mapToObj(Character::toString).toList());
  }

  @ParameterizedTest
  @CsvSource({
    "abc, abc, true,  '',  abd, ab", // removes first, so that a dead voter doesn't count
    "abc, ab,  true,  '',  abd, ''", // the other hosts don't have the first step yet
    "ab,  ab,  false, '',  abd, ''", // nor has it led to an election
    "ab,  ab,  true,  '',  abd, abd",
    "ac,  ac,  true,  '',  ade, acd", // never down to one voter
    "abc, ab,  false, '',  abc, abc", // a step that wasn't taken can be undone
    "abc, abc, false, abd, abd, abd" // this host has missed the steps
  })
  void theFileIsOneStepAhead(
      String inUse, String configured, boolean elected, String ofOthers, String goal, String next) {
    ObjectNode json = JsonTree.NODES.objectNode().put("elected", elected);
    String problem = ofOthers.isEmpty() ? "" : list(ofOthers).refusal();
    for (String address : list(inUse).addresses()) {
      json.withArrayProperty("voters").addObject().put("address", address).put("problem", problem);
    }
    list(configured).addresses().forEach(json.withArrayProperty("configured")::add);

    assertThat(VotersCommand.nextStep(new VotersCommand.State(json), list(goal)).orElse(list("")))
        .isEqualTo(list(next));
  }
}
