package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ringdaemon.daemon.cli.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DaemonUserTest {
  private static final String UNIT =
      """
      ExecStart={ path=/usr/bin/ring-daemon ; argv[]=/usr/bin/ring-daemon run --config.file=/srv/ring.yaml ; pid=0 }
      WorkingDirectory=
      User=nobody
      Group=
      SupplementaryGroups=root adm
      ProtectHome=no
      PrivateTmp=yes
      """;

  @TempDir Path folder;

  private Path file(String name, String mode, String text) throws IOException {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    mode(folder, "rwxr-xr-x");
    return mode(Files.writeString(folder.resolve(name), text), mode);
  }

  private static Path mode(Path path, String mode) throws IOException {
    return Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
  }

  private static Outcome check(Path file, String user) {
    return Outcome.of("config", "check", file.toString(), "--as-user=" + user);
  }

  @Test
  void theServicesUserCountsOnlyForTheServicesFiles() {
    DaemonConfig own = ConfigFiles.read(folder, "data_dir: /srv/data");
    assertThat(
            DaemonUser.ofUnit(UNIT, Path.of("/root/.ansible/source"), ConfigFiles.read(folder, ""))
                .map(DaemonUser::place))
        .contains(DaemonUser.Place.STAGED);
    Path usual = Path.of("/etc/ring-daemon/next.yaml");
    var user =
        new DaemonUser(
            "nobody",
            "",
            List.of("root", "adm"),
            List.of(Path.of("/tmp"), Path.of("/var/tmp")),
            Path.of("/"),
            DaemonUser.Place.INSTALLED);

    assertThat(DaemonUser.ofUnit(UNIT, usual, own)).contains(user);
    assertThat(DaemonUser.ofUnit(UNIT, Path.of("/srv/ring.yaml"), own)).contains(user);
    assertThat(DaemonUser.ofUnit(UNIT, Path.of("/srv/other.yaml"), own)).isEmpty();
    assertThat(DaemonUser.ofUnit(UNIT.replace("nobody", ""), usual, own)).isEmpty();
  }

  @Test
  void everyKindOfFileIsNeededIfItsOptionIsInUse() {
    String yaml =
        """
        server: {auth_file: a, tls_cert_path: b, tls_key_path: c, tls_client_ca_path: "d,e"}
        memberlist: {encryption_keys_file: f, tls_ca_path: unused}
        jobs: {on_failure: [{command: [./g]}]}
        ha: {enabled: false, kvstore: {store: consul, consul: {acl_token_file: unused}}}
        rings:
          one:
            kvstore:
              store: etcd
              etcd: {endpoints: ["127.0.0.1:1"], username: u, password_file: h, tls_enabled: true, tls_cert_path: i, tls_key_path: j, tls_ca_path: k}
              consul: {acl_token_file: unused}
            checks: [{exec: [./l]}, {exec: [unused]}]
            leader_election: {on_leader_start: [{command: [./m]}], on_leader_stop: [{command: [./n]}]}
        partition_rings:
          two: {ring: one, kvstore: {store: consul, consul: {acl_token_file: o, tls_ca_path: unused}}}
        """;

    assertThat(NeededFile.of(ConfigFiles.read(folder, yaml)))
        .extracting(needed -> needed.path().getFileName().toString())
        .containsExactlyInAnyOrder("abcdefghijklmno".split(""));
  }

  @Test
  void whatOnlyRootCanUseIsReportedWithTheFix() throws IOException {
    Path accounts = file("http.auth", "rw-------", "reader anonymous");
    Path closed = mode(Files.createDirectory(folder.resolve("closed")), "rwx------");
    Path keys = file("closed/keys", "rw-r--r--", Outcome.of("keygen").out());
    Path link = Files.createSymbolicLink(folder.resolve("keys"), keys);
    Path probe = file("probe", "rwxr--r--", "");
    Path config =
        file(
            "ring.yaml",
            "rw-r-----",
            "{server: {auth_file: %s}, memberlist: {encryption_keys_file: %s}, rings: {a: {checks: [{exec: [%s]}]}}}"
                .formatted(accounts, link, probe));

    Outcome refused = check(config, "nobody");

    assertThat(refused.code()).isEqualTo(2);
    assertThat(refused.out()).isEmpty();
    assertThat(refused.err())
        .contains(
            "configuration: %s: user nobody may not read it".formatted(config),
            "server: %s: user nobody may not read it: chown nobody %s"
                .formatted(accounts, accounts),
            "memberlist: %s: user nobody may not enter %s:".formatted(link, closed),
            "rings.a.checks: %s: user nobody may not run it".formatted(probe));
    assertThat(Outcome.of("config", "check", config.toString()).code()).isZero();

    var nobody =
        folder.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
    for (Path path : List.of(config, accounts, closed, probe)) {
      Files.setOwner(path, nobody);
    }
    assertThat(check(config, "nobody").out()).isEqualTo(config + ": OK\n");
    Outcome unknown = check(config, "no-such-user");
    assertThat(unknown.code()).isEqualTo(2);
    assertThat(unknown.err()).contains("Can't check", "no-such-user");
  }

  @Test
  void theUnitsGroupsHiddenFoldersAndDirectoryCount() throws IOException {
    Path file = file("ring.yaml", "rw-r-----", "");
    file("http.auth", "rw-r-----", "");
    DaemonConfig config =
        ConfigFiles.read(
            Files.createDirectory(folder.resolve("other")), "server: {auth_file: http.auth}");
    List<String> groups = List.of("root");

    new DaemonUser("nobody", "", groups, List.of(), folder, DaemonUser.Place.INSTALLED)
        .refuseUnusable(List.of(file), config);
    var confined =
        new DaemonUser(
            "nobody", "", groups, List.of(folder), Path.of("/"), DaemonUser.Place.INSTALLED);
    assertThatThrownBy(() -> confined.refuseUnusable(List.of(file), config))
        .hasMessageContainingAll(
            "ring.yaml: systemd hides " + folder,
            "server: http.auth: the daemon looks for it in /:");
  }

  @Test
  void aStagedFileNeedNotBeReadableButWhatItNamesMust() throws IOException {
    Path accounts = file("http.auth", "rw-------", "reader anonymous");
    mode(Files.createDirectory(folder.resolve("staging")), "rwx------");
    Path staged =
        file("staging/source", "rw-------", "server: {auth_file: %s}".formatted(accounts));

    assertThat(check(staged, "nobody").err())
        .contains("server: " + accounts)
        .doesNotContain("configuration:");
    mode(accounts, "rw-r--r--");
    assertThat(check(staged, "nobody").code()).isZero();
  }
}
