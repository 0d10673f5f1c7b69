package io.ringdaemon;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * What {@code .ci/run} shows of tests that pass. All JVMs of a step append lines to the files in
 * the folder that the environment variable {@code TEST_REPORT} names.
 */
final class RunReport {
  private static final String FOLDER = System.getenv().getOrDefault("TEST_REPORT", "");

  private RunReport() {}

  static boolean isWanted() {
    return !FOLDER.isEmpty();
  }

  static void add(String file, String line) {
    if (isWanted()) {
      try {
        Files.writeString(Path.of(FOLDER, file), line + "\n", CREATE, APPEND);
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }
  }
}
