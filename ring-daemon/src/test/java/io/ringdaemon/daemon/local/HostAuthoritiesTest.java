package io.ringdaemon.daemon.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.mesh.security.TestCertificates;
import io.ringdaemon.internal.Pem;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The package test {@code test-restarts} shows that the packaged Java asks this class. */
@Tag("slow")
class HostAuthoritiesTest {
  private static String company;
  private static String other;

  @TempDir Path root;

  @BeforeAll
  static void makeAuthorities(@TempDir Path folder) throws Exception {
    company = Files.readString(new TestCertificates(folder, "company").authority());
    other = Files.readString(new TestCertificates(folder, "other").authority());
  }

  private Path file(String name) throws Exception {
    Files.createDirectories(root.resolve(name).getParent());
    return root.resolve(name);
  }

  private List<String> trusted() throws Exception {
    KeyStore store = HostAuthorities.read(root);
    List<String> names = new ArrayList<>();
    for (String alias : Collections.list(store.aliases())) {
      names.add(
          ((X509Certificate) store.getCertificate(alias)).getSubjectX500Principal().getName());
    }
    return names;
  }

  @Test
  void commentsAndADamagedCertificateDontHideTheOthers() throws Exception {
    String damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
    Files.writeString(
        file("etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"),
        "# Főtanúsítvány\n" + company + damaged + "\n# Other\n" + other);

    assertThat(trusted()).containsExactlyInAnyOrder("CN=company", "CN=other");
  }

  @Test
  void ofDebiansListForJavaOnlyWhatKeytoolHasAddedCounts() throws Exception {
    KeyStore list = KeyStore.getInstance("JKS");
    list.load(null, null);
    list.setCertificateEntry("company", new Pem("company", company).certificates().getFirst());
    list.setCertificateEntry("debian:other.pem", new Pem("other", other).certificates().getFirst());
    try (OutputStream out = Files.newOutputStream(file("etc/ssl/certs/java/cacerts"))) {
      list.store(out, "changeit".toCharArray());
    }

    assertThat(trusted()).containsExactly("CN=company");
  }

  @Test
  void aHostWithoutAListTrustsNobody() throws Exception {
    assertThat(trusted()).isEmpty();
  }
}
