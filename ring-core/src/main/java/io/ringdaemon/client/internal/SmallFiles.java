package io.ringdaemon.client.internal;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads tokens, keys and certificates, with errors that name the file and the cause. */
final class SmallFiles {
  private static final int MAX_BYTES = 4 << 20;

  private SmallFiles() {}

  /** Tokens and PEM are ASCII, so whoever parses the text refuses all other characters. */
  static String text(byte[] bytes) {
    boolean hasMarkOfUtf16 = bytes.length > 0 && Byte.toUnsignedInt(bytes[0]) >= 0xFE;
    return new String(bytes, hasMarkOfUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8);
  }

  static byte[] read(Path file) throws IOException {
    if (Files.isDirectory(file)) {
      throw new IOException(file + ": expected a file, this is a directory");
    }
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (NoSuchFileException e) {
      throw new NoSuchFileException(file.toString(), null, "no such file");
    } catch (AccessDeniedException e) {
      throw new AccessDeniedException(file.toString(), null, "may not be read: permission denied");
    } catch (IOException e) {
      throw new IOException(file + ": can't be read: " + e.getMessage(), e);
    }
    if (bytes.length > MAX_BYTES) {
      throw new IOException(file + " is larger than 4 MiB");
    }
    return bytes;
  }
}
