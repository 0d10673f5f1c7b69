package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nothing that may be a secret is shown; in these tests every secret contains "hush". */
class RedactionTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "https://hooks.slack.com/services/hush, https://hooks.slack.com/<hidden>",
    "http://127.0.0.1:9000?token=hush, http://127.0.0.1:9000/<hidden>",
    "http://hush:hush@host:80/, http://<hidden>",
    "http://hush/hush@host, http://<hidden>",
    "http://[::1]:9000/, http://[::1]:9000/",
    "http://127.0.0.1:9000, http://127.0.0.1:9000",
    "see https://a/hush and http://b/hush, see https://a/<hidden> and http://b/<hidden>",
    "no URL, no URL"
  })
  void ofUrlsSchemeHostAndPortAreShown(String text, String shown) {
    assertThat(Redaction.urls(text)).isEqualTo(shown);
  }

  @Test
  void hooksAndChecksAreShownWithoutSecrets() {
    DaemonConfig config =
        ConfigFiles.read(
            directory,
            """
            rings:
              a:
                kvstore:
                  etcd: {endpoints: ["a:1"], username: u, password: hush}
                  consul: {acl_token: hush}
                leader_election:
                  on_leader_start:
                    - {command: [/bin/take, --password, hush]}
                    - {webhook: "https://a.example/hush"}
                  on_leader_stop:
                    - {webhook: "https://a.example/?hush", name: pager}
                checks:
                  - {http: "http://b.example:81/ready?key=hush"}
                  - {exec: [/bin/check, hush]}
            on_problem: [{webhook: "https://a.example/hush"}]
            jobs:
              on_failure: [{webhook: "https://a.example/hush"}]
              on_recovery: [{command: [/bin/tell, hush]}]
            """);
    RingConfig ring = config.rings().get("a");

    assertThat(ConfigText.whole(config) + ConfigText.difference(config))
        .contains("/bin/take", "https://a.example/<hidden>", "http://b.example:81/<hidden>")
        .doesNotContain("hush");
    assertThat(ring.leaderElection().onLeaderStart())
        .extracting(HookConfig::label)
        .containsExactly("/bin/take", "https://a.example/<hidden>");
    assertThat(ring.leaderElection().onLeaderStop())
        .extracting(HookConfig::label)
        .containsExactly("pager");
    assertThat(ring.checks())
        .extracting(CheckConfig::label)
        .containsExactly("http http://b.example:81/<hidden>", "exec /bin/check");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rings: {a: {leader_election: {on_leader_start: [{webhook: 'https://u:hush@a/'}]}}}",
        "rings: {a: {leader_election: {on_leader_start: [{webhook: 'ftp://a/hush'}]}}}",
        "rings: {a: {leader_election: {on_leader_start: [{command: 'take hush'}]}}}",
        "rings: {a: {checks: [{exec: ['take', {hush: hush}]}]}}",
        "rings: {a: {checks: [{exec: 'take hush'}]}}",
        "rings: {a: {checks: [{http: 'https://a/?hush#\\'}]}}",
        "rings: {a: {kvstore: {etcd: {endpoints: ['https://u:hush@a:1']}}}}",
        "rings: {a: {kvstore: {consul: {host: 'https://a/?token=hush'}}}}",
        "memberlist: {join_members: ['https://u:hush@a']}"
      })
  void refusalsDoNotQuoteSecrets(String yaml) {
    assertThatThrownBy(() -> ConfigFiles.read(directory, yaml))
        .isInstanceOf(ConfigException.class)
        .hasMessageNotContaining("hush");
  }

  @Test
  void refusalsOfSetDoNotQuoteSecrets() {
    String option = "rings.a.kvstore.etcd.password=hush";
    assertThatThrownBy(() -> ConfigFiles.read(directory, "", option))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("username")
        .hasMessageNotContaining("hush");
  }
}
