package io.ringdaemon.daemon.cli;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.attribute.PosixFilePermission.GROUP_READ;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.disk.AtomicFile;
import io.ringdaemon.daemon.disk.DataDir;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The file of {@code --output} as it was found. It is replaced in one step, and keeps its mode,
 * group and owner. An empty file beside it says that {@code --exec} has yet to succeed.
 *
 * @param path behind all symbolic links
 * @param attributes null if there is no such file yet
 */
record OutputFile(Path named, Path path, @Nullable PosixFileAttributes attributes, String text) {
  private static final int MAX_LINKS = 40;
  private static final int MAX_TEXT = 16 << 20;

  static OutputFile read(Path named) {
    try {
      PosixFileAttributes attributes;
      try {
        attributes = Files.readAttributes(named, PosixFileAttributes.class);
      } catch (NoSuchFileException absent) {
        Path path = named;
        for (int i = 0; i < MAX_LINKS && Files.isSymbolicLink(path); i++) {
          path = path.resolveSibling(Files.readSymbolicLink(path));
        }
        return new OutputFile(named, path, null, "");
      }
      if (!attributes.isRegularFile()) {
        throw new CommandFailure(ExitCode.USAGE, "--output must name a regular file.");
      }
      try (InputStream in = Files.newInputStream(named)) {
        String text = new String(in.readNBytes(MAX_TEXT), StandardCharsets.UTF_8);
        return new OutputFile(named, named.toRealPath(), attributes, text);
      }
    } catch (IOException failure) {
      throw cannotWrite(named, failure);
    }
  }

  boolean exists() {
    return attributes != null;
  }

  void replace(String next, Consumer<String> log) {
    Path temporary = beside(".tmp");
    try {
      Files.deleteIfExists(temporary);
      byte[] content = next.getBytes(StandardCharsets.UTF_8);
      PosixFileAttributes old = attributes;
      if (old == null) {
        AtomicFile.replace(path, Files.createFile(temporary), content, unchanged -> {});
      } else {
        Files.copy(path, temporary, StandardCopyOption.COPY_ATTRIBUTES); // with its ACL
        view(temporary).setPermissions(PosixFilePermissions.fromString("rw-------"));
        AtomicFile.replace(path, temporary, content, written -> restore(old, view(written), log));
      }
    } catch (IOException failure) {
      throw cannotWrite(named, failure);
    }
    log.accept("Wrote " + named + ".");
  }

  private void restore(PosixFileAttributes old, PosixFileAttributeView file, Consumer<String> log)
      throws IOException {
    try {
      file.setGroup(old.group());
    } catch (FileSystemException refused) {
      String problem =
          "can't keep its group %s. Add this user to that group, or change the file's group."
              .formatted(old.group().getName());
      if (old.permissions().contains(GROUP_READ) && !old.permissions().contains(OTHERS_READ)) {
        throw new CommandFailure(ExitCode.NO, "Nothing is written: " + named + " " + problem, true);
      }
      log.accept(named + " " + problem);
    }
    try {
      file.setOwner(old.owner());
    } catch (FileSystemException refused) {
      log.accept(
          "%s can't keep its owner %s. Run this as that user or as root."
              .formatted(named, old.owner().getName()));
    }
    file.setPermissions(old.permissions());
  }

  boolean isPending() {
    return Files.exists(beside(".pending"), NOFOLLOW_LINKS);
  }

  void setPending(boolean pending) {
    try {
      if (!pending) {
        Files.deleteIfExists(beside(".pending"));
      } else if (!isPending()) {
        Files.createFile(beside(".pending"));
      }
    } catch (IOException failure) {
      throw cannotWrite(named, failure);
    }
  }

  /** Hidden, so that no {@code include *} reads it. */
  private Path beside(String suffix) {
    return path.resolveSibling("." + path.getFileName() + suffix);
  }

  private static PosixFileAttributeView view(Path file) {
    return Files.getFileAttributeView(file, PosixFileAttributeView.class, NOFOLLOW_LINKS);
  }

  private static CommandFailure cannotWrite(Path named, IOException failure) {
    return new CommandFailure(
        ExitCode.NO, "Can't write " + named + ": " + DataDir.text(failure) + ".", true);
  }
}
