package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.EmbeddedDaemon;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands and options in docs/security.md make daemons that all clients can use. */
@Tag("slow")
class SecurityRecipesIT {
  private static final Path PAGE = Programs.ROOT.resolve("docs/security.md");
  private static final Duration START = Duration.ofMinutes(3);
  private static final boolean ROOT = System.getProperty("user.name").equals("root");
  private static final String USER = ROOT ? "nobody" : System.getProperty("user.name");
  private static final String HOST = "127.0.0.5";

  /** With the strict checks that are the default since Python 3.13. */
  private static final String PYTHON =
      """
      import ssl, sys, urllib.request
      from ringdaemon import RingClient
      usual = ssl.create_default_context
      def strict(**options):
          context = usual(**options)
          context.verify_flags |= ssl.VERIFY_X509_STRICT
          return context
      ssl.create_default_context = strict
      RingClient("default", urls=sys.argv[1:], ca_file="ca.pem").wait(120)
      urllib.request.urlopen(sys.argv[1] + "/live", context=strict(cafile="ca.pem"))
      """;

  private static final String GO =
      """
      package main

      import ("context"; "crypto/tls"; "crypto/x509"; "log"; "os"; "ring-daemon.local/ringdaemon")

      func main() {
        pem, _ := os.ReadFile("ca.pem")
        roots := x509.NewCertPool()
        roots.AppendCertsFromPEM(pem)
        options := ringdaemon.Options{URLs: os.Args[1:], TLS: &tls.Config{RootCAs: roots}}
        ctx := context.Background()
        if err := ringdaemon.Follow(ctx, "default", options).Wait(ctx); err != nil {
          log.Fatal(err)
        }
      }
      """;

  @TempDir Path folder;

  /** For this test's folder, user and address. */
  private String adapted(String text) {
    return text.replace("/etc/ring-daemon", folder.resolve("etc").toString())
        .replace(" -g ring-daemon-workers", "")
        .replace("-o ring-daemon", "-o " + USER)
        .replace("10.0.0.5", HOST);
  }

  /** The page's first block of YAML that has this option. */
  private String yaml(String option) throws IOException {
    return Pattern.compile("(?s)```yaml\n(.*?)```")
        .matcher(Files.readString(PAGE))
        .results()
        .map(block -> adapted(block.group(1)))
        .filter(block -> block.contains(option))
        .findFirst()
        .orElseThrow();
  }

  private String shell(String... lines) throws Exception {
    String path = "PATH='%s':$PATH:/usr/local/go/bin\n".formatted(Programs.ROOT.resolve("scripts"));
    Path output = folder.resolve("output");
    Process process =
        new ProcessBuilder("timeout", "300", "sh", "-exc", path + String.join("\n", lines))
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    int code = process.waitFor();
    assertThat(code).as(Files.readString(output)).isZero();
    return Files.readString(output);
  }

  @Test
  void keysAccountsAndCertificatesWorkAsTheyAreWritten() throws Exception {
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.createDirectory(folder.resolve("etc"));
    shell(
        Docs.commands(PAGE).stream()
            .map(command -> adapted(command.text()))
            .filter(line -> !line.startsWith("who=") && !line.contains("systemctl"))
            .toArray(String[]::new));
    Path config =
        Files.writeString(folder.resolve("tls.yaml"), yaml("http.pem") + yaml("node.pem"));
    Files.writeString(folder.resolve("keys.yaml"), yaml("gossip.keys"));
    String check = "ring-daemon config check " + (ROOT ? "--as-user=nobody " : "");
    shell(check + "tls.yaml", check + "keys.yaml");

    try (Cluster cluster = EmbeddedDaemon.cluster(folder)) {
      int seed = DaemonProcess.freePort();
      DaemonProcess one = start(cluster, "one", config, seed, seed);
      start(cluster, "two", config, DaemonProcess.freePort(), seed);
      String url = "https://127.0.0.1:" + one.httpPort;
      String ring = "curl -sS --noproxy '*' --cacert ca.pem " + url + "/api/v1/rings/default";
      cluster.until(
          START, "both are in the ring", () -> shell(ring + " || true").contains("\"id\":\"two\""));

      String forget = ring + "/instances/none -X DELETE";
      assertThat(shell(forget)).contains("\"status\":401");
      assertThat(shell(forget + " -u anybody:$(cat etc/operator.token)"))
          .contains("\"status\":404");
      Files.writeString(folder.resolve("client.py"), PYTHON);
      Files.writeString(folder.resolve("client.go"), GO);
      Path clients = Programs.ROOT.resolve("docs/clients");
      shell(
          "PYTHONPATH='%s' python3 -B client.py %s".formatted(clients.resolve("python"), url),
          "go mod init example",
          "go mod edit -require ring-daemon.local/ringdaemon@v0.0.0 -replace 'ring-daemon.local/ringdaemon=%s'"
              .formatted(clients.resolve("go")),
          "go run client.go " + url);
      assertThat(Files.readString(one.log)).doesNotContain("can read the secrets");
    }
  }

  private static DaemonProcess start(Cluster cluster, String name, Path config, int port, int seed)
      throws IOException {
    return cluster.add(
        name,
        port,
        List.of(
            "--config.file=" + config,
            "--bind=" + HOST + ":" + port,
            "--join=" + HOST + ":" + seed));
  }
}
