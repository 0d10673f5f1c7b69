package io.ringdaemon.gossip.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Sample;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The scenarios find bugs: each {@link Mutation} is compiled, put before the real class, and must
 * make its scenario fail for one of the first {@value #SEEDS} seeds. The real class must not, for
 * the same seeds.
 */
@Tag("mutations")
@Tag("simulation")
class MutationTest {
  private static final long SEEDS = 200;

  @TempDir Path folder;

  static List<Mutation> mutations() {
    return Sample.of(Mutation.ALL, 20, 0);
  }

  @ParameterizedTest
  @MethodSource("mutations")
  void isCaught(Mutation mutation) throws Exception {
    String caught = run(mutation, mutation.mutated(), SEEDS - 1);
    assertThat(caught).as("survived: %s", mutation).isNotEmpty();
    long seed = Long.parseLong(caught.substring(0, caught.indexOf(' ')));
    System.out.println(mutation + ", in " + mutation.scenario() + " by seed " + caught);
    assertThat(Seeds.firstFailing(mutation.scenario(), seed)).isEmpty();
  }

  /** Otherwise every mutation would seem to be caught. */
  @Test
  void anUnchangedClassPassesWhenItIsLoadedInTheSameWay() throws Exception {
    Mutation any = mutations().get(0);
    assertThat(run(any, any.original(), 0)).isEmpty();
  }

  private String run(Mutation mutation, String source, long last) throws Exception {
    Path classes = mutation.compile(source, folder);
    List<URL> path = new ArrayList<>();
    path.add(classes.toUri().toURL());
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      path.add(Path.of(entry).toUri().toURL());
    }
    try (URLClassLoader loader =
        new URLClassLoader(path.toArray(new URL[0]), ClassLoader.getPlatformClassLoader())) {
      return (String)
          loader
              .loadClass(Seeds.class.getName())
              .getMethod("firstFailing", String.class, long.class)
              .invoke(null, mutation.scenario(), last);
    }
  }
}
