package io.ringdaemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Parts of the manual that are made from the program. */
public final class Generated {
  private Generated() {}

  /**
   * Fails unless the first table of a page has these rows, and leaves the right page in {@code
   * target}.
   */
  public static void assertTable(String page, Stream<String> rows) throws IOException {
    Path file = Path.of(System.getProperty("project.root"), page);
    String written = Files.readString(file);
    String table = rows.map(row -> "| " + row + " |\n").collect(Collectors.joining());
    String expected =
        written.replaceFirst("(?<=---\\|\n)(\\|.*\n)*+", Matcher.quoteReplacement(table));
    Path copy =
        Files.writeString(Path.of("target").resolve(file.getFileName()).toAbsolutePath(), expected);
    assertThat(written)
        .as("%s; to bring it up to date, copy %s there", page, copy)
        .isEqualTo(expected)
        .contains(table);
  }
}
