package io.ringdaemon;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Searches the Java sources of the repository. */
public final class SourceFiles {
  private static final Path ROOT = Path.of(System.getProperty("project.root", ".."));

  private SourceFiles() {}

  /** The main sources of all modules. */
  static List<Path> ofAllModules() throws IOException {
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> modules = Files.newDirectoryStream(ROOT, "ring-*")) {
      for (Path module : modules) {
        try (Stream<Path> files = Files.walk(module.resolve("src/main/java"))) {
          files.filter(path -> path.toString().endsWith(".java")).forEach(found::add);
        }
      }
    }
    return found;
  }

  /** The files below {@code folder} in which {@code regex} is found, relative to that folder. */
  public static List<String> containing(String folder, String regex) throws IOException {
    Pattern pattern = Pattern.compile(regex);
    Path top = ROOT.resolve(folder);
    List<String> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(top)) {
      for (Path file : files.filter(path -> path.toString().endsWith(".java")).toList()) {
        if (pattern.matcher(Files.readString(file)).find()) {
          found.add(top.relativize(file).toString());
        }
      }
    }
    return found;
  }
}
