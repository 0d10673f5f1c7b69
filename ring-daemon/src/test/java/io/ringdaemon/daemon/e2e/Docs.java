package io.ringdaemon.daemon.e2e;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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
    List<Command> found = new ArrayList<>(commands(ROOT.resolve("README.md")));
    try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
      for (Path file : files.filter(it -> it.toString().endsWith(".md")).sorted().toList()) {
        if (!file.startsWith(ROOT.resolve("docs/dev"))) { // their commands are for a checkout

          found.addAll(commands(file));
        }
      }
    }
    return found;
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
    String text = Files.readString(ROOT.resolve("docs").resolve(document));
    String begin = "\n```" + language + "\n";
    int start = text.indexOf(begin);
    int end = text.indexOf("\n```", start + begin.length());
    if (start < 0 || end < 0) {
      throw new AssertionError(document + " has no block of " + language);
    }
    return text.substring(start + begin.length(), end + 1);
  }
}
