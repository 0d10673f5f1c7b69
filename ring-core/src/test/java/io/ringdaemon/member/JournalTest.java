package io.ringdaemon.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Leadership.Leader;
import io.ringdaemon.ring.InstanceChange;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.Rings;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class JournalTest {
  private static final String A = "a:ACTIVE:1073741824";
  private static final String B = "b:ACTIVE:2147483648";
  private static final String B_DOWN = "b:ACTIVE!:2147483648";

  /** Entries of {@code Rings} are dated 1970, so a journal that starts later only finds them. */
  private static List<String> play(Journal journal, String... views) {
    Ring before = Rings.of("idle:ACTIVE:", 1, false).subring(new int[0]);
    for (String view : views) {
      Ring after = Rings.of(view, 1, false);
      journal.add(InstanceChange.between(before, after), before, after);
      before = after;
    }
    return journal.events().reversed().stream()
        .map(it -> it.instance() + " " + it.text() + " " + it.moved())
        .toList();
  }

  private static Journal watchingSince(Instant start) {
    Journal journal = new Journal(start, event -> {});
    journal.watch(start, 7);
    return journal;
  }

  @Test
  void anEventSaysWhatShareMoved() {
    assertThat(
            play(
                watchingSince(Instant.EPOCH),
                A,
                A + " b:JOINING:2147483648",
                A + " " + B,
                A + " b:ACTIVE:3221225472",
                A + " b:ACTIVE!:3221225472",
                A))
        .containsExactly(
            "a joined 1.0",
            "b joined 0.0",
            "b is now active 0.25",
            "b has other tokens 0.25",
            "b is down: test 0.5",
            "b was removed 0.0");
  }

  @Test
  void onlyANewInstanceAndANewLeaderHaveThoseCauses() {
    Journal journal = watchingSince(Instant.EPOCH);
    Optional<Leader> leader = Optional.of(new Leader("a", "", 8));
    Instant later = Instant.ofEpochSecond(1000);
    play(journal, A);
    journal.leader(Optional.empty(), leader, later);
    journal.leader(Optional.empty(), leader, later);

    assertThat(journal.events().reversed())
        .extracting(Event::cause)
        .containsExactly(Event.Cause.NEW_INSTANCE, Event.Cause.NEW_LEADER, Event.Cause.OTHER);
  }

  @Test
  void whatIsFoundIsNoEvent() {
    Journal journal = watchingSince(Instant.ofEpochSecond(100));
    journal.leader(Optional.empty(), Optional.of(new Leader("a", "", 7)), Instant.EPOCH);

    assertThat(play(journal, A, A + " " + B_DOWN)).isEmpty();
  }

  @Test
  void aDeathThatIsInTheHistoryDoesNotHappenAgain() {
    for (String last : List.of(A + " " + B_DOWN, A)) {
      Journal journal = watchingSince(Instant.ofEpochSecond(100));
      var death =
          new Event(Instant.ofEpochSecond(50), "health", "b", "died", 0.25, Event.Mark.DOWN);
      journal.history().merge(new History.Excerpt(List.of(death), Gaps.NONE));

      assertThat(play(journal, A + " " + B, last))
          .filteredOn(it -> !it.equals("b was removed 0.0"))
          .containsExactly("b died 0.25");
    }
  }

  @Test
  void anInstanceBecomesTheLeaderOnceInEachEpoch() {
    List<String> log = new ArrayList<>();
    Journal journal = new Journal(Instant.EPOCH, event -> log.add(event.text()));
    journal.watch(Instant.EPOCH, 0);
    Optional<Leader> before = Optional.empty();
    for (long epoch : new long[] {7, 0, 7, 8, 7}) {
      Optional<Leader> after = Optional.of(new Leader("a", "", epoch)).filter(any -> epoch > 0);
      journal.leader(before, after, Instant.EPOCH);
      before = after;
    }

    assertThat(log)
        .containsExactly(
            "became the leader (epoch 7)",
            "There is no leader",
            "is still the leader (epoch 7)",
            "became the leader (epoch 8)",
            "is still the leader (epoch 7)");
  }
}
