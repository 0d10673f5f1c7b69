package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code voters} and {@code zone_awareness_enabled} tell "left out" from "turned off". */
class OmittedOptionsTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {}             | true  | []
          {voters: null} | true  | []
          {voters: auto} | true  | []
          {voters: []}   | false | []
          {voters: [A]}  | false | [a]
          """)
  void votersSurvivePrintingAndReloading(String election, boolean leftOut, String voters) {
    for (DaemonConfig config : copies("{leader_election: %s}".formatted(election))) {
      assertThat(ring(config).leaderElection().leavesOutVoters()).isEqualTo(leftOut);
      assertThat(ring(config).leaderElection().voters()).hasToString(voters);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {}                              | true  | false
          {zone_awareness_enabled: auto}  | true  | false
          {zone_awareness_enabled: false} | false | false
          {zone_awareness_enabled: yes}   | false | true
          """)
  void zoneAwarenessSurvivesPrintingAndReloading(String ring, boolean leftOut, boolean enabled) {
    for (DaemonConfig config : copies(ring)) {
      assertThat(ring(config).leavesOutZoneAwareness()).isEqualTo(leftOut);
      assertThat(ring(config).zoneAwarenessEnabled()).isEqualTo(enabled);
    }
  }

  @Test
  void aLaterAutoTakesBackAnEarlierList() {
    String voters = "rings.a.leader_election.voters=";
    assertThat(ring(set(voters + "[]")).leaderElection().leavesOutVoters()).isFalse();
    assertThat(ring(set(voters + "[a]", voters + "auto")).leaderElection().leavesOutVoters())
        .isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          leader_election.voters=a       | voters: expected a list or auto, got the text "a"
          leader_election.voters={a: b}  | voters: expected a list or auto, got a map
          leader_election.voters=[[a]]   | voters.0: expected text, got a list
          leader_election.voters=[a, ~]  | voters.1: expected
          leader_election.patience=2     | patience: expected 1 without voters
          zone_awareness_enabled=perhaps | zone_awareness_enabled: expected true, false or auto
          """)
  void otherValuesAreRefused(String option, String refusal) {
    assertThatThrownBy(() -> set("rings.a." + option))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(refusal);
  }

  /** As read from a file, from both forms of {@code config print}, and after a reload. */
  private List<DaemonConfig> copies(String ring) {
    DaemonConfig config = ConfigFiles.read(directory, "rings: {a: %s}".formatted(ring));
    return List.of(
        config,
        ConfigFiles.read(directory, ConfigText.whole(config)),
        ConfigFiles.read(directory, ConfigText.difference(config)),
        ConfigChange.between(config, config).effective());
  }

  private static DaemonConfig set(String... options) {
    return new ConfigSources(Optional.empty(), false, List.of(options), ShorthandFlags.NONE)
        .resolve(Map.of());
  }

  private static RingConfig ring(DaemonConfig config) {
    return Objects.requireNonNull(config.rings().get("a"));
  }
}
