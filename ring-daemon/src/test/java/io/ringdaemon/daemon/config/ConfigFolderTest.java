package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.cli.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigFolderTest {
  @TempDir Path folder;
  private Path main;
  private Path more;

  @BeforeEach
  void writeMainFile() throws IOException {
    more = Files.createDirectory(folder.resolve("conf.d"));
    main =
        Files.writeString(
            folder.resolve("ring-daemon.yaml"),
            """
            restart_grace: 10s
            memberlist: {join_members: ["127.0.0.1:1"]}
            on_problem: [{name: main, command: [cat]}]
            rings: {default: {num_tokens: 7, checks: [{name: main, tcp: "h:1"}]}}
            """);
  }

  private Path add(String name, String text) throws IOException {
    return Files.writeString(more.resolve(name), text);
  }

  private DaemonConfig config() {
    return ConfigSources.withFolderBeside(main).resolve(Map.of());
  }

  @Test
  void mapsAreMergedHooksAndChecksAppendedAndOtherValuesReplaced() throws IOException {
    add("20-b.yaml", "restart_grace: 30s\non_problem: [{name: b, command: [cat]}]");
    add(
        "10-a.yaml",
        """
        restart_grace: 20s
        memberlist: {join_members: ["127.0.0.1:2"]}
        on_problem: [{name: a, command: [cat]}]
        rings: {default: {checks: [{name: a, tcp: "h:2"}]}}
        """);
    add("30-empty.yaml", "# nothing");
    add(".40-hidden.yaml", "wrong");
    add("50-old.yaml.bak", "wrong");

    DaemonConfig config = config();
    assertThat(config.restartGrace()).hasSeconds(30);
    assertThat(config.memberlist().joinMembers()).containsExactly("127.0.0.1:2");
    assertThat(config.onProblem()).extracting(HookConfig::name).containsExactly("main", "a", "b");
    assertThat(config.rings().get("default").numTokens()).isEqualTo(7);
    assertThat(config.rings().get("default").checks())
        .extracting(CheckConfig::name)
        .containsExactly("main", "a");
  }

  @Test
  void anErrorNamesItsFileAndLineAlsoInAnAppendedList() throws IOException {
    Path wrong = add("a.yaml", "on_problem:\n  - command: [cat]\n    timeout: soon\n");
    add("b.yaml", "on_problem: [{command: [cat]}]");

    assertThatThrownBy(this::config).hasMessageContaining(wrong + ":3:");
  }

  @Test
  void checkAndPrintNameTheFiles() throws IOException {
    Path file = add("a.yaml", "restart_grace: 20s\non_problem: [{webhook: 'http://h/hush'}]");

    assertThat(Outcome.of("config", "check", main.toString(), "--config.dir=" + more).out())
        .isEqualTo(main + ": OK\n" + file + ": OK\n");
    assertThat(Outcome.of("config", "print", "--config.file=" + main, "--config.dir=" + more).out())
        .contains(
            "restart_grace: " + file + ":1:",
            "on_problem.0: " + main + ":3:",
            "on_problem.1: " + file + ":2:")
        .doesNotContain("hush");
    assertThat(Outcome.of("config", "check", main.toString(), "--config.dir=" + more + "x").err())
        .contains(more + "x: no such folder");
  }

  @Test
  void filesThatAreNotReadAreAWarning() throws IOException {
    Optional<ConfigFolder> found = Optional.of(new ConfigFolder(more));
    assertThat(ConfigFolder.unread(Optional.empty(), found)).isEmpty();

    add("a.yaml", "");
    assertThat(ConfigFolder.unread(found, found)).isEmpty();
    assertThat(ConfigFolder.unread(Optional.empty(), found).orElseThrow().action())
        .contains("--config.dir=" + more);

    Path misnamed = add("b.yml", "");
    assertThat(ConfigFolder.unread(found, found).orElseThrow().what())
        .contains(misnamed.toString());
  }
}
