package io.ringdaemon.daemon.e2e;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Examples of the documents, so that they stay true. */
final class Docs {
  private static final Path ROOT = Path.of(System.getProperty("project.root"));

  /**
   * A command in a page.
   *
   * @param text one line, or all lines of a block of {@code sh}
   */
  record Command(String page, String text) {}

  private Docs() {}

  /** All commands that users are shown in blocks, in the order of the pages. */
  static List<Command> commands() throws IOException {
    List<Command> found = new ArrayList<>();
    for (Path page : pages()) {
      found.addAll(commands(page));
    }
    return found;
  }

  /** The pages for users. Those for developers are about a checkout, not a cluster. */
  static List<Path> pages() throws IOException {
    try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
      return Stream.concat(Stream.of(ROOT.resolve("README.md")), files.sorted())
          .filter(it -> it.toString().endsWith(".md") && !it.startsWith(ROOT.resolve("docs/dev")))
          .toList();
    }
  }

  static List<Command> commands(Path file) throws IOException {
    String page = ROOT.relativize(file).toString();
    List<Command> found = new ArrayList<>();
    String fence = ""; // of the block that the line is in
    StringBuilder script = new StringBuilder();
    for (String line : Files.readAllLines(file)) {
      String text = line.strip();
      if (text.startsWith("```")) {
        if (!script.isEmpty()) {
          found.add(new Command(page, script.toString()));
          script.setLength(0);
        }
        fence = fence.isEmpty() ? text : "";
      } else if (fence.equals("```sh")) {
        script.append(line).append('\n');
      } else if (fence.equals("```")
          ? text.matches("(\\$ )?(curl|ring-daemon) .*") // others are output
          : fence.isEmpty() && line.startsWith("    ") && !text.isEmpty()) {
        found.add(new Command(page, text.replaceFirst("^\\$ ", "")));
      }
    }
    return found;
  }

  /** The first block of {@code language} in a document. */
  static String block(String document, String language) throws IOException {
    return blocks(document, language).stream()
        .findFirst()
        .orElseThrow(() -> new AssertionError(document + " has no block of " + language));
  }

  static List<String> blocks(String document, String language) throws IOException {
    return Pattern.compile("\n```" + language + "\n(.*?\n)```", Pattern.DOTALL)
        .matcher(Files.readString(ROOT.resolve("docs").resolve(document)))
        .results()
        .map(found -> found.group(1))
        .toList();
  }
}
