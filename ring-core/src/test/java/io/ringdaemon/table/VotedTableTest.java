package io.ringdaemon.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** A {@link LeaderTable} with five voters. */
class VotedTableTest extends GossipedTables {
  VotedTableTest() {
    super(5, true);
  }

  @Test
  void messagesAreRepeatedUntilMostVotersAnswer() {
    deaf.addAll(List.of(2, 3, 4));
    Writer writer = writer(0);
    runFor(10);
    assertThat(writer.table().current()).isEmpty();
    deaf.remove(2);
    runFor(1);
    down.addAll(List.of(1, 2, 3, 4));
    var change = writer.apply(add(1));
    runFor(5);
    down.clear();
    deaf.add(2);
    runFor(5);
    assertThat(change).isNotDone();
    deaf.remove(2);
    assertThat(done(change)).isEqualTo(1);
  }

  @Test
  void answersDoNotCountOnceTheVotesHaveExpired() {
    Writer writer = writer(0);
    done(writer.apply(READ));
    var change = writer.apply(add(1));
    leader = -1;
    runFor(1);
    assertThat(change).isCompletedWithValueMatching(it -> it.effect().isEmpty());
  }
}
