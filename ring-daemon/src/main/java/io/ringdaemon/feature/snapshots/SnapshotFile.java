package io.ringdaemon.feature.snapshots;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.disk.AtomicFile;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.proto.SnapshotContent;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * The file of a snapshot: one line with the version, the length and the checksum, and then the
 * content (docs/dev/formats.md, "Snapshots"). Failures are {@link CommandFailure}s.
 */
final class SnapshotFile {
  private static final int VERSION = 1;
  private static final Pattern KIND =
      Pattern.compile("ring-daemon snapshot (\\d{1,9}) (.*)", Pattern.DOTALL);
  private static final Pattern PROOF = Pattern.compile("length=(\\d{1,9}) crc32c=([0-9a-f]{8})");
  private static final int MAX_LINE = 100;
  private static final int BLOCK = 64 << 10;

  // S_IFMT and S_IFIFO of a file's mode.
  private static final int TYPE_BITS = 0xf000;
  private static final int PIPE = 0x1000;

  /** More than all tables take at their largest limits. */
  private static final int MAX_BYTES = 80 << 20;

  private SnapshotFile() {}

  /** Whether the name stands for standard input or output. */
  static boolean isStandardStream(Path file) {
    return file.toString().matches("-|/dev/std(in|out)|/(dev|proc/self)/fd/[01]");
  }

  /** For messages about a snapshot that is read. */
  static String source(Path file) {
    return isStandardStream(file) ? "Standard input" : file.toString();
  }

  /**
   * Replaces a regular file in one step, so that only its owner can read it. Also writes to a pipe.
   */
  static void write(Path file, SnapshotContent content) {
    try {
      if (isStandardStream(file)) {
        writeTo(System.out, content);
        if (System.out.checkError()) {
          throw failure(
              "Can't write the snapshot to standard output: its reader has ended, or the disk is full.");
        }
      } else if (Files.exists(file) && !Files.isRegularFile(file)) {
        if (!isPipe(file)) {
          throw failure(file + " isn't a regular file. Name the file to write.");
        }
        try (OutputStream pipe = Files.newOutputStream(file, StandardOpenOption.WRITE)) {
          writeTo(pipe, content);
        }
      } else {
        Path target = Files.exists(file) ? file.toRealPath() : file.toAbsolutePath();
        Path temporary =
            Files.createTempFile(Objects.requireNonNull(target.getParent()), ".snapshot", ".tmp");
        AtomicFile.replace(target, temporary, out -> writeTo(out, content), unchanged -> {});
      }
    } catch (NoSuchFileException missing) {
      throw failure(
          "Can't write %s: its directory doesn't exist. Create or mount it.".formatted(file));
    } catch (IOException failed) {
      throw failure("Can't write %s: %s.".formatted(file, DataDir.text(failed)));
    }
  }

  private static boolean isPipe(Path file) throws IOException {
    return ((int) Files.getAttribute(file, "unix:mode") & TYPE_BITS) == PIPE;
  }

  private static void writeTo(OutputStream out, SnapshotContent snapshot) throws IOException {
    SnapshotContent content = PoolSettingsTable.split(snapshot);
    CRC32C checksum = new CRC32C();
    content.writeTo(new CheckedOutputStream(OutputStream.nullOutputStream(), checksum));
    String line =
        "ring-daemon snapshot %d length=%d crc32c=%08x"
                .formatted(VERSION, content.getSerializedSize(), checksum.getValue())
            + '\n';
    out.write(line.getBytes(StandardCharsets.US_ASCII));
    content.writeTo(out);
  }

  static SnapshotContent read(Path path) {
    String file = source(path);
    try (InputStream in = isStandardStream(path) ? System.in : Files.newInputStream(path)) {
      Matcher proof = PROOF.matcher(afterVersion(file, in));
      if (!proof.matches() || Integer.parseInt(proof.group(1)) > MAX_BYTES) {
        throw damaged(file, "its first line can't be read");
      }
      byte[] bytes = new byte[Integer.parseInt(proof.group(1))];
      if (!fill(bytes, in)) {
        throw damaged(file, "it is cut off");
      }
      CRC32C checksum = new CRC32C();
      checksum.update(bytes);
      if (in.read() >= 0 || checksum.getValue() != Long.parseLong(proof.group(2), 16)) {
        throw damaged(file, "its checksum is wrong");
      }
      CodedInputStream content = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
      content.enableAliasing(true); // a copy would double the memory
      return PoolSettingsTable.join(SnapshotContent.parseFrom(content));
    } catch (InvalidProtocolBufferException malformed) {
      throw damaged(file, "its content can't be read");
    } catch (IOException failed) {
      throw failure("Can't read %s: %s.".formatted(file, DataDir.text(failed)));
    }
  }

  /** Reads in blocks, because Java takes as much native memory as one read asks for. */
  private static boolean fill(byte[] bytes, InputStream in) throws IOException {
    for (int from = 0; from < bytes.length; from += BLOCK) {
      int length = Math.min(BLOCK, bytes.length - from);
      if (in.readNBytes(bytes, from, length) < length) {
        return false;
      }
    }
    return true;
  }

  /** Reads the first line, and returns what follows the version. */
  private static String afterVersion(String file, InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read();
        next >= 0 && next != '\n' && line.length() < MAX_LINE;
        next = in.read()) {
      line.append((char) next);
    }
    Matcher kind = KIND.matcher(line);
    if (!kind.matches()) {
      throw failure(
          file
              + " isn't a snapshot of ring-daemon, or its beginning is damaged. Use a file from \"ring-daemon snapshot save\", and unpack it if it was compressed.");
    }
    if (Integer.parseInt(kind.group(1)) != VERSION) {
      throw failure(
          "%s has version %s of the format, and this release reads version %d. Upgrade ring-daemon."
              .formatted(file, kind.group(1), VERSION));
    }
    return kind.group(2);
  }

  private static CommandFailure damaged(String file, String why) {
    return failure(
        "%s is damaged: %s. Use another copy, or an earlier snapshot.".formatted(file, why));
  }

  private static CommandFailure failure(String text) {
    return new CommandFailure(ExitCode.NO, Printable.text(text));
  }
}
