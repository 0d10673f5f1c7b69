package io.ringdaemon.daemon.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.model.InstanceDesc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FingerprintsTest {
  @TempDir Path folder;

  private Map<Long, Long> of(String yaml) throws IOException {
    DaemonConfig config =
        ConfigSources.of(Files.writeString(folder.resolve("config"), yaml)).resolve(Map.of());
    return Fingerprints.of(config, config.rings().get("default"));
  }

  private Map<Long, Long> withHook(String hook) throws IOException {
    return of(
        "jobs: {on_overdue: [%1$s]}\nrings: {default: {leader_election: {on_leader_start: [%1$s]}}}"
            .formatted(hook));
  }

  @Test
  void whatMayBeASecretChangesNoFingerprint() throws IOException {
    assertThat(withHook("{webhook: 'https://one.example/a?key=1'}"))
        .isEqualTo(withHook("{webhook: 'http://two.example:81/b'}"));
    assertThat(withHook("{command: [curl, one]}")).isEqualTo(withHook("{command: [curl, two]}"));
  }

  @Test
  void namesProgramsAndEventsDo() throws IOException {
    Map<Long, Long> curl = withHook("{command: [curl]}");
    for (String hook :
        List.of("{command: [mail]}", "{command: [curl], name: a}", "{webhook: 'http://a'}")) {
      assertThat(withHook(hook))
          .doesNotContainEntry(InstanceDesc.HOOKS, curl.get(InstanceDesc.HOOKS))
          .doesNotContainEntry(InstanceDesc.JOB_HOOKS, curl.get(InstanceDesc.JOB_HOOKS));
    }
    assertThat(curl.get(InstanceDesc.JOB_HOOKS) & InstanceDesc.EVENTS_WITH_HOOKS).isEqualTo(2);
  }

  @Test
  void ringsCountByTheirNames() throws IOException {
    assertThat(of("rings: {default: {}, b: {}}"))
        .containsOnlyKeys(InstanceDesc.RINGS)
        .isEqualTo(of("rings: {b: {register: false}, default: {num_tokens: 1}}"))
        .isNotEqualTo(of(""));
  }
}
