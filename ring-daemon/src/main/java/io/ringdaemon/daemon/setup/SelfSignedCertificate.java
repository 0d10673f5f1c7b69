package io.ringdaemon.daemon.setup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * A certificate for HTTPS and its key, both in PEM. The JDK has no public way to make one, so this
 * writes the structure of RFC 5280, section 4.1, in DER.
 */
record SelfSignedCertificate(String certificate, String key) {
  /** Apple's systems refuse more than 825 days, even if the user trusts the certificate. */
  private static final Duration VALIDITY = Duration.ofDays(820);

  private static final String SUBJECT = "ring-daemon ";
  private static final String HOST_NAME = "[A-Za-z0-9][A-Za-z0-9-]*(\\.[A-Za-z0-9][A-Za-z0-9-]*)*";

  private static final int INTEGER = 0x02;
  private static final int BIT_STRING = 0x03;
  private static final int OCTET_STRING = 0x04;
  private static final int UTF8_STRING = 0x0c;
  private static final int UTC_TIME = 0x17;
  private static final int GENERALIZED_TIME = 0x18;
  private static final int SEQUENCE = 0x30;
  private static final int SET = 0x31;
  private static final int KEY_IDENTIFIER = 0x80;
  private static final int DNS_NAME = 0x82;
  private static final int IP_ADDRESS = 0x87;
  private static final int VERSION = 0xa0;
  private static final int EXTENSIONS = 0xa3;

  private static final byte[] ECDSA_WITH_SHA256 = der(SEQUENCE, oid("2a8648ce3d040302"));
  private static final byte[] COMMON_NAME = oid("550403");
  private static final byte[] SUBJECT_ALT_NAME = oid("551d11");
  private static final byte[] SUBJECT_KEY_ID = oid("551d0e");
  private static final byte[] AUTHORITY_KEY_ID = oid("551d23");
  private static final byte[] EXTENDED_KEY_USAGE = oid("551d25");
  private static final byte[] SERVER_AUTH = oid("2b06010505070301");

  static boolean isDnsName(String name) {
    return name.matches(HOST_NAME);
  }

  /** Whether this class has made {@code certificate}, in this release or an earlier one. */
  static boolean isOurs(X509Certificate certificate) {
    var subject = certificate.getSubjectX500Principal();
    return subject.equals(certificate.getIssuerX500Principal())
        && subject.getName().matches("CN=" + SUBJECT + "[\\p{XDigit}.:]+");
  }

  /** For the host with these names and this address, and for its loopback. */
  static SelfSignedCertificate create(List<String> names, InetAddress address, Instant now) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      KeyPair keys = generator.generateKeyPair();
      byte[] content = content(names, address, now, keys);
      Signature signer = Signature.getInstance("SHA256withECDSA");
      signer.initSign(keys.getPrivate());
      signer.update(content);
      byte[] signature = der(BIT_STRING, new byte[] {0}, signer.sign());
      return new SelfSignedCertificate(
          pem("CERTIFICATE", der(SEQUENCE, content, ECDSA_WITH_SHA256, signature)),
          pem("PRIVATE KEY", keys.getPrivate().getEncoded()));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has ECDSA", impossible);
    }
  }

  private static byte[] content(
      List<String> hostNames, InetAddress address, Instant now, KeyPair keys)
      throws GeneralSecurityException {
    byte[] commonName = der(UTF8_STRING, (SUBJECT + address.getHostAddress()).getBytes(US_ASCII));
    byte[] subject = der(SEQUENCE, der(SET, der(SEQUENCE, COMMON_NAME, commonName)));
    List<byte[]> all = new ArrayList<>();
    all.add(der(IP_ADDRESS, address.getAddress()));
    all.add(der(IP_ADDRESS, new byte[] {127, 0, 0, 1}));
    all.add(der(IP_ADDRESS, HexFormat.of().parseHex("00".repeat(15) + "01")));
    Stream.concat(hostNames.stream(), Stream.of("localhost"))
        .distinct()
        .forEach(name -> all.add(der(DNS_NAME, name.getBytes(US_ASCII))));
    byte[] names = der(SEQUENCE, all.toArray(byte[][]::new));
    // Without this, OpenSSL trusts only the first of several certificates for one address.
    byte[] keyId =
        Arrays.copyOf(
            MessageDigest.getInstance("SHA-256").digest(keys.getPublic().getEncoded()), 20);
    byte[] authority = der(SEQUENCE, der(KEY_IDENTIFIER, keyId));
    return der(
        SEQUENCE,
        der(VERSION, der(INTEGER, new byte[] {2})),
        der(INTEGER, new BigInteger(120, new SecureRandom()).setBit(120).toByteArray()),
        ECDSA_WITH_SHA256,
        subject,
        der(SEQUENCE, time(now.minus(Duration.ofDays(1))), time(now.plus(VALIDITY))),
        subject,
        keys.getPublic().getEncoded(),
        der(
            EXTENSIONS,
            der(
                SEQUENCE,
                der(SEQUENCE, SUBJECT_KEY_ID, der(OCTET_STRING, der(OCTET_STRING, keyId))),
                der(SEQUENCE, AUTHORITY_KEY_ID, der(OCTET_STRING, authority)),
                der(SEQUENCE, SUBJECT_ALT_NAME, der(OCTET_STRING, names)),
                der(SEQUENCE, EXTENDED_KEY_USAGE, der(OCTET_STRING, der(SEQUENCE, SERVER_AUTH))))));
  }

  private static byte[] time(Instant instant) {
    var time = instant.atOffset(ZoneOffset.UTC);
    boolean shortYear = time.getYear() < 2050;
    var format = DateTimeFormatter.ofPattern((shortYear ? "uu" : "uuuu") + "MMddHHmmss'Z'");
    return der(shortYear ? UTC_TIME : GENERALIZED_TIME, format.format(time).getBytes(US_ASCII));
  }

  private static byte[] oid(String hex) {
    return der(0x06, HexFormat.of().parseHex(hex));
  }

  /** A value of less than 64 KiB. */
  private static byte[] der(int tag, byte[]... parts) {
    var content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    var value = new ByteArrayOutputStream();
    value.write(tag);
    if (content.size() > 0xff) {
      value.write(0x82);
      value.write(content.size() >> 8);
    } else if (content.size() > 0x7f) {
      value.write(0x81);
    }
    value.write(content.size());
    value.writeBytes(content.toByteArray());
    return value.toByteArray();
  }

  private static String pem(String type, byte[] der) {
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
        .formatted(type, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der));
  }
}
