package io.ringdaemon.daemon.disk;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Objects;

/**
 * Replaces a file in one step. A reader sees the old content or the new one, also after a power
 * failure. When a method returns, its change is on the disk. All methods block.
 */
public final class AtomicFile {
  /** Gives the new file its owner, group or mode, before anyone can find it under its name. */
  public interface Attributes {
    void set(Path temporary) throws IOException;
  }

  /** Writes a file's content. It doesn't close the stream. */
  public interface Content {
    void writeTo(OutputStream out) throws IOException;
  }

  private AtomicFile() {}

  /**
   * Writes the content to {@code temporary}, and renames that to {@code file}.
   *
   * @param temporary an existing file in the same folder, with a mode that protects the content. It
   *     is gone afterwards, also after a failure.
   */
  public static void replace(Path file, Path temporary, byte[] content, Attributes attributes)
      throws IOException {
    replace(file, temporary, List.of(content), attributes);
  }

  /** The same for content in parts, which saves a copy of a large one. */
  static void replace(Path file, Path temporary, List<byte[]> content, Attributes attributes)
      throws IOException {
    replace(
        file,
        temporary,
        out -> {
          for (byte[] part : content) {
            out.write(part);
          }
        },
        attributes);
  }

  /** The same for content that is made while it is written. */
  public static void replace(Path file, Path temporary, Content content, Attributes attributes)
      throws IOException {
    try {
      try (FileChannel out =
          FileChannel.open(temporary, WRITE, TRUNCATE_EXISTING, NOFOLLOW_LINKS)) {
        content.writeTo(Channels.newOutputStream(out));
        attributes.set(temporary);
        out.force(true);
      }
      rename(temporary, file);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /** Renames a file within its folder, in place of any file with the new name. */
  public static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    syncFolder(Objects.requireNonNull(to.toAbsolutePath().getParent()));
  }

  /**
   * Saves the names in a folder. It does nothing where that is impossible: if this user may write
   * to the folder but not read it, or if the file system can't sync folders (EINVAL).
   */
  public static void syncFolder(Path folder) throws IOException {
    try (FileChannel names = FileChannel.open(folder, READ)) {
      names.force(true);
    } catch (IOException failure) {
      // Java has no type or code for EINVAL, only the system's text.
      boolean impossible =
          failure instanceof AccessDeniedException
              || "Invalid argument".equals(failure.getMessage());
      if (!impossible) {
        throw failure;
      }
    }
  }
}
