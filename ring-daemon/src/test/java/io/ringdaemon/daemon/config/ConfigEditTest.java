package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigEditTest {
  private static final List<String> PATH = List.of("a", "voters");
  private static final List<String> NEW = List.of("x:1", "[::1]:2");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "# 😀 voters: [c]\nvoters: [c]\na:\n  voters: <[p, 'q']> # kept\n  b: 1\n",
        "a:\n  voters: <[]>\n",
        "a:\n  voters: <auto> # kept\n  b: [1]\n",
        "a: {voters: <'auto'>, b: [1]}",
        "a: {voters: <[p,\n  q ]>, b: [1]}",
        "a:\r\n  voters: <\r\n    - p\r\n    - \"q\">\r\n  # kept\r\n  b: 1\r\n",
        "a:\n  \"voters\": <\n  - p # first\n  - q>",
        "{\"a\": {\"voters\":<[\"p\"]>}}"
      })
  void onlyTheListChanges(String marked) {
    assertThat(ConfigEdit.withList("f", marked.replaceAll("[<>]", ""), PATH, NEW))
        .isEqualTo(marked.replaceAll("(?s)<.*>", "[\"x:1\", \"[::1]:2\"]"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a: {}", "a:\n  voters: ${VOTERS}"})
  void aFileWithoutTheListIsRefused(String text) {
    assertThatThrownBy(() -> ConfigEdit.withList("f", text, PATH, NEW))
        .hasMessageContaining("f has no list a.voters");
  }

  @Test
  void linkAndPermissionsStayAndTheEditCanBeUndone(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("real"), "a: {voters: [p]}");
    var permissions = PosixFilePermissions.fromString("rw-r-----");
    Files.setPosixFilePermissions(file, permissions);
    ConfigEdit edit =
        ConfigEdit.setList(Files.createSymbolicLink(folder.resolve("link"), file), PATH, NEW);
    assertThat(file).content().contains("x:1");
    assertThat(Files.getPosixFilePermissions(file)).isEqualTo(permissions);
    edit.undo();
    assertThat(file).hasContent("a: {voters: [p]}");
    assertThat(folder.toFile().list()).containsOnly("real", "link");
  }
}
