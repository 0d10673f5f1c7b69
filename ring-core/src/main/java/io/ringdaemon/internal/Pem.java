package io.ringdaemon.internal;

import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.KeySpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads certificates and private keys in PEM (RFC 7468). Errors name the line. Text outside of
 * blocks is ignored. Keys must not be encrypted: PKCS #8 with RSA, EC or Ed25519, or PKCS #1. Netty
 * reads PEM too, but its errors name no line.
 */
public final class Pem {
  private static final String BEGIN = "-----BEGIN ";
  private static final String END = "-----END ";
  private static final String CERTIFICATE = "CERTIFICATE";
  private static final String KEY = "PRIVATE KEY";
  private static final String DASHES = "-----";

  private record Block(String label, int line, String base64) {}

  /** Finds a key whose line breaks were lost, as in an environment variable. */
  private static final Pattern KEY_ANYWHERE =
      Pattern.compile(BEGIN + KEY + DASHES + "([^-]*)" + END + KEY + DASHES);

  /**
   * A text can't be used. The message begins with the file's name, and the line if there is one.
   */
  public static final class InvalidException extends Exception {
    private static final long serialVersionUID = 1;

    private InvalidException(String file, String what) {
      super(file + ": " + what);
    }

    private InvalidException(String file, int line, String what) {
      this(file + ":" + line, what);
    }
  }

  private final String file;
  private final String text;

  /** {@code file} is only named in errors. */
  public Pem(String file, String text) {
    this.file = file;
    this.text = text;
  }

  /** All certificates, at least one, in their order. */
  public List<X509Certificate> certificates() throws InvalidException {
    List<X509Certificate> found = new ArrayList<>();
    for (Block block : blocks()) {
      if (block.label.equals(CERTIFICATE)) {
        found.add(certificate(block));
      }
    }
    if (found.isEmpty()) {
      throw new InvalidException(
          file, "holds no certificate (" + BEGIN + CERTIFICATE + DASHES + ")");
    }
    return found;
  }

  /** The first private key. */
  public PrivateKey privateKey() throws InvalidException {
    try {
      return keyInBlocks();
    } catch (InvalidException invalid) {
      return keyAnywhere().orElseThrow(() -> invalid);
    }
  }

  private Optional<PrivateKey> keyAnywhere() {
    Matcher found = KEY_ANYWHERE.matcher(text);
    try {
      return found.find() ? key(Base64.getMimeDecoder().decode(found.group(1))) : Optional.empty();
    } catch (IllegalArgumentException notBase64) {
      return Optional.empty();
    }
  }

  private PrivateKey keyInBlocks() throws InvalidException {
    for (Block block : blocks()) {
      if (block.label.equals(KEY)) {
        return key(decoded(block))
            .orElseThrow(() ->
                new InvalidException(file, block.line, "not a private key of RSA, EC or Ed25519"));
      }
      Optional<PrivateKey> rsa =
          block.label.equals("RSA " + KEY) && !block.base64.contains("ENCRYPTED")
              ? key(asPkcs8(decoded(block)))
              : Optional.empty();
      if (rsa.isPresent()) {
        return rsa.get();
      }
      if (block.label.equals("ENCRYPTED " + KEY)) {
        throw new InvalidException(
            file,
            block.line,
            "the key has a passphrase: take it off with openssl pkcs8 -in OLD -out NEW");
      }
      if (block.label.endsWith(KEY)) {
        throw new InvalidException(
            file,
            block.line,
            "expected a key in PKCS #8: openssl pkcs8 -topk8 -nocrypt -in OLD -out NEW makes one");
      }
    }
    throw new InvalidException(file, "holds no private key (" + BEGIN + KEY + DASHES + ")");
  }

  /** Helm writes a key of RSA only as PKCS #1. PKCS #8 adds a version and the algorithm's name. */
  private static byte[] asPkcs8(byte[] pkcs1) {
    byte[] versionAndRsa = HexFormat.of().parseHex("020100300d06092a864886f70d0101010500");
    int length = versionAndRsa.length + 4 + pkcs1.length;
    return ByteBuffer.allocate(4 + length)
        .putShort((short) 0x3082) // a sequence, with a length of two bytes
        .putShort((short) length)
        .put(versionAndRsa)
        .putShort((short) 0x0482) // a string of bytes, with such a length
        .putShort((short) pkcs1.length)
        .put(pkcs1)
        .array();
  }

  private X509Certificate certificate(Block block) throws InvalidException {
    try {
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(decoded(block)));
    } catch (CertificateException e) {
      throw new InvalidException(file, block.line, "not a certificate: " + e.getMessage());
    }
  }

  private static Optional<PrivateKey> key(byte[] pkcs8) {
    KeySpec bytes = new PKCS8EncodedKeySpec(pkcs8);
    for (String algorithm : List.of("RSA", "EC", "Ed25519")) {
      try {
        return Optional.of(KeyFactory.getInstance(algorithm).generatePrivate(bytes));
      } catch (GeneralSecurityException e) {
        // the next kind may be the one
      }
    }
    return Optional.empty();
  }

  private List<Block> blocks() throws InvalidException {
    List<Block> blocks = new ArrayList<>();
    String label = "";
    int began = 0;
    StringBuilder base64 = new StringBuilder();
    int number = 0;
    for (String line : text.lines().map(String::strip).toList()) {
      number++;
      if (line.startsWith(BEGIN) && line.endsWith(DASHES)) {
        if (!label.isEmpty()) {
          throw new InvalidException(file, number, "expected " + END + label + DASHES);
        }
        label = line.substring(BEGIN.length(), line.length() - DASHES.length());
        began = number;
        base64.setLength(0);
      } else if (!label.isEmpty() && line.equals(END + label + DASHES)) {
        blocks.add(new Block(label, began, base64.toString()));
        label = "";
      } else if (!label.isEmpty()) {
        base64.append(line);
      }
    }
    if (!label.isEmpty()) {
      throw new InvalidException(file, began, BEGIN + label + DASHES + " has no end");
    }
    return blocks;
  }

  private byte[] decoded(Block block) throws InvalidException {
    try {
      return Base64.getDecoder().decode(block.base64);
    } catch (IllegalArgumentException e) {
      throw new InvalidException(file, block.line, "not base64 between BEGIN and END");
    }
  }
}
