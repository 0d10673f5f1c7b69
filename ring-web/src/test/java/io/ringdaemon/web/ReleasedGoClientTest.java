package io.ringdaemon.web;

import io.ringdaemon.Released;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Go programs written for a released client find its module, types, fields, functions and values.
 * The sources are read as gofmt formats them, so the test doesn't need Go.
 */
final class ReleasedGoClientTest {
  private static final Path MODULE = Path.of("../clients/go");
  private static final Pattern FUNCTION =
      Pattern.compile("func (?:\\(\\w+ (\\*?[A-Z]\\w*)\\) )?([A-Z].*?) \\{.*");
  private static final Pattern DECLARATION =
      Pattern.compile("(package \\w+|type [A-Z]\\w* \\S+|(?:var|const) [A-Z]\\w*).*");
  private static final Pattern STRUCT = Pattern.compile("type ([A-Z]\\w*) struct \\{");
  private static final Pattern MEMBER = Pattern.compile("\t([A-Z]\\w*) *(.*?) *(?:`.*|//.*)?");

  private final SortedSet<String> current = new TreeSet<>();

  @Test
  void everyReleasedNameIsStillThere() throws IOException {
    current.add(Files.readAllLines(MODULE.resolve("go.mod")).get(0));
    try (DirectoryStream<Path> files = Files.newDirectoryStream(MODULE, "*.go")) {
      for (Path file : files) {
        if (!file.toString().endsWith("_test.go")) {
          addNames(file);
        }
      }
    }
    Released.assertKept("go-client.txt", current);
  }

  private void addNames(Path file) throws IOException {
    String block = ""; // the last line that isn't indented
    for (String line : Files.readAllLines(file)) {
      Matcher member = MEMBER.matcher(line);
      if (member.matches()) {
        addMember(block, member.group(1), member.group(2));
      } else if (!line.isEmpty() && !line.startsWith("\t")) {
        block = line;
        addDeclaration(line);
      }
    }
  }

  private void addDeclaration(String line) {
    Matcher function = FUNCTION.matcher(line);
    Matcher other = DECLARATION.matcher(line);
    if (function.matches()) {
      String receiver = function.group(1) == null ? "" : "(" + function.group(1) + ") ";
      current.add("func " + receiver + function.group(2));
    } else if (other.matches()) {
      current.add(other.group(1));
    }
  }

  private void addMember(String block, String name, String type) {
    Matcher struct = STRUCT.matcher(block);
    if (struct.matches()) {
      current.add("field " + struct.group(1) + "." + name + " " + type);
    } else if (block.matches("(var|const) \\(")) {
      current.add(block.replace("(", name));
    }
  }
}
