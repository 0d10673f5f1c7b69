package io.ringdaemon.daemon.local;

import io.ringdaemon.client.internal.SocketOwners;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds out from Linux's {@code /proc} who listens on a port. Blocks. */
public final class PortOwner {
  private static final Path PROC = Path.of("/proc");
  private static final int LOCAL_ADDRESS = 1; // columns of /proc/net/tcp
  private static final int REMOTE_ADDRESS = 2;
  private static final int USER = 7;
  private static final int INODE = 9;

  /** Sockets that listen come first in their table. */
  private static final int MAX_BYTES = 1 << 20;

  private PortOwner() {}

  /** A sentence that names the program, or its user if only root may know more. */
  public static Optional<String> describe(int port) {
    return Stream.of("tcp", "tcp6", "udp", "udp6")
        .flatMap(table -> lines(PROC.resolve("net").resolve(table)))
        .map(line -> line.strip().split(" +", -1))
        .filter(row -> row.length > INODE && row[REMOTE_ADDRESS].endsWith(":0000"))
        .filter(row -> row[LOCAL_ADDRESS].endsWith(":%04X".formatted(port)))
        .findFirst()
        .map(row ->
            process(row[INODE])
                .orElseGet(() ->
                    "a program of the user %s; \"sudo ss -tulpn sport = :%d\" names it"
                        .formatted(SocketOwners.nameOf(Long.parseLong(row[USER])), port)))
        .map(owner -> "Port " + port + " is used by " + Printable.text(owner));
  }

  private static Optional<String> process(String inode) {
    return ProcessHandle.allProcesses()
        .map(process -> PROC.resolve(Long.toString(process.pid())))
        .filter(folder -> hasOpen(folder, Path.of("socket:[" + inode + "]")))
        .flatMap(folder ->
            lines(folder.resolve("comm"))
                .map(name -> name + " (process " + folder.getFileName() + ")"))
        .findFirst();
  }

  private static boolean hasOpen(Path process, Path socket) {
    try (DirectoryStream<Path> found =
        Files.newDirectoryStream(process.resolve("fd"), link -> pointsTo(link, socket))) {
      return found.iterator().hasNext();
    } catch (IOException | DirectoryIteratorException ofAnotherUser) {
      return false;
    }
  }

  private static boolean pointsTo(Path link, Path target) {
    try {
      return Files.readSymbolicLink(link).equals(target);
    } catch (IOException closedMeanwhile) {
      return false;
    }
  }

  private static Stream<String> lines(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8).lines();
    } catch (IOException unknown) {
      return Stream.empty();
    }
  }
}
