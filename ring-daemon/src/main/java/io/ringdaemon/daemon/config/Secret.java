package io.ringdaemon.daemon.config;

import io.ringdaemon.gossip.mesh.security.SecretFile;
import java.nio.file.Path;

/** A value that is read, used, and never shown again. */
public record Secret(String text) {
  /** What stands in its place wherever a configuration is shown. */
  static final String HIDDEN = "<hidden>";

  /** The text of {@code file}. Fails with a SecretFileException. */
  public static String read(Path file) {
    return StrayCharacters.strip(SecretFile.text(file));
  }

  public boolean isEmpty() {
    return text.isEmpty();
  }

  @Override
  public String toString() {
    return isEmpty() ? "" : HIDDEN;
  }
}
