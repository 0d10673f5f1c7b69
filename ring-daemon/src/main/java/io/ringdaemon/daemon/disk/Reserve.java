package io.ringdaemon.daemon.disk;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.SplittableRandom;

/**
 * Space in the data directory that is given up when the disk is full, so that a small file can
 * still be replaced. It is taken again once the disk has room.
 *
 * <p><b>Threading:</b> created off the loop, then any thread.
 */
public final class Reserve {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final int BYTES = 256 << 10;

  /** Much more than all reserves together, so that the space that they gave up doesn't count. */
  private static final long ROOM = 16 << 20;

  private final DataDir dir;
  private final Path file;
  private volatile boolean released;

  /** Takes the space for the file {@code name}; blocks. */
  public Reserve(DataDir dir, String name) {
    this.dir = dir;
    this.file = dir.resolve(name + ".reserve");
    if (dir.trouble().isEmpty() && FileFacts.size(file) < BYTES) {
      try {
        fill();
      } catch (IOException full) {
        LOG.log(Level.WARNING, "No space is reserved for {0}: {1}", name, DataDir.text(full));
      }
    }
  }

  private void fill() throws IOException {
    byte[] filling = new byte[BYTES];
    new SplittableRandom(1).nextBytes(filling); // a file system may compress zeros
    Files.deleteIfExists(file);
    Files.write(file, filling, StandardOpenOption.CREATE_NEW);
  }

  /** Takes the space again if it was freed, and the disk has room. A failure changes nothing. */
  void renew() {
    if (released) {
      var _ =
          dir.run(() -> {
            if (Files.getFileStore(file.getParent()).getUsableSpace() >= ROOM) {
              fill();
              released = false;
            }
          });
    }
  }

  /** Frees the space before the writes that follow. */
  public void release() {
    if (!released) {
      released = true;
      var _ = dir.delete(file);
    }
  }

  public boolean released() {
    return released;
  }
}
