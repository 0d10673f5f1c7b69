package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Every connected network of three and of four hosts; with {@code -Dhosts=5} those of five. */
@Tag("slow")
@Tag("simulation")
@Execution(ExecutionMode.CONCURRENT)
class BrokenPathsTest {
  static List<BrokenPathStory> stories() {
    Integer hosts = Integer.getInteger("hosts");
    List<BrokenPathStory> all =
        (hosts == null ? Stream.of(3, 4) : Stream.of(hosts))
            .flatMap(count -> BrokenPathStory.all(count).stream())
            .toList();
    return Sample.of(all, 7, 0); // of the eight stories of each network, at least one
  }

  /** Each story has other tokens, and so another leader. */
  private static Simulation simulationOf(BrokenPathStory story) {
    return Simulation.of(Seeds.few().findFirst().orElseThrow() + story.toString().hashCode());
  }

  @ParameterizedTest
  @MethodSource("stories")
  void allNodesKeepOneRingAndOneLeader(BrokenPathStory story) {
    Simulation sim = simulationOf(story);
    sim.watched(() -> {
      story.play(sim);
      return sim;
    });
  }

  /** The ends hear of each other only through a helper's helper, and reach too few to be useful. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void inAChainOfSixAllAgreeThatTheEndsAreUnhealthy(boolean early) {
    var story =
        new BrokenPathStory(BrokenPaths.chain(6), early, /* oneWay= */ false, /* voters= */ false);
    Simulation sim = simulationOf(story);
    RealMesh mesh = story.begin(sim);
    sim.runFor(Duration.ofMinutes(2));

    BrokenPathStory.assertSteady(sim, 4);
    story.assertWarnings(mesh);
  }

  @Test
  void noNetworkIsLeftOut() {
    assertThat(Stream.of(3, 4, 5).map(count -> BrokenPaths.all(count).size()))
        .containsExactly(4, 38, 728);
  }
}
