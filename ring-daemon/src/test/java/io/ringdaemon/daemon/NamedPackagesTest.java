package io.ringdaemon.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.SourceFiles;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The libraries this project was asked to build on stay, by name in the root POM and in use by our
 * classes; JUnit by the BOM that names all its artifacts.
 */
class NamedPackagesTest {
  private static final Path ROOT = Path.of(System.getProperty("project.root", ".."));

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "netty-all,         io.netty,             ring-web/src/main",
    "scalecube-cluster, io.scalecube.cluster, ring-gossip/src/main",
    "protobuf-java,     com.google.protobuf,  ring-core/src/main",
    "picocli,           picocli,              ring-daemon/src/main",
    "HdrHistogram,      org.HdrHistogram,     ring-gossip/src/main",
    "junit-bom,         org.junit.jupiter,    ring-core/src/test"
  })
  void isNamedInTheRootPomAndUsed(String artifact, String classes, String user) throws IOException {
    assertThat(ROOT.resolve("pom.xml"))
        .content()
        .contains("<artifactId>" + artifact + "</artifactId>");
    assertThat(SourceFiles.containing(user, "import " + classes)).isNotEmpty();
  }
}
