package io.ringdaemon.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sources and documents refer only to files, and headings in them, that are in the repository. */
@Tag("slow")
class CitedFilesTest {
  private static final Path ROOT = Path.of(System.getProperty("project.root", ".."));

  private static final List<String> PLACES =
      List.of(
          "README.md",
          "clients",
          "docs",
          "scripts",
          ".ci",
          "proto/src",
          "ring-core/src",
          "ring-work/src",
          "ring-gossip/src",
          "ring-web/src",
          "ring-daemon/src");

  private static final Pattern TEXT_FILE =
      Pattern.compile("[^.]+|.*\\.(java|md|proto|jte|sh|xml|yml|go)");

  /** Any document, and any path that begins with a folder of the repository. */
  private static final Pattern CITED_FILE =
      Pattern.compile(
          "(?<![\\w./:@~$}-])"
              + "((\\.\\./)*([\\w.-]+/)*[\\w.-]+\\.md\\b"
              + "|(clients|docs|scripts|\\.ci|(proto|ring-\\w+)/src)/[\\w./-]*\\w)");

  /** For example: docs/dev/formats.md, "Anti-entropy", "Beacons". */
  private static final Pattern CITED_SECTIONS =
      Pattern.compile("(?<![\\w./-])([\\w./-]+\\.md)((, \"[^\"]+\")+)");

  private static final Pattern QUOTED = Pattern.compile("\"([^\"]+)\"");
  private static final Pattern LINE_BREAK = Pattern.compile("\\s*\\n\\s*(\\*|//|#)? *");
  private static final Pattern LINK = Pattern.compile("]\\(([^()\\s]+)\\)");
  private static final Pattern CODE = Pattern.compile("(?ms)^```.*?^```|`[^`\\n]*`");
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^```.*?^```");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ +(.+?) *$");

  private static final Map<Path, String> FILES = new TreeMap<>();

  @BeforeAll
  static void readAll() throws IOException {
    for (String place : PLACES) {
      try (Stream<Path> found = Files.walk(ROOT.resolve(place))) {
        for (Path file : found.filter(Files::isRegularFile).toList()) {
          String name = file.getFileName().toString();
          if (TEXT_FILE.matcher(name).matches()) {
            FILES.put(file, Files.readString(file));
          }
        }
      }
    }
  }

  @Test
  void citedFilesExist() {
    List<String> missing = new ArrayList<>();
    FILES.forEach((file, text) ->
        matches(CITED_FILE, text)
            .filter(cited -> basesOf(file).noneMatch(base -> exists(base, cited.group())))
            .forEach(cited -> missing.add(where(file, text, cited))));

    assertThat(missing).as("files cited that aren't in the repository").isEmpty();
  }

  @Test
  void citedSectionsExist() {
    List<String> missing = new ArrayList<>();
    FILES.forEach((file, text) ->
        matches(CITED_SECTIONS, LINE_BREAK.matcher(text).replaceAll(" "))
            .forEach(cited -> {
              Path document = ROOT.resolve(cited.group(1));
              matches(QUOTED, cited.group(2))
                  .filter(title -> !hasSection(document, title.group(1)))
                  .forEach(title -> missing.add(ROOT.relativize(file) + ": " + cited.group()));
            }));

    assertThat(missing).as("sections cited that aren't in the document").isEmpty();
  }

  @Test
  void linksInDocumentsWork() {
    List<String> broken = new ArrayList<>();
    FILES.forEach((file, text) -> {
      if (file.toString().endsWith(".md")) {
        matches(LINK, CODE.matcher(text).replaceAll(""))
            .map(link -> link.group(1))
            .filter(link -> !link.matches("https?://.*") && !works(file, link))
            .forEach(link -> broken.add(ROOT.relativize(file) + ": " + link));
      }
    });

    assertThat(broken).as("links to files or headings that don't exist").isEmpty();
  }

  /** The beginning of a heading is enough. */
  private static boolean hasSection(Path document, String title) {
    return headings(document).keySet().stream().anyMatch(heading -> heading.startsWith(title));
  }

  private static boolean works(Path from, String link) {
    int hash = link.indexOf('#');
    String path = hash < 0 ? link : link.substring(0, hash);
    Path target = path.isEmpty() ? from : from.resolveSibling(path).normalize();
    return Files.exists(target) && (hash < 0 || hasAnchor(target, link.substring(hash + 1)));
  }

  /** A section that has moved to another page leaves an explicit anchor behind. */
  private static boolean hasAnchor(Path document, String anchor) {
    return headings(document).containsValue(anchor)
        || FILES.getOrDefault(document, "").contains("<a id=\"" + anchor + "\">");
  }

  /** Headings of a document with their anchors, made as GitHub makes them. */
  private static Map<String, String> headings(Path document) {
    String text = FILES.getOrDefault(document, "");
    Map<String, String> anchors = new HashMap<>();
    Set<String> used = new HashSet<>();
    matches(HEADING, CODE_BLOCK.matcher(text).replaceAll(""))
        .map(heading -> heading.group(1))
        .forEach(heading -> {
          String anchor =
              heading
                  .toLowerCase(Locale.ROOT)
                  .replaceAll("[^\\p{L}\\p{N}\\s_-]", "")
                  .replace(' ', '-');
          String unique = anchor;
          for (int i = 1; !used.add(unique); i++) {
            unique = anchor + "-" + i;
          }
          anchors.put(heading, unique);
        });
    return anchors;
  }

  /** A path can begin at the root, at docs, at the module, or beside the file that cites it. */
  private static Stream<Path> basesOf(Path file) {
    Path module = ROOT.resolve(ROOT.relativize(file).getName(0));
    return Stream.of(ROOT, ROOT.resolve("docs"), module, file.resolveSibling("."));
  }

  private static boolean exists(Path base, String path) {
    return Files.exists(base.resolve(path));
  }

  private static Stream<MatchResult> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results();
  }

  private static String where(Path file, String text, MatchResult cited) {
    long line = 1 + text.substring(0, cited.start()).chars().filter(c -> c == '\n').count();
    return "%s:%d: %s".formatted(ROOT.relativize(file), line, cited.group());
  }
}
