package io.ringdaemon.gossip.mesh.security;

import io.ringdaemon.gossip.text.UnicodeText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;

/** Reads a small text file, or says why it can't. Blocks. */
public final class SecretFile {
  private static final int MAX_BYTES = 1 << 20;

  private SecretFile() {}

  /** The text of a file of at most 1 MiB. */
  public static String text(Path file) {
    try {
      if (Files.isDirectory(file)) {
        throw new SecretFileException(file, "expected a file, this is a directory");
      }
      byte[] bytes;
      try (InputStream in = Files.newInputStream(file)) {
        bytes = in.readNBytes(MAX_BYTES + 1); // a device may have no end
      }
      if (bytes.length > MAX_BYTES) {
        throw new SecretFileException(file, "expected at most 1 MiB");
      }
      return UnicodeText.of(bytes);
    } catch (UnicodeText.NotTextException notText) {
      throw new SecretFileException(file, String.valueOf(notText.getMessage()));
    } catch (NoSuchFileException absent) {
      throw new SecretFileException(file, "no such file");
    } catch (AccessDeniedException denied) {
      throw new SecretFileException(file, "may not be read: permission denied");
    } catch (IOException unreadable) {
      throw new SecretFileException(file, "can't be read: " + unreadable.getMessage());
    }
  }

  /** Whether every user of this host may read {@code file}; false if that is unknown. */
  public static boolean isPublic(Path file) {
    try {
      Path real = file.toRealPath();
      for (Path folder = real.getParent(); folder != null; folder = folder.getParent()) {
        if (!Files.getPosixFilePermissions(folder).contains(PosixFilePermission.OTHERS_EXECUTE)) {
          return false;
        }
      }
      return Files.getPosixFilePermissions(real).contains(PosixFilePermission.OTHERS_READ);
    } catch (IOException | UnsupportedOperationException unknown) {
      return false;
    }
  }

  /** A text that changes when the file does. */
  public static String stamp(Path file) {
    try {
      return file + " " + Files.getLastModifiedTime(file) + " " + Files.size(file);
    } catch (IOException absent) {
      return file + " absent";
    }
  }
}
