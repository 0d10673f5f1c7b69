package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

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

  @ParameterizedTest
  @MethodSource("stories")
  void allNodesKeepOneRingAndOneLeader(BrokenPathStory story) {
    // Each story has other tokens, and so another leader.
    long seed = Seeds.few().findFirst().orElseThrow() + story.toString().hashCode();
    Simulation sim = Simulation.of(seed);
    sim.watched(
        () -> {
          story.play(sim);
          return sim;
        });
  }

  @Test
  void noNetworkIsLeftOut() {
    assertThat(Stream.of(3, 4, 5).map(count -> BrokenPaths.all(count).size()))
        .containsExactly(4, 38, 728);
  }
}
