package io.ringdaemon.daemon.config;

import io.ringdaemon.gossip.mesh.security.SecretFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** A value that is read, used, and never shown again. */
public record Secret(String text) {
  /** What stands in its place wherever a configuration is shown. */
  static final String HIDDEN = "<hidden>";

  /** The text of {@code file}, without a byte order mark. Fails with a SecretFileException. */
  public static String read(Path file) {
    byte[] bytes = SecretFile.text(file).getBytes(StandardCharsets.ISO_8859_1);
    return StrayCharacters.strip(new String(bytes, StandardCharsets.UTF_8));
  }

  public boolean isEmpty() {
    return text.isEmpty();
  }

  @Override
  public String toString() {
    return isEmpty() ? "" : HIDDEN;
  }
}
