package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.HostName;
import io.ringdaemon.daemon.setup.SetupFiles.Entry;
import io.ringdaemon.daemon.setup.SetupFiles.Reader;
import io.ringdaemon.gossip.mesh.security.PemFile;
import io.ringdaemon.gossip.mesh.wire.Address;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The certificate that a host needs for HTTPS. One that is there is replaced only if {@code init}
 * has made it: any other is the operator's own.
 *
 * @param names the node's name, and those that the list of hosts has for it
 */
record HostCertificate(Path dir, List<String> names, InetAddress address) {
  static final String FILE = "http.pem";
  static final String KEY_FILE = "http-key.pem";
  private static final Duration RENEW_BEFORE = Duration.ofDays(30);

  static HostCertificate of(Path dir, String node, Address address, JoinToken cluster) {
    List<String> names = new ArrayList<>(List.of(node));
    names.addAll(HostAddresses.names(cluster.seeds(), address));
    names.addAll(HostAddresses.names(cluster.ring().voters(), address));
    names.replaceAll(name -> name.replaceFirst("\\.$", ""));
    names.removeIf(name -> !SelfSignedCertificate.isDnsName(name));
    return new HostCertificate(dir, names, address.ip());
  }

  /** New files if there are none, or if those of {@code init} expire soon or don't fit. */
  List<Entry> needed(Instant now) {
    boolean missing = !Files.exists(dir.resolve(FILE)) || !Files.exists(dir.resolve(KEY_FILE));
    return missing || (!isOperatorsOwn() && !fits(now)) ? create(now) : List.of();
  }

  List<Entry> create(Instant now) {
    List<String> all =
        Stream.concat(names.stream(), HostName.find().stream())
            .filter(SelfSignedCertificate::isDnsName)
            .toList();
    var made = SelfSignedCertificate.create(all, address, now);
    return List.of(
        new Entry(FILE, made.certificate(), Reader.EVERYONE),
        new Entry(KEY_FILE, made.key(), Reader.DAEMON));
  }

  boolean isOperatorsOwn() {
    try {
      return Files.exists(dir.resolve(FILE)) && !SelfSignedCertificate.isOurs(present());
    } catch (IllegalArgumentException unreadable) {
      return true;
    }
  }

  private X509Certificate present() {
    return PemFile.certificates(dir.resolve(FILE)).getFirst();
  }

  private boolean fits(Instant now) {
    X509Certificate certificate = present();
    List<String> listed = new ArrayList<>();
    try {
      Objects.requireNonNullElse(certificate.getSubjectAlternativeNames(), List.<List<?>>of())
          .forEach(name -> listed.add(String.valueOf(name.get(1))));
    } catch (CertificateParsingException damaged) {
      return false;
    }
    return certificate.getNotBefore().toInstant().isBefore(now)
        && certificate.getNotAfter().toInstant().isAfter(now.plus(RENEW_BEFORE))
        && listed.contains(address.getHostAddress())
        && listed.containsAll(names);
  }
}
