package io.ringdaemon;

import static io.ringdaemon.PublicNames.isVisible;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.ProtocolLevel;
import java.lang.reflect.Executable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the developer of an application sees of ring-core. */
final class PublicApiTest {
  /** Packages named "internal" may change, so a program must not need their types. */
  @Test
  void onlyReleasedSignaturesNameAnInternalType() throws Exception {
    List<String> found = new ArrayList<>();
    for (String file : SourceFiles.containing("ring-core/src/main/java", "\\npublic ")) {
      if (!file.contains("/internal/")) {
        found.addAll(leaks(Class.forName(file.replace(".java", "").replace('/', '.'))));
      }
    }
    assertThat(found)
        .as(
            "Make the member package-private, or move it to an internal package. Don't extend the list")
        .containsExactlyInAnyOrderElementsOf(
            Files.readAllLines(Path.of("src/test/resources/released/internal-types.txt")));
  }

  @Test
  void eachNewPublicNameIsListedWithItsReason() throws Exception {
    PublicNames.assertAllAreListed();
  }

  @Test
  void newMembersAndTypesAreFoundAndNeedAReason() {
    String type = Leaky.class.getName();

    assertThat(PublicNames.newNames(PublicNames.describe(Leaky.class), List.of(type + " field")))
        .containsOnly(
            type + "#inherited()",
            type + "#method()",
            type + "#new(ProtocolLevel[])",
            type + "$Nested");
    assertThat(PublicNames.withReasons(List.of("# a comment", "A#b()", "A#c() for clients")))
        .containsExactly("A#c()");
  }

  abstract static class Hidden {
    public abstract ProtocolLevel inherited();
  }

  public abstract static class Leaky extends Hidden implements Supplier<ProtocolLevel> {
    public ProtocolLevel field;

    protected Leaky(ProtocolLevel[] levels) {}

    protected abstract List<? extends ProtocolLevel> method();

    abstract ProtocolLevel notVisible();

    public interface Nested<T extends Supplier<ProtocolLevel>> extends Supplier<T> {}
  }

  @Test
  void eachKindOfSignatureIsChecked() {
    List<String> found = leaks(Leaky.class);

    assertThat(found).hasSize(6);
    assertThat(found.toString())
        .contains("inherited()", "Leaky extends", ".field", "Leaky(", "method()", "Nested<");
  }

  @Test
  @Tag("slow")
  void theExamplesOfTheJavadocOverviewCompile(@TempDir Path folder) throws Exception {
    List<String> examples =
        Pattern.compile("(?s)<pre>\\{@code(.*?)}</pre>")
            .matcher(Files.readString(Path.of("src/main/javadoc/overview.html")))
            .results()
            .map(it -> it.group(1))
            .toList();
    String program =
        """
        import io.ringdaemon.client.*;
        import java.time.Duration;
        import java.util.List;
        class Examples { void run() throws Exception { %s } }
        """
            .formatted(String.join("", examples));
    Path source = Files.writeString(folder.resolve("Examples.java"), program);

    assertThat(examples).hasSize(4);
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", source.toString()))
        .isZero();
  }

  /**
   * The signatures of a type and of its nested types that other packages see, and that name an
   * internal type.
   */
  private static List<String> leaks(Class<?> type) {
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
        .forEach(it -> signatures.addAll(leaks(it)));
    return signatures.stream().filter(it -> it.contains(".internal.")).distinct().toList();
  }
}
