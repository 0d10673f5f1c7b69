package io.ringdaemon.daemon.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.FreePorts;
import io.ringdaemon.daemon.cli.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The files of a host whose daemon is stopped. ring-daemon/src/package-tests/test-secrets has a
 * cluster.
 */
class RotateCommandTest {
  @TempDir Path dir;

  private final String hosts = "--hosts=127.0.0.1:" + FreePorts.run(1);

  @BeforeEach
  void setUp() {
    assertThat(run("init", hosts).code()).isZero();
  }

  private Outcome run(String command, String option) {
    return Outcome.of(command, option, "--dir=" + dir);
  }

  private void finish() {
    assertThat(Outcome.of("rotate", "--finish", "--force", "--dir=" + dir).code()).isZero();
  }

  private JoinToken token() {
    return JoinToken.parse(run("init", "--print-token").out().strip());
  }

  private boolean accept(JoinToken token) throws IOException {
    var files = new SetupFiles(new Installation.Directory(dir));
    return new Rotation(dir, files, new Interruption()).accept(token);
  }

  private static String[] accounts(JoinToken token) {
    return new String[] {
      SetupFiles.sha256(token.secrets().operator()),
      SetupFiles.sha256(token.secrets().worker()),
      SetupFiles.sha256(token.secrets().reader())
    };
  }

  @Test
  void bothSecretsWorkHalfwayAndOtherAccountsStay() throws IOException {
    Path accounts = dir.resolve("http.auth");
    String own = "operator token ci 0123456789abcdef # mine\n";
    Files.writeString(accounts, own, StandardOpenOption.APPEND);
    JoinToken old = token();

    String printed = run("rotate", "--begin").out();

    JoinToken fresh = token();
    assertThat(printed).contains(fresh.text()).isEqualTo(run("rotate", "--begin").out());
    assertThat(NodeSetup.readSecretFiles(dir).allKeys())
        .containsExactly(old.secrets().key(), fresh.secrets().key());
    assertThat(accounts).content().contains(accounts(old)).contains(accounts(fresh));
    assertThat(run("init", hosts).err()).contains("rotate --finish");
    assertThat(run("rotate", "--finish").err()).contains("doesn't run", "--force");

    finish();

    assertThat(dir.resolve("gossip.keys")).hasContent(fresh.secrets().key());
    assertThat(dir.resolve("reader.token")).hasContent(fresh.secrets().reader());
    assertThat(accounts)
        .content()
        .contains(accounts(fresh))
        .contains(own)
        .doesNotContain(accounts(old));
    assertThat(run("init", hosts).out()).contains("Nothing has changed");
    assertThat(run("rotate", "--finish").out()).contains("Nothing has changed");
  }

  @Test
  void oldAndForeignTokensAreRefused() throws IOException {
    JoinToken old = token();
    assertThat(accept(old)).isFalse();
    assertThat(run("rotate", "--finish").err()).contains("--begin");
    assertThatThrownBy(() -> accept(JoinToken.create(old.seeds(), false)))
        .hasMessageContaining("another cluster");

    run("rotate", "--begin");
    assertThatThrownBy(() -> accept(old)).hasMessageContaining("were replaced");
    finish();
    assertThatThrownBy(() -> accept(old)).hasMessageContaining("were replaced");
  }

  @Test
  void aHostThatHasBegunByMistakeCanAcceptAnothersSecrets() throws IOException {
    JoinToken old = token();
    run("rotate", "--begin");
    JoinToken mistake = token();
    JoinToken right =
        JoinToken.create(old.label(), JoinToken.Secrets.generate(), old.seeds(), false);

    assertThat(List.of(accept(right), accept(right))).containsOnly(true);
    finish();

    assertThat(token()).isEqualTo(right);
    assertThat(dir.resolve("http.auth"))
        .content()
        .contains(accounts(right))
        .doesNotContain(accounts(mistake))
        .doesNotContain(accounts(old));
  }
}
