package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Package managers upgrade only to a higher number. {@code scripts/dev/version} sets it. */
class VersionsTest {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));
  private static final Pattern VERSION =
      Pattern.compile(
          "(?m)(?:<artifactId>ring-.*\\s*<version>|^version = \"|^  \"version\": \"|^(?:appV|v)ersion: |/ring-daemon:)(\\d+\\.\\d+\\.\\d+)");

  private static List<String> commits() throws IOException {
    return Files.readAllLines(ROOT.resolve("scripts/dev/releases.txt")).stream()
        .filter(line -> !line.startsWith("#"))
        .map(line -> line.substring(0, 8))
        .toList();
  }

  /** The texts of those whose path matches. */
  private static Map<String, String> files(String paths) throws IOException {
    Map<String, String> texts = new TreeMap<>();
    for (String top :
        List.of(
            "",
            "docs",
            "clients",
            "proto",
            "ring-core",
            "ring-work",
            "ring-gossip",
            "ring-web",
            "ring-daemon")) {
      try (Stream<Path> all =
          Files.walk(ROOT.resolve(top), Map.of("docs", 3, "clients", 2).getOrDefault(top, 1))) {
        for (Path file :
            all.map(ROOT::relativize).filter(it -> it.toString().matches(paths)).toList()) {
          texts.put(file.toString(), Files.readString(ROOT.resolve(file)));
        }
      }
    }
    return texts;
  }

  @Test
  void allManifestsAndPagesHaveTheNumberAfterTheLastRelease() throws IOException {
    List<String> found = new ArrayList<>();
    files(".*(pom.xml|package.json|\\.toml)|docs/.*\\.(md|yaml)")
        .forEach((file, text) ->
            VERSION.matcher(text).results().forEach(it -> found.add(file + " " + it.group(1))));
    String next = " 0.%d.0".formatted(commits().size() + 1);
    assertThat(found)
        .hasSizeGreaterThan(19)
        .allMatch(it -> it.endsWith(next), "set by scripts/dev/version");
  }

  @Test
  void theChangelogHasASectionForEachReleaseAndForTheNext() throws IOException {
    int next = commits().size() + 1;
    List<String> expected = new ArrayList<>(List.of("0.%d.0 (unreleased)".formatted(next)));
    for (int release = next - 1; release > 0; release--) {
      expected.add("0.%d.0".formatted(release));
    }

    assertThat(Files.readAllLines(ROOT.resolve("CHANGELOG.md")))
        .filteredOn(line -> line.startsWith("## "))
        .map(heading -> heading.replaceAll("^## | \\(level \\d+\\)$", ""))
        .containsExactlyElementsOf(expected);
  }

  @Test
  void pagesNameReleasesByTheirNumbersAndNotByTheirCommits() throws IOException {
    Map<String, String> pages = files("(README|CHANGELOG|docs/.*)\\.md");
    for (String commit : commits()) {
      assertThat(pages.keySet()).as(commit).noneMatch(page -> pages.get(page).contains(commit));
    }
  }
}
