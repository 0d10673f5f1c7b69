package io.ringdaemon.web;

import io.ringdaemon.Released;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Python programs written for a released client find its classes, functions and parameters. */
final class ReleasedPythonClientTest {
  private static final Pattern DEFINITION =
      Pattern.compile(
          "^(?:class (?<class>\\w+)"
              + "|(?<property> +@property\\n)?(?<indent> *)def (?<function>\\w+)(?:\\[.*?])?\\((?<parameters>.*?)\\)(?: -> [^\\n]+)?:$"
              + "|(?<constant>[A-Z]+) = "
              + "|(?: {4}(?=\\w+: )| +self\\.(?=\\w+(?:: [^\\n]*)? = ))(?<field>\\w+))",
          Pattern.MULTILINE | Pattern.DOTALL);

  private static final Pattern PARAMETER = Pattern.compile("(\\w+): ");

  @Test
  void everyReleasedNameIsStillThere() throws IOException {
    SortedSet<String> current = new TreeSet<>();
    String type = "";
    Matcher found =
        DEFINITION.matcher(Files.readString(Path.of("../docs/clients/python/ringdaemon.py")));
    while (found.find()) {
      if (found.group("class") != null) {
        type = found.group("class") + ".";
        current.add(found.group("class"));
      } else if (found.group("constant") != null) {
        current.add(found.group("constant"));
      } else if (found.group("field") != null) {
        current.add(type + found.group("field"));
      } else {
        type = found.group("indent").isEmpty() ? "" : type;
        addFunction(type + found.group("function"), found.group("parameters"), current);
        if (found.group("property") != null) { // programs read it like a field
          current.add(type + found.group("function"));
        }
      }
    }
    current.removeIf(name -> name.matches("(.*\\.)?_[A-Za-z].*"));
    Released.assertKept("python-client.txt", current);
  }

  /** With the position of each parameter, for callers that don't name it. */
  private static void addFunction(String name, String parameters, SortedSet<String> current) {
    current.add(name + "()");
    Matcher parameter = PARAMETER.matcher(parameters);
    for (int position = 1; parameter.find(); position++) {
      current.add("%s() %d %s".formatted(name, position, parameter.group(1)));
    }
  }
}
