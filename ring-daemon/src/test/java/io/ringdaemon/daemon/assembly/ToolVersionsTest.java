package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * The Dockerfile and the workflows install the versions that the manifests require. No test runs
 * either of them, so nothing else notices when they fall behind.
 */
class ToolVersionsTest {
  private static final String DOCKERFILE = "ring-daemon/Dockerfile";
  private static final String TOOLCHAIN = ".github/actions/toolchain/action.yml";

  @Test
  void java() throws IOException {
    String required = required("pom.xml", "<maven.compiler.release>(\\d+)<");

    assertThat(find(DOCKERFILE, "eclipse-temurin[-:](\\d+)")).containsExactly(required, required);
    assertThat(find(TOOLCHAIN, "java-version: (\\d+)")).containsOnly(required);
  }

  @Test
  void maven() throws IOException {
    String required = required("pom.xml", "<requireMavenVersion>\\s*<version>\\[([\\d.]+),");

    assertThat(find(DOCKERFILE, "FROM maven:([\\d.]+)")).containsOnly(required);
    assertThat(find(".ci/install-maven", "version=(\\d+\\.\\d+)")).containsOnly(required);
  }

  @Test
  void python() throws IOException {
    String pattern = "requires-python = \">=([\\d.]+)\"";
    String required = required("clients/python/pyproject.toml", pattern);

    assertThat(find("docs/clients/python/pyproject.toml", pattern)).containsOnly(required);
    assertThat(find(".python-version", "(\\S+)")).as("what uv installs").containsOnly(required);
  }

  @Test
  void go() throws IOException {
    String required = required("clients/go/go.mod", "(?m)^go ([\\d.]+)");

    assertThat(find(TOOLCHAIN, "go-version: \"([\\d.]+)\"")).containsOnly(required);
  }

  @Test
  void node() throws IOException {
    String required = required("clients/node/package.json", "\"node\": \">=(\\d+)\"");

    assertThat(find(TOOLCHAIN, "node-version: (\\d+)")).containsOnly(required);
  }

  @Test
  void workflowsInstallLanguagesOnlyThroughTheToolchain() throws IOException {
    for (String workflow : List.of(".github/workflows/ci.yml", ".github/workflows/thorough.yml")) {
      assertThat(find(workflow, "(actions/toolchain|actions/setup-\\w+|openjdk\\S*)"))
          .as(workflow)
          .containsOnly("actions/toolchain");
    }
  }

  private static String required(String manifest, String pattern) throws IOException {
    List<String> versions = find(manifest, pattern);
    assertThat(versions).as(manifest).hasSize(1);
    return versions.getFirst();
  }

  /** The first group of each match in a file of the repository. */
  private static List<String> find(String file, String pattern) throws IOException {
    String text = Files.readString(Path.of(System.getProperty("project.root"), file));
    return Pattern.compile(pattern).matcher(text).results().map(it -> it.group(1)).toList();
  }
}
