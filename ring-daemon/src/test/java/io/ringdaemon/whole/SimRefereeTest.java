package io.ringdaemon.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Processes;
import io.ringdaemon.Sample;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class SimRefereeTest {
  /** Five for each of {@code -Dseeds}. */
  static LongStream seeds() {
    return LongStream.range(Sample.SEED, Sample.SEED + 5L * Long.getLong("seeds", 1));
  }

  @Test
  void aSeedRepeatsItsRun() throws IOException {
    assertThat(SimReferee.run(0)).isEqualTo(SimReferee.run(0));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theRulesHold(long seed) throws IOException {
    SimReferee.run(seed);
  }

  /** The JDK orders the elements of {@code Set.of} differently in each JVM. */
  @Test
  void aSeedRepeatsItsRunInAnotherJvm(@TempDir Path folder) throws Exception {
    Path output = folder.resolve("output");
    Process java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-ea",
                "-XX:TieredStopAtLevel=1",
                "-Duser.timezone=Asia/Tokyo",
                "-Dproject.root=" + System.getProperty("project.root"),
                "-cp",
                System.getProperty("java.class.path"),
                WholeSoak.class.getName(),
                "--whole",
                "1..1")
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(java.waitFor(10, TimeUnit.MINUTES)).isTrue();
      assertThat(output).content().contains(SimReferee.run(1));
    } finally {
      Processes.kill(java);
    }
  }

  /** For {@code WholeMutations}: a fault of syncing shows only in a power loss. */
  @Test
  void whatWasConfirmedSurvivesBlackouts() throws IOException {
    for (long seed : List.of(0L, 1L, 2L, 4L, 10L, 20L)) {
      SimReferee.run(seed, "blackout");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lose-host", "cut", "block-calls", "drain", "restart"})
  void eachOfTheseFaultsIsSurvivedFiveTimes(String event) throws IOException {
    SimReferee.run(0, event);
  }
}
