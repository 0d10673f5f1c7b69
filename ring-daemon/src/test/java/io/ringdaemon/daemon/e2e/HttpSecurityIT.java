package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.Stalls;
import io.ringdaemon.client.RingClient;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.gossip.mesh.security.TestCertificates;
import io.ringdaemon.gossip.mesh.security.Tls;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** https, accounts and the audit log of a real daemon, asked by real commands. */
@Tag("slow")
class HttpSecurityIT {
  private static final Duration START = Duration.ofMinutes(3);
  private static final int UNREACHABLE = 3;

  @TempDir Path folder;

  private record Ran(int code, String said) {
    void expect(int expected) {
      assertThat(code).as(said).isEqualTo(expected);
    }
  }

  private static Ran run(String... words) {
    Outcome outcome = Outcome.inRealTime(words);
    return new Ran(outcome.code(), outcome.err() + outcome.out());
  }

  /** Runs a command, again if it gave up on a daemon that stood still for 1.5 s. */
  private Ran answered(String... words) {
    return Stalls.callAgainIfStalled(
        Duration.ofMillis(500),
        () -> {
          Ran ran = run(words);
          assertThat(ran.code).as("%s", ran).isNotEqualTo(UNREACHABLE);
          return ran;
        });
  }

  @Test
  void rolesHoldOverHttpsAndTheAuditLogSaysWhoDidWhatAndAccountsAreReadAnew() throws Exception {
    TestCertificates authority = new TestCertificates(folder, "ours");
    Tls tls = authority.tls("node");
    Path accounts = folder.resolve("http.auth");
    Files.writeString(
        accounts, "reader token looker looker-0123456789\noperator token boss boss-0123456789ab\n");
    Path looker = Files.writeString(folder.resolve("looker"), "looker-0123456789\n");
    Path boss = Files.writeString(folder.resolve("boss"), "boss-0123456789ab\n");
    try (Cluster cluster = new Cluster(folder)) {
      DaemonProcess node =
          cluster.add(
              "one",
              DaemonProcess.freePort(),
              List.of(
                  "--set=server.tls_cert_path=" + tls.certificate(),
                  "--set=server.tls_key_path=" + tls.key(),
                  "--set=server.auth_file=" + accounts));
      String url = "--url=https://127.0.0.1:" + node.httpPort;
      String ca = "--ca-file=" + authority.authority();
      String asLooker = "--token-file=" + looker;
      String asBoss = "--token-file=" + boss;
      cluster.until(
          START,
          "it is ACTIVE",
          () -> run("ring", "default", url, ca, asLooker).said.contains("ACTIVE"));

      try (RingClient client =
          RingClient.builder("default")
              .daemon("https://127.0.0.1:" + node.httpPort)
              .caFile(authority.authority())
              .token("looker-0123456789")
              .connect()) {
        client.await(START);
        assertThat(client.owner("user-17").id()).isEqualTo("one");
      }
      answered("rings", url, ca).expect(1);
      Ran refused = answered("read-only", "default", "on", url, ca, asLooker);
      refused.expect(1);
      assertThat(refused.said).contains("looker has the role reader").contains("operator");
      answered("read-only", "default", "on", url, ca, asBoss).expect(0);
      answered("forget", "default", "one", "--yes", url, ca, asBoss).expect(0);
      cluster.until(
          START,
          "the last change is in the log",
          () -> Files.readString(node.log).contains("what=\"DELETE /api/v1/rings/"));
      String log = Files.readString(node.log);
      assertThat(log)
          .contains("who=\"looker\" role=reader by=token from=127.0.0.1 what=\"PUT /api/v1/rings/")
          .contains(
              "who=\"boss\" role=operator by=token from=127.0.0.1 what=\"DELETE /api/v1/rings/")
          .doesNotContain("boss-0123456789ab");
      answered("ring", "default", url, ca, asLooker).expect(0);

      Files.writeString(accounts, "operator token boss boss-0123456789ab\n");
      node.signal("HUP");
      cluster.until(START, "the reader is out", () -> run("rings", url, ca, asLooker).code == 1);
      answered("rings", url, ca, asBoss).expect(0);
    }
  }
}
