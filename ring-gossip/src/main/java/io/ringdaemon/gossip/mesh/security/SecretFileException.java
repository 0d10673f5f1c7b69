package io.ringdaemon.gossip.mesh.security;

import io.ringdaemon.internal.Pem;
import java.nio.file.Path;

/** A file of certificates or keys can't be used. The message says which, where in it, and why. */
public final class SecretFileException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  SecretFileException(Path file, String what) {
    super(file + ": " + what);
  }

  SecretFileException(Pem.InvalidException invalid) {
    super(invalid.getMessage());
  }

  SecretFileException(Path file, int line, String what) {
    super(file + ":" + line + ": " + what);
  }
}
