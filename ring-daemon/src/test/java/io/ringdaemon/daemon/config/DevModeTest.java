package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DevModeTest {
  private static DaemonConfig resolve(String... sets) {
    var given = new ConfigSources(Optional.empty(), false, List.of(sets), ShorthandFlags.NONE);
    return DevMode.complete(given, Map.of(), Path.of("it's: #1")).resolve(Map.of());
  }

  @Test
  void theOptionsOfTheUserWin() {
    DaemonConfig config = resolve("rings.\"a.b\".replication_factor=2");

    assertThat(config.dataDir()).isEqualTo("it's: #1");
    assertThat(config.rings()).containsOnlyKeys("a.b");
    assertThat(config.rings().values())
        .allMatch(it -> it.replicationFactor() == 2 && it.tokensObservePeriod().isZero());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "data_dir=data | a data directory",
        "memberlist.join_members=[a:1] | seeds",
        "rings.a.kvstore.store=consul | etcd or Consul",
        "rings.a.leader_election.voters=[a:1, b:1, c:1] | voters",
        "rings.a.tokens_file_path=tokens | tokens_file_path"
      })
  void whatKeepsDataOrLeadsToOthersIsRefused(String option, String named) {
    assertThatThrownBy(() -> resolve(option)).hasMessageContaining("can't have " + named);
  }
}
