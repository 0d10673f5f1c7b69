package io.ringdaemon.daemon.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.TreeSet;

/**
 * The file {@code tables}, which names the tables that the data directory must have. It tells a
 * deleted table from one that has never existed.
 *
 * <p>It isn't synced, so that no change waits for it, and failures are ignored: each start adds the
 * tables that it finds. <b>Threading:</b> any thread; blocks.
 */
final class KnownTables {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final int MAX_BYTES = 1 << 20;
  private static final Set<OpenOption> REWRITE =
      Set.of(
          StandardOpenOption.CREATE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.WRITE,
          LinkOption.NOFOLLOW_LINKS);

  private final Path file;
  private final Set<String> names = new TreeSet<>();

  KnownTables(Path directory) {
    this.file = directory.resolve("tables");
    try (var in = Files.newInputStream(file)) {
      new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8).lines().forEach(names::add);
    } catch (IOException missing) {
      // a new directory, or one of an older release
    }
  }

  synchronized boolean has(Path table) {
    return names.contains(FileFacts.name(table));
  }

  /** Once the table is on the disk. */
  synchronized void add(Path table) {
    if (names.add(FileFacts.name(table))) {
      write();
    }
  }

  /** Before the daemon itself renames or deletes the table. */
  synchronized void remove(Path table) {
    if (names.remove(FileFacts.name(table))) {
      write();
    }
  }

  private void write() {
    byte[] text = (String.join("\n", names) + "\n").getBytes(StandardCharsets.UTF_8);
    try (SeekableByteChannel out = Files.newByteChannel(file, REWRITE, DataDir.FILE_MODE)) {
      out.write(ByteBuffer.wrap(text));
    } catch (IOException unwritable) {
      LOG.log(System.Logger.Level.DEBUG, "{0}", DataDir.text(unwritable));
    }
  }
}
