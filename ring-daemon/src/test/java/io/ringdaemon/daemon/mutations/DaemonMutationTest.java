package io.ringdaemon.daemon.mutations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.ringdaemon.Processes;
import io.ringdaemon.Sample;
import io.ringdaemon.gossip.sim.Mutation;
import java.io.File;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * The daemon's tests find bugs: each {@link Mutation} is compiled and put before the real class in
 * another JVM, where its test must fail. Its scenario is that test, as {@code CLASS} or {@code
 * CLASS#METHOD} below {@code io.ringdaemon}.
 */
class DaemonMutationTest {
  private static final List<Mutation> ALL =
      Stream.concat(EtcdMutations.ALL.stream(), WholeMutations.ALL.stream()).toList();

  /** An exit code that no crash of Java has. */
  private static final int TEST_FAILED = 42;

  @TempDir Path folder;

  static List<Mutation> mutations() {
    return Sample.of(ALL, 5, 0);
  }

  @Test
  void eachStillChangesItsSourceAndNamesATest() {
    assertThat(ALL)
        .allSatisfy(mutation -> {
          assertThatCode(mutation::mutated).doesNotThrowAnyException();
          assertThatCode(() -> select(mutation.scenario())).doesNotThrowAnyException();
        });
  }

  @ParameterizedTest
  @MethodSource("mutations")
  @Tag("slow")
  void isCaught(Mutation mutation) throws Exception {
    assertThat(run(mutation, mutation.mutated()))
        .as("survived: %s", mutation)
        .isEqualTo(TEST_FAILED);
    System.out.println(
        mutation
            + ": "
            + Files.readAllLines(folder.resolve("log")).stream()
                .filter(it -> it.startsWith("failed: "))
                .findFirst()
                .orElseThrow());
  }

  /** Otherwise every mutation would seem to be caught. */
  @Test
  @Tag("slow")
  void anUnchangedClassPassesWhenItIsLoadedInTheSameWay() throws Exception {
    Mutation any = mutations().get(0);
    assertThat(run(any, any.original())).isZero();
  }

  private int run(Mutation mutation, String source) throws Exception {
    String classPath =
        mutation.compile(source, folder)
            + File.pathSeparator
            + System.getProperty("java.class.path");
    Process java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-ea",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dproject.root=" + System.getProperty("project.root"),
                "-cp",
                classPath,
                getClass().getName(),
                mutation.scenario())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
    try {
      assertThat(java.waitFor(10, TimeUnit.MINUTES))
          .as("the end of %s", mutation.scenario())
          .isTrue();
      return java.exitValue();
    } finally {
      Processes.kill(java);
    }
  }

  private static DiscoverySelector select(String test) throws ClassNotFoundException {
    String[] names = test.split("#", -1);
    Class<?> type =
        Class.forName(
            "io.ringdaemon." + names[0], false, DaemonMutationTest.class.getClassLoader());
    if (names.length == 1) {
      return selectClass(type);
    }
    Method method =
        Stream.of(type.getDeclaredMethods())
            .filter(it -> it.getName().equals(names[1]))
            .findAny()
            .orElseThrow();
    return selectMethod(type, method);
  }

  /** Runs the test that the argument names. */
  public static void main(String[] args) throws ClassNotFoundException {
    var results = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request().selectors(select(args[0])).build(), results);
    var failures = results.getSummary().getFailures();
    failures.forEach(it ->
        System.out.println("failed: " + it.getException().toString().replaceAll("\\s+", " ")));
    Runtime.getRuntime().halt(failures.isEmpty() ? 0 : TEST_FAILED);
  }
}
