package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.FakeDaemon;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RingFileTest {
  private static final String UPSTREAM = "upstream r {\n  server a:80 weight=1 max_fails=0;\n}\n";

  @TempDir Path folder;
  private final FakeDaemon daemon =
      new FakeDaemon()
          .answer(
              "GET /api/v1/rings/r",
              200,
              "{'ring':'r','replicationFactor':3,'instances':"
                  + "[{'id':'a','address':'a:80','state':'ACTIVE','status':'healthy'}]}");

  @AfterEach
  void close() {
    daemon.close();
  }

  private Outcome write(String template, Path file, String exec) {
    return Outcome.of(
        "ring",
        "r",
        "--url=" + daemon.url(),
        "--template=" + template,
        "--output=" + file,
        "--exec=" + exec);
  }

  @Test
  void aFailedCommandRunsAtEachStartUntilItSucceeds() {
    Path file = folder.resolve("ring.conf");
    Path runs = folder.resolve("runs");
    String count = "printf x >>'" + runs + "'";
    assertThat(write("nginx", file, count + "; false").code()).isEqualTo(1);
    assertThat(write("nginx", file, count + "; false").code()).isEqualTo(1);
    assertThat(write("nginx", file, count).code()).isZero();
    assertThat(write("nginx", file, count).code()).isZero();
    assertThat(runs).hasContent("xxx");
    assertThat(folder.toFile().list()).containsExactlyInAnyOrder("ring.conf", "runs");
  }

  @ParameterizedTest
  @ValueSource(strings = {"r--r-----", "rw-rw-rw-", "rw-------"})
  void modeOwnerAndGroupStay(String mode) throws IOException {
    Path file = Files.writeString(folder.resolve("ring.conf"), "old");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
    if (Files.getAttribute(file, "unix:uid").equals(0)) { // only root can give a file away
      Files.setAttribute(file, "unix:uid", 33);
      Files.setAttribute(file, "unix:gid", 100);
    }
    Map<String, Object> before = Files.readAttributes(file, "unix:mode,uid,gid");
    assertThat(write("nginx", file, "true").code()).isZero();
    assertThat(file).hasContent(UPSTREAM);
    assertThat(Files.readAttributes(file, "unix:mode,uid,gid")).isEqualTo(before);
  }

  @Test
  void linksStayWhetherOrNotTheirTargetExists() throws IOException {
    Path target = Files.createDirectory(folder.resolve("available")).resolve("ring.conf");
    Files.createSymbolicLink(folder.resolve("available/current"), Path.of("ring.conf"));
    Path link = Files.createSymbolicLink(folder.resolve("enabled"), Path.of("available/current"));
    for (int i = 0; i < 2; i++) {
      assertThat(write("nginx", link, "true").code()).isZero();
      assertThat(link).isSymbolicLink();
      assertThat(target).hasContent(UPSTREAM);
      Files.writeString(target, "old");
    }
    Path loop = Files.createSymbolicLink(folder.resolve("loop"), Path.of("loop"));
    assertThat(write("nginx", loop, "true").err()).contains("Can't write");
    assertThat(loop).isSymbolicLink();
  }

  @Test
  void theEndpointsOfThanosAreCountedInTheFileOfAnEarlierRun() throws IOException {
    String three = "[{\"endpoints\": [\"a:80\", \"b:80\", \"c:80\"]}]";
    Path file = Files.writeString(folder.resolve("hashrings.json"), three);
    assertThat(write("thanos", file, "true").err()).contains("--min-members is 3");
    assertThat(file).hasContent(three);
  }
}
