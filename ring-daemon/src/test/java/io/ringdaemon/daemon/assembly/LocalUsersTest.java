package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.local.PeerUsers;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.http.Identity;
import io.ringdaemon.web.http.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalUsersTest {
  private static final long DAEMON = 60001;
  private static final long WORKER = 60002;
  private static final long GUEST = 60003;
  private static final long UNLISTED = 61234;
  private static final long OVERFLOW = 65534;

  @TempDir Path etc;
  private final List<Runnable> directory = new ArrayList<>(); // it hangs until a test runs them
  private long now;
  private LocalUsers users;

  @BeforeEach
  void setUp() throws IOException {
    Files.writeString(
        etc.resolve("passwd"),
        "app:x:60002:60002::/:\nguest:x:60003:60003::/:\nnobody:x:65534:65534::/:\n");
    members("app,nobody,somebody-in-ldap");
    users = daemonOf(DAEMON);
  }

  private void members(String names) throws IOException {
    Files.writeString(etc.resolve("group"), "ring-daemon-workers:x:60100:" + names + "\n");
  }

  private LocalUsers daemonOf(long user) {
    return new LocalUsers(
        new PeerUsers(Runnable::run, directory::add), new WorkersGroup(etc), user, () -> now);
  }

  private Identity atOnce(long user) {
    return users.identify(user).toCompletableFuture().resultNow();
  }

  private Finding.Level level() {
    return users.summary().orElseThrow().problems().getFirst().level();
  }

  @Test
  void aDirectoryThatHangsDelaysNoUserOfTheHostsFiles() {
    CompletableFuture<Identity> unlisted = users.identify(UNLISTED).toCompletableFuture();

    assertThat(List.of(atOnce(0), atOnce(DAEMON), atOnce(WORKER), atOnce(GUEST)))
        .extracting(Identity::role)
        .containsExactly(Role.OPERATOR, Role.OPERATOR, Role.WORKER, Role.READER);
    assertThat(unlisted).isNotDone();
    assertThat(directory).hasSize(1);
  }

  @Test
  void theOverflowIdOnlyReadsEvenAsAMemberOrAsTheDaemonsUser() {
    assertThat(atOnce(OVERFLOW).role()).isEqualTo(Role.READER);
    users = daemonOf(OVERFLOW);
    assertThat(atOnce(OVERFLOW).role()).isEqualTo(Role.READER);
    assertThat(atOnce(OVERFLOW).whyRefused().orElseThrow()).contains("user namespace", "init");
  }

  @Test
  void theAdviceFitsTheUserAndTheGroup() throws IOException {
    members("app");
    assertThat(atOnce(GUEST).whyRefused().orElseThrow())
        .contains("\"usermod -aG ring-daemon-workers guest\"");
    assertThat(atOnce(UNLISTED).whyRefused().orElseThrow())
        .contains("\"useradd --uid 61234 -G ring-daemon-workers NAME\"")
        .doesNotContain("usermod");
  }

  @Test
  void aRefusalIsANoticeUntilItRepeatsEvenANightLater() throws IOException {
    users.onRefusedWork(atOnce(GUEST));
    users.onRefusedWork(atOnce(GUEST));
    assertThat(level()).isEqualTo(Finding.Level.NOTICE);

    now += Duration.ofHours(25).toNanos();
    users.onRefusedWork(atOnce(GUEST));
    assertThat(level()).isEqualTo(Finding.Level.WARNING);

    members("guest");
    assertThat(atOnce(GUEST).role()).isEqualTo(Role.WORKER);
    assertThat(users.summary()).isEmpty();
  }
}
