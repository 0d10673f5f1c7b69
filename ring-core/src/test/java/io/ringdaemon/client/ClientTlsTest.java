package io.ringdaemon.client;

import static io.ringdaemon.client.TestViews.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.client.internal.Certificates;
import io.ringdaemon.client.internal.ClientKind;
import io.ringdaemon.client.internal.DaemonAddress;
import io.ringdaemon.client.internal.DaemonFinder;
import io.ringdaemon.client.internal.DaemonTransport;
import io.ringdaemon.internal.Pem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A daemon on loopback that serves only TLS, with a certificate that it has signed itself. */
@Timeout(120)
@Tag("slow")
class ClientTlsTest {
  private static final String PASSWORD = "changeit";

  @TempDir static Path folder;

  private final Map<String, String> variables = new HashMap<>();
  private TestDaemon daemon;
  private SSLContext context;

  @BeforeAll
  static void makeCertificates() throws Exception {
    for (String name : List.of("daemon", "client")) {
      Path file = folder.resolve(name + ".jks");
      List<String> command = new ArrayList<>();
      command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
      command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-genkeypair", "-keyalg", "EC"));
      command.addAll(List.of("-dname", "CN=" + name, "-alias", name, "-storetype", "JKS"));
      command.addAll(
          List.of("-keystore", file.toString(), "-storepass", PASSWORD, "-keypass", PASSWORD));
      Process keytool = new ProcessBuilder(command).redirectErrorStream(true).start();
      byte[] said = keytool.getInputStream().readAllBytes();
      assertThat(keytool.waitFor()).as(new String(said, StandardCharsets.UTF_8)).isZero();
      KeyStore store = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
      write(name + ".pem", "CERTIFICATE", store.getCertificate(name).getEncoded());
      write(name + ".key", "PRIVATE KEY", store.getKey(name, PASSWORD.toCharArray()).getEncoded());
    }
  }

  private static void write(String name, String label, byte[] bytes) throws IOException {
    Files.writeString(
        folder.resolve(name),
        "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
            .formatted(label, Base64.getMimeEncoder().encodeToString(bytes)));
  }

  @BeforeEach
  void listen() throws Exception {
    context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {
          Certificates.showing(folder.resolve("daemon.pem"), folder.resolve("daemon.key"))
        },
        new TrustManager[] {Certificates.trusting(folder.resolve("client.pem"))},
        null);
    daemon =
        new TestDaemon(
            call -> call.reply(200, call.socket() instanceof SSLSocket ? "tls" : "plain"));
    daemon.useTls(Optional.of(context), false);
    variables.put("RING_DAEMON_URL", daemon.url());
  }

  @AfterEach
  void close() throws IOException {
    daemon.close();
  }

  private void set(String variable, String file) {
    variables.put(variable, folder.resolve(file).toString());
  }

  private DaemonAddress find() throws IOException {
    return new DaemonFinder(ClientKind.APPLICATION, variables, folder).find().get(0);
  }

  private static String ask(DaemonAddress address) throws IOException {
    try (DaemonTransport transport = new DaemonTransport(address)) {
      var call = new DaemonTransport.Call("GET", "/", "*/*", "", false, LIMIT, LIMIT);
      return new String(transport.send(call).body(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void aClientUsesTlsForAsLongAsTheDaemonDemandsIt() throws IOException {
    DaemonAddress address = find();
    assertThat(ask(address)).isEqualTo("tls");
    daemon.useTls(Optional.empty(), false);
    assertThatThrownBy(() -> ask(address)).isInstanceOf(IOException.class);
    assertThat(ask(address)).isEqualTo("plain");
  }

  @Test
  void withACaTheCertificateIsChecked() throws IOException {
    set("RING_DAEMON_CA_FILE", "daemon.pem");
    assertThat(ask(find())).isEqualTo("tls");
    set("RING_DAEMON_CA_FILE", "client.pem");
    assertThatThrownBy(() -> ask(find())).isInstanceOf(SSLException.class);

    DaemonFinder explicit = new DaemonFinder(ClientKind.APPLICATION, variables, folder);
    explicit.caFile(folder.resolve("daemon.pem"));
    assertThat(ask(explicit.find().get(0))).isEqualTo("tls");
  }

  @Test
  void aUrlWithHttpsIsAlwaysChecked() {
    variables.put("RING_DAEMON_URL", daemon.url().replace("http:", "https:"));
    assertThatThrownBy(() -> ask(find())).isInstanceOf(SSLException.class);
  }

  @Test
  void aClientCertificateComesFromTheEnvironment() throws IOException {
    daemon.useTls(Optional.of(context), true);
    assertThatThrownBy(() -> ask(find())).isInstanceOf(IOException.class);
    set("RING_DAEMON_CERT_FILE", "client.pem");
    set("RING_DAEMON_KEY_FILE", "client.key");
    assertThat(ask(find())).isEqualTo("tls");
    set("RING_DAEMON_KEY_FILE", "daemon.pem");
    assertThatThrownBy(this::find).hasMessageContaining("daemon.pem: holds no private key");
  }

  @Test
  void certificatesAndKeysAreReadInEveryFormThatIsInUse() throws Exception {
    String certificate = Files.readString(folder.resolve("client.pem"));
    String key = Files.readString(folder.resolve("client.key"));
    Certificate expected =
        KeyStore.getInstance(folder.resolve("client.jks").toFile(), PASSWORD.toCharArray())
            .getCertificate("client");
    byte[] pkcs7 =
        CertificateFactory.getInstance("X.509")
            .generateCertPath(List.of(expected))
            .getEncoded("PKCS7");
    Path file = folder.resolve("form");
    for (byte[] form :
        List.of(
            expected.getEncoded(),
            pkcs7,
            certificate
                .replace(" CERTIFICATE", " X509 CERTIFICATE")
                .getBytes(StandardCharsets.UTF_8),
            certificate.indent(2).getBytes(StandardCharsets.UTF_8),
            (key + certificate).getBytes(StandardCharsets.UTF_8))) {
      var trust = (X509TrustManager) Certificates.trusting(Files.write(file, form));
      assertThat(trust.getAcceptedIssuers()).containsExactly((X509Certificate) expected);
    }

    PrivateKey plain = new Pem("key", key).privateKey();
    String other = Files.readString(folder.resolve("daemon.key"));
    for (String form :
        List.of(
            certificate + key,
            key.indent(2),
            "KEY=" + key.replaceAll("\\s+", " "),
            other.replace("PRIVATE", "EC PRIVATE") + key,
            other.replaceAll("(?m)^", "# ") + key,
            key + "-----BEGIN CERTIFICATE-----\n")) {
      assertThat(new Pem("key", form).privateKey()).isEqualTo(plain);
    }
  }
}
