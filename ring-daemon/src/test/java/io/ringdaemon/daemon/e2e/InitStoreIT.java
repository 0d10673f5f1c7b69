package io.ringdaemon.daemon.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.FreePorts;
import io.ringdaemon.Processes;
import io.ringdaemon.daemon.cli.Outcome;
import io.ringdaemon.daemon.harness.DaemonLog;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Requests;
import io.ringdaemon.store.TestCertificate;
import io.ringdaemon.store.etcd.EtcdServer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** From two empty directories to a cluster in an etcd that wants TLS and a client certificate. */
@Tag("slow")
@Tag("alone")
class InitStoreIT {
  private static final String PROGRAM = Programs.ROOT.resolve("scripts/ring-daemon").toString();

  @TempDir Path folder;

  private final int ports = FreePorts.run(4);
  private final List<Process> daemons = new ArrayList<>();

  @AfterEach
  void stop() throws IOException {
    daemons.forEach(Processes::kill);
    DaemonLog.assertNoExceptionBelow(folder);
  }

  private Path dir(int host) {
    return folder.resolve("host-" + host);
  }

  private String url(int host) {
    return "http://127.0.0.1:" + (ports + 2 + host);
  }

  private String[] init(int host, String... options) {
    List<String> args = new ArrayList<>(List.of("init", "--dir=" + dir(host)));
    args.add("--address=127.0.0.1:" + (ports + host));
    args.add("--http-port=" + (ports + 2 + host));
    args.add("--node-name=host-" + host);
    args.addAll(List.of(options));
    return args.toArray(String[]::new);
  }

  /** As a process, because it reads standard input. */
  private Outcome join(String input) throws Exception {
    List<String> command = new ArrayList<>(List.of(PROGRAM));
    command.addAll(List.of(init(1, "--join")));
    Path out = folder.resolve("out");
    Path err = folder.resolve("err");
    int code =
        new ProcessBuilder(command)
            .redirectInput(Files.writeString(folder.resolve("in"), input).toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start()
            .waitFor();
    return new Outcome(code, Files.readString(out), Files.readString(err));
  }

  private void start(int host) throws IOException {
    String config = "--config.file=" + dir(host).resolve("ring-daemon.yaml");
    daemons.add(
        new ProcessBuilder(PROGRAM, "run", config, "--set=locks.enabled=true")
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve(host + ".log").toFile())
            .start());
    await(host, () -> ask(host, "leader").code() == 0);
  }

  private Outcome ask(int host, String... command) {
    List<String> args = new ArrayList<>(List.of(command));
    args.add("--url=" + url(host));
    args.add("--token-file=" + dir(host).resolve("operator.token"));
    return Outcome.inRealTime(args.toArray(String[]::new));
  }

  private String put(int host, String path) throws Exception {
    String token = Files.readString(dir(host).resolve("worker.token")).strip();
    var request =
        HttpRequest.newBuilder(URI.create(url(host) + path))
            .header("Authorization", "Bearer " + token);
    return Requests.send(request, "PUT", "").body();
  }

  private String acquireLock(int host) throws Exception {
    String session = put(host, "/v1/session/create").replaceAll("(?s).*\"([-\\w]{36})\".*", "$1");
    return put(host, "/v1/kv/lock?acquire=" + session).strip();
  }

  private void await(int host, Callable<Boolean> condition) {
    try {
      Awaitility.await()
          .atMost(Duration.ofMinutes(3))
          .pollInterval(Duration.ofMillis(300))
          .until(condition);
    } catch (RuntimeException late) {
      throw new AssertionError(
          ask(host, "status") + DaemonProcess.tail("host", folder.resolve(host + ".log")), late);
    }
  }

  @Test
  void aSecondHostNeedsOnlyTheToken() throws Exception {
    TestCertificate made = TestCertificate.make(folder, "etcd.test");
    // A bundle, so that the token has several lines.
    Path ca = Files.writeString(folder.resolve("ca.pem"), Files.readString(made.cert()).repeat(4));
    try (EtcdServer etcd =
        EtcdServer.startAs(
            "https",
            folder,
            "--cert-file=" + made.cert(),
            "--key-file=" + made.key(),
            "--client-cert-auth",
            "--trusted-ca-file=" + ca)) {
      String store = "--store=etcd://" + etcd.endpoint();
      String[] first =
          init(
              0,
              store,
              "--store-ca=" + ca,
              "--store-cert=" + made.cert(),
              "--store-key=" + made.key(),
              "--store-server-name=etcd.test");
      Awaitility.await("etcd has started")
          .atMost(Duration.ofMinutes(2))
          .until(() -> Files.readString(folder.resolve("etcd.log")).contains("ready to serve"));
      assertThat(Outcome.of(init(0, store)).err()).contains("If the store uses TLS");
      assertThat(Outcome.of(init(0, store, "--store-tls")).err()).contains("certification path");
      assertThat(Outcome.of(init(0, store, "--store-ca=" + ca)).err()).contains("--store-cert");
      assertThat(dir(0)).doesNotExist();
      Outcome begun = Outcome.of(first);
      assertThat(begun.out()).as(begun.err()).contains("all 2 lines");
      assertThat(join(begun.out()).err()).contains("No daemon has written its address");
      assertThat(dir(1)).doesNotExist();

      start(0);
      Outcome joined = join(begun.out());
      assertThat(joined.code()).as(joined.err()).isZero();
      start(1);

      Path key = dir(1).resolve("store-key.pem");
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
          .isEqualTo("rw-------");
      assertThat(Outcome.of("init", "--print-token", "--dir=" + dir(1)))
          .isEqualTo(Outcome.of("init", "--print-token", "--dir=" + dir(0)));
      await(1, () -> ask(1, "members").out().contains("host-0"));
      await(1, () -> ask(1, "status").code() == 0);
      assertThat(acquireLock(0)).isEqualTo("true");
      assertThat(acquireLock(1)).isEqualTo("false");
    }
  }
}
