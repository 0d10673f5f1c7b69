package io.ringdaemon.gossip.mesh.security;

import io.ringdaemon.internal.Pem;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;

/** Reads a {@link SecretFile} as {@link Pem}, or throws a {@link SecretFileException}. Blocks. */
public final class PemFile {
  private PemFile() {}

  /** All certificates of a file, at least one, in their order. */
  public static List<X509Certificate> certificates(Path file) {
    try {
      return read(file).certificates();
    } catch (Pem.InvalidException invalid) {
      throw new SecretFileException(invalid);
    }
  }

  public static PrivateKey privateKey(Path file) {
    try {
      return read(file).privateKey();
    } catch (Pem.InvalidException invalid) {
      throw new SecretFileException(invalid);
    }
  }

  private static Pem read(Path file) {
    return new Pem(file.toString(), SecretFile.text(file));
  }
}
