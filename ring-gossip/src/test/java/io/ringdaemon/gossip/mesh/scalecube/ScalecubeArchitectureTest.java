package io.ringdaemon.gossip.mesh.scalecube;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.SourceFiles;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Only the mesh's own package uses scalecube, and nothing uses its dangerous parts. */
class ScalecubeArchitectureTest {
  private static final String MAIN = "ring-gossip/src/main/java";

  @Test
  void onlyThisPackageSeesScalecubeAndReactor() throws IOException {
    assertThat(SourceFiles.containing(MAIN, "(io\\.scalecube|reactor|org\\.reactivestreams)\\."))
        .isNotEmpty()
        .allMatch(file -> file.matches("io/scalecube/.*|.*/gossip/mesh/scalecube/[^/]+"));
  }

  @ParameterizedTest
  @ValueSource(strings = {MAIN, "ring-core/src/main/java", "ring-work/src/main/java"})
  void nothingDeserializesObjects(String folder) throws IOException {
    assertThat(SourceFiles.containing(folder, "ObjectInput|\\bJdk[A-Z]")).isEmpty();
  }

  @Test
  void nothingIsSpreadByScalecubesGossip() throws IOException {
    assertThat(SourceFiles.containing(MAIN, "spreadGossip")).isEmpty();
  }

  @Test
  void doorsSeeOnlyProtoAndScalecube() throws IOException {
    assertThat(
            SourceFiles.containing(MAIN + "/io/scalecube", "io\\.(netty|ringdaemon\\.(?!proto))"))
        .isEmpty();
  }
}
