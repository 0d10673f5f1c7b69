package io.ringdaemon.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.client.DaemonChoice.Fallbacks;
import io.ringdaemon.client.DaemonChoice.Target;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DaemonChoiceTest {
  private final DaemonChoice choice = new DaemonChoice();
  private long now;

  @BeforeEach
  void nameTwoFallbacks() {
    choice.onNamed(new Fallbacks(List.of("a", "b"), "host"));
  }

  private Target refused() {
    Target target = choice.next(true, now);
    choice.onMiss(target, now, now);
    return target;
  }

  private Target overdue() {
    Target target = choice.next(true, now);
    choice.onMiss(target, now, now += target.timeout());
    return target;
  }

  private Target answered() {
    Target target = choice.next(true, now);
    choice.onAnswer(target);
    now += 2_000;
    return target;
  }

  @Test
  void withoutFallbacksOnlyTheOwnDaemonIsAskedAndHasAllTheTime() {
    choice.onNamed(Fallbacks.NONE);

    assertThat(List.of(overdue(), overdue(), answered()))
        .containsOnly(new Target("", "", true, 8_000));
  }

  @Test
  void whileNobodyAnswersTheOwnDaemonHasEveryThirdRequest() {
    List<Target> asked = Stream.generate(this::refused).limit(7).toList();

    assertThat(asked).extracting(Target::url).containsExactly("", "a", "b", "", "a", "b", "");
    assertThat(asked.subList(1, 7)).noneMatch(Target::waits);
  }

  @Test
  void aFallbackThatAnswersIsKeptUntilTheOwnDaemonAnswersAgain() {
    refused();
    refused();

    assertThat(List.of(answered(), answered(), answered(), refused(), answered(), answered()))
        .extracting(it -> it.url() + (it.waits() ? " waits" : ""))
        .containsExactly("b", "b waits", "b waits", "", "b", "b waits");
    assertThat(choice.beside().url()).isEqualTo("b");
    now += 5_000;
    assertThat(List.of(answered(), answered())).allMatch(Target::isOwn);
  }

  @Test
  void aClusterThatIsSlowEverywhereGetsMoreTime() {
    assertThat(List.of(overdue(), overdue(), overdue()))
        .extracting(Target::timeout)
        .containsExactly(3_000L, 1_500L, 2_000L);
    assertThat(Stream.generate(this::overdue).limit(20).toList().get(19).timeout())
        .isEqualTo(8_000);
  }

  @Test
  void aFrozenOwnDaemonDoesNotKeepTheTimeoutsLong() {
    Stream.generate(this::overdue).limit(19).forEach(any -> {});

    for (int i = 0; i < 60; i++) {
      var unused = choice.next(true, now).isOwn() ? overdue() : answered();
    }

    assertThat(choice.next(false, now).timeout()).isLessThanOrEqualTo(1_500);
  }
}
