package io.ringdaemon.feature.locks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VotedLocksTest {
  private static final Instant LAST_YEAR = Instant.parse("2025-01-01T00:00:00Z");

  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource({
    "default.jobs, 31, false",
    "default.locks, 31, false",
    "default.locks, 30, true",
    "default.jobs, -600, true",
    "other.jobs, 600, true"
  })
  void theFileIsSetAsideOnlyIfAnOlderReleaseHasRunItsRingSince(
      String other, int secondsLater, boolean stays) throws IOException {
    Path file = written("default.strong-locks", LAST_YEAR);
    written(other, LAST_YEAR.plusSeconds(secondsLater));

    VotedLocks.setAsideIfOutdated(file.toFile(), "default");

    assertThat(Files.exists(file)).isEqualTo(stays);
    assertThat(Files.exists(folder.resolve("default.strong-locks.unused"))).isNotEqualTo(stays);
  }

  private Path written(String name, Instant at) throws IOException {
    return Files.setLastModifiedTime(Files.createFile(folder.resolve(name)), FileTime.from(at));
  }
}
