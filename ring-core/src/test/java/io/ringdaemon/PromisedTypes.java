package io.ringdaemon;

import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the Java types that programs may rely on: those that the users' manual or its examples
 * show, and those that their signatures need.
 */
final class PromisedTypes {
  private static final Pattern CODE = Pattern.compile("(?s)```java.*?```|`[^`\\n]+`");
  private static final Pattern SIMPLE_NAME = Pattern.compile("\\b[A-Z]\\w+");
  private static final Pattern TOP_LEVEL =
      Pattern.compile("io\\.ringdaemon(\\.[a-z]+)*\\.[A-Z]\\w*");

  /** The packages that the manual offers to applications. It imports all other types by name. */
  private static final Pattern LIBRARY =
      Pattern.compile(
          "io\\.ringdaemon\\.(client|model|replication|ring|shard|spring|token)\\.\\w+");

  private PromisedTypes() {}

  /**
   * The names of the top-level types of one module.
   *
   * @param root has README.md and docs
   * @param sources the module's folder of Java sources
   * @param loader has the classes of these sources
   */
  static SortedSet<String> of(Path root, Path sources, ClassLoader loader) throws Exception {
    Set<String> shown = shownNames(root);
    List<String> all =
        files(sources, ".java").stream()
            .map(file -> sources.relativize(file).toString().replace(".java", "").replace('/', '.'))
            .toList();
    Deque<String> open = new ArrayDeque<>();
    for (String name : all) {
      String simple = name.substring(name.lastIndexOf('.') + 1);
      if (shown.contains(name) || (LIBRARY.matcher(name).matches() && shown.contains(simple))) {
        open.add(name);
      }
    }
    SortedSet<String> promised = new TreeSet<>();
    while (!open.isEmpty()) {
      Class<?> type = Class.forName(open.remove(), false, loader);
      if (isVisible(type.getModifiers()) && promised.add(type.getName())) {
        signatures(type).stream()
            .flatMap(signature -> find(TOP_LEVEL, signature))
            .filter(all::contains)
            .forEach(open::add);
      }
    }
    return promised;
  }

  /** The simple and the qualified names in the code of the manual. */
  private static Set<String> shownNames(Path root) throws IOException {
    List<Path> pages = new ArrayList<>(files(root.resolve("docs"), ".md"));
    pages.removeIf(page -> page.startsWith(root.resolve("docs/dev")));
    pages.add(root.resolve("README.md"));
    List<String> code = new ArrayList<>();
    for (Path page : pages) {
      find(CODE, Files.readString(page)).forEach(code::add);
    }
    for (Path example : files(root.resolve("docs"), ".java")) {
      code.add(Files.readString(example));
    }
    Set<String> names = new HashSet<>();
    code.forEach(
        it -> Stream.concat(find(SIMPLE_NAME, it), find(TOP_LEVEL, it)).forEach(names::add));
    return names;
  }

  /** The signatures of a type and of its nested types that other packages see. */
  static List<String> signatures(Class<?> type) {
    List<String> signatures = new ArrayList<>(List.of(type.toGenericString()));
    Stream.concat(
            Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
        .forEach(it -> signatures.add(type.getName() + " extends " + it.getTypeName()));
    Stream.<Executable[]>of(
            type.getDeclaredConstructors(), type.getDeclaredMethods(), type.getMethods())
        .flatMap(Stream::of)
        .filter(it -> isVisible(it.getModifiers()))
        .forEach(it -> signatures.add(it.toGenericString()));
    Stream.of(type.getDeclaredFields(), type.getFields())
        .flatMap(Stream::of)
        .filter(it -> isVisible(it.getModifiers()))
        .forEach(it -> signatures.add(it.toGenericString()));
    Stream.of(type.getDeclaredClasses())
        .filter(it -> isVisible(it.getModifiers()))
        .forEach(it -> signatures.addAll(signatures(it)));
    return signatures;
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  private static Stream<String> find(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(MatchResult::group);
  }

  private static List<Path> files(Path folder, String suffix) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.filter(file -> file.toString().endsWith(suffix)).toList();
    }
  }
}
