package io.ringdaemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The names that programs can use of the module under test: its public and protected types and
 * members, outside packages named {@code internal}. A release freezes each of them.
 */
public final class PublicNames {
  private static final Path SOURCES = Path.of("src/main/java");
  private static final Path RELEASED = Path.of("src/test/resources/released/public-names.txt");
  private static final Path NEW = Path.of("src/test/resources/new-public-names.txt");

  private PublicNames() {}

  /**
   * Fails on a name that is neither released nor listed with a reason, and on a listed one that is
   * gone.
   */
  public static void assertAllAreListed() throws Exception {
    List<String> lines = new ArrayList<>();
    try (Stream<Path> files = Files.walk(SOURCES)) {
      for (Path file : files.sorted().toList()) {
        String name = SOURCES.relativize(file).toString().replace('/', '.');
        if (name.matches(".*\\.[A-Z]\\w*\\.java") && !name.contains(".internal.")) {
          lines.addAll(
              describe(
                  Class.forName(
                      name.replace(".java", ""), false, PublicNames.class.getClassLoader())));
        }
      }
    }
    Files.write(
        Files.createDirectories(Path.of("target/released")).resolve(RELEASED.getFileName()), lines);

    assertThat(newNames(lines, Files.readAllLines(RELEASED)))
        .as(
            "Make a new name package-private, or move it to a package named internal. If programs need it, add it to %s",
            NEW)
        .containsExactlyInAnyOrderElementsOf(withReasons(Files.readAllLines(NEW)));
  }

  /**
   * A line for a type and for each nested one, if they are visible: its name, and then its members.
   */
  static List<String> describe(Class<?> type) {
    if (!isVisible(type.getModifiers())) {
      return List.of();
    }
    SortedSet<String> members = new TreeSet<>();
    // A class that programs can't name still gives its members to a public subclass.
    for (Class<?> owner = type;
        owner == type || (owner != null && !isVisible(owner.getModifiers()));
        owner = owner.getSuperclass()) {
      Stream.of(owner.getDeclaredFields())
          .filter(it -> isVisible(it.getModifiers()))
          .forEach(it -> members.add(it.getName()));
      Stream.<Executable>concat(
              Stream.of(type.getDeclaredConstructors()), Stream.of(owner.getDeclaredMethods()))
          .filter(it -> isVisible(it.getModifiers()) && !it.isSynthetic())
          .forEach(it -> members.add(signature(it)));
    }
    members.removeAll(Set.of("equals(Object)", "hashCode()", "toString()"));
    List<String> lines =
        new ArrayList<>(List.of((type.getName() + " " + String.join(" ", members)).strip()));
    Stream.of(type.getDeclaredClasses())
        .sorted(Comparator.comparing(Class::getName))
        .forEach(it -> lines.addAll(describe(it)));
    return lines;
  }

  private static String signature(Executable member) {
    return Stream.of(member.getParameterTypes())
        .map(Class::getSimpleName)
        .collect(
            Collectors.joining(
                ",", (member instanceof Method ? member.getName() : "new") + "(", ")"));
  }

  /** As {@code TYPE} or {@code TYPE#MEMBER}. */
  static Set<String> newNames(List<String> present, List<String> released) {
    Set<String> names = names(present);
    names.removeAll(names(released));
    return names;
  }

  private static Set<String> names(List<String> lines) {
    Set<String> names = new TreeSet<>();
    for (String line : lines) {
      String[] words = line.split(" ", -1);
      names.add(words[0]);
      Stream.of(words).skip(1).forEach(member -> names.add(words[0] + "#" + member));
    }
    return names;
  }

  /** The names of the lines that give a reason. */
  static List<String> withReasons(List<String> lines) {
    return lines.stream()
        .filter(it -> it.matches("[^#\\s]\\S* +\\S.*"))
        .map(it -> it.split(" ", 2)[0])
        .toList();
  }

  static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }
}
