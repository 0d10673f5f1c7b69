package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.config.HttpFiles;
import io.ringdaemon.daemon.local.RealThreads;
import io.ringdaemon.gossip.mesh.security.WatchedFiles;
import io.ringdaemon.metrics.Metrics;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HttpCredentialsTest {
  @TempDir Path folder;

  @BeforeEach
  void everyUserCanEnterTheFolder() throws Exception {
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private List<String> alerts(String mode) throws Exception {
    Path file = folder.resolve("gossip.keys");
    Files.writeString(file, "secret");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
    HttpCredentials credentials =
        new HttpCredentials(
            Defaults.CONFIG.server().files(),
            () -> Set.of(file),
            RealThreads.INSTANCE,
            Metrics.noop());
    try {
      return credentials.alerts(Instant.EPOCH);
    } finally {
      credentials.stop();
    }
  }

  private static HttpFiles accounts(Path file) {
    return new HttpFiles(Optional.empty(), Optional.of(file));
  }

  @Test
  void whoeverDependsOnTheAccountsHearsOfNewOnes() throws Exception {
    Path one = Files.writeString(folder.resolve("one"), "reader anonymous\n");
    Path other = Files.writeString(folder.resolve("other"), "reader anonymous\n");
    AtomicInteger changes = new AtomicInteger();
    HttpCredentials credentials =
        new HttpCredentials(accounts(one), Set::of, RealThreads.INSTANCE, Metrics.noop());
    try {
      credentials.listen(changes::incrementAndGet);
      credentials.use(WatchedFiles.read(accounts(one)));
      assertThat(changes).as("the same").hasValue(0);
      credentials.use(WatchedFiles.read(accounts(other)));
      assertThat(changes).hasValue(1);
    } finally {
      credentials.stop();
    }
  }

  @Test
  void accountsThatAreEditedAreInUseAfterTheNextCheck() throws Exception {
    Path file = Files.writeString(folder.resolve("accounts"), "reader anonymous\n");
    AtomicInteger changes = new AtomicInteger();
    HttpCredentials credentials =
        new HttpCredentials(accounts(file), Set::of, RealThreads.INSTANCE, Metrics.noop());
    try {
      credentials.listen(changes::incrementAndGet);
      for (int i = 1; i <= 3; i++) {
        Files.writeString(file, "reader anonymous\nreader certificate c" + i + "\n");
        credentials.check();
        assertThat(changes).hasValue(i);
      }
    } finally {
      credentials.stop();
    }
  }

  /** A kubelet changes a secret by turning a link to another directory. */
  @Test
  void accountsBehindALinkAreReadAgain() throws Exception {
    String previous = "worker token a previous-0123456789\n";
    Path first = Files.createDirectory(folder.resolve("first"));
    Path second = Files.createDirectory(folder.resolve("second"));
    Files.writeString(first.resolve("auth"), previous);
    Files.writeString(second.resolve("auth"), previous + "worker token a new-0123456789abc\n");
    Path data = Files.createSymbolicLink(folder.resolve("..data"), first);
    Path file = Files.createSymbolicLink(folder.resolve("auth"), data.resolve("auth"));
    HttpCredentials credentials =
        new HttpCredentials(accounts(file), Set::of, RealThreads.INSTANCE, Metrics.noop());
    try {
      Files.delete(data);
      Files.createSymbolicLink(data, second);
      credentials.check();
      assertThat(credentials.accounts().toString()).startsWith("2 tokens");
    } finally {
      credentials.stop();
    }
  }

  /** As {@code mv} or {@code cp -p} do it: with its old date. */
  @Test
  void aFileThatIsPutBackAsItWasIsMended() throws Exception {
    Path file = Files.writeString(folder.resolve("accounts"), "reader anonymous\n");
    FileTime date = Files.getLastModifiedTime(file);
    HttpCredentials credentials =
        new HttpCredentials(accounts(file), Set::of, RealThreads.INSTANCE, Metrics.noop());
    try {
      Files.writeString(file, "nonsense");
      credentials.check();
      assertThat(credentials.alerts(Instant.EPOCH))
          .singleElement()
          .asString()
          .contains("fix the file");
      Files.writeString(file, "reader anonymous\n");
      Files.setLastModifiedTime(file, date);
      credentials.check();
      assertThat(credentials.alerts(Instant.EPOCH)).isEmpty();
    } finally {
      credentials.stop();
    }
  }

  @Test
  void theAlertAboutAReadableSecretFollowsItsPermissions() throws Exception {
    Path file = Files.writeString(folder.resolve("gossip.keys"), "secret");
    HttpCredentials credentials =
        new HttpCredentials(
            Defaults.CONFIG.server().files(),
            () -> Set.of(file),
            RealThreads.INSTANCE,
            Metrics.noop());
    try {
      for (String mode : List.of("rw-r--r--", "rw-------", "rw-r--r--")) {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
        credentials.check();
        assertThat(credentials.alerts(Instant.EPOCH)).hasSize(mode.endsWith("r--") ? 1 : 0);
      }
    } finally {
      credentials.stop();
    }
  }

  @Test
  void aSecretThatEveryUserCanReadIsAnAlert() throws Exception {
    assertThat(alerts("rw-r--r--")).singleElement().asString().contains("gossip.keys", "chmod o-r");
    assertThat(alerts("rw-r-----")).isEmpty();
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-x---"));
    assertThat(alerts("rw-r--r--")).isEmpty();
  }
}
