package io.ringdaemon.daemon.process;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A process of this host, as {@code /proc} showed it. Any thread.
 *
 * <p>A search delays each stop of a command, and Java hasn't compiled it by then. So it uses {@code
 * java.io} and plain loops, which are several times faster than {@code Files} in the interpreter.
 */
final class LivingProcess {
  static final String PROC = "/proc/";

  /** Enough for all of "limits", and for the fields of "stat" that are read. */
  private static final int MAX_BYTES = 2_048;

  private static final String LOCKS = "Max file locks";

  // The last search, and when it began. Guarded by the class.
  private static Optional<List<LivingProcess>> found = Optional.empty();
  private static long searchBegan = System.nanoTime();

  private final String pid;
  private final String name;
  private final String group;
  private final String session;
  private @Nullable String lockLimit; // read when it is first needed

  private LivingProcess(String pid, String name, String group, String session) {
    this.pid = pid;
    this.name = name;
    this.group = group;
    this.session = session;
  }

  /**
   * All processes, from a search that began after this call; empty if there is no {@code /proc}.
   * Threads that call together share a search, because a hundred commands may stop at once.
   */
  static Optional<List<LivingProcess>> all() {
    long called = System.nanoTime();
    synchronized (LivingProcess.class) {
      if (searchBegan - called <= 0) {
        searchBegan = System.nanoTime();
        found = Optional.ofNullable(new File(PROC).list()).map(LivingProcess::search);
      }
      return found;
    }
  }

  private static List<LivingProcess> search(String[] folders) {
    List<LivingProcess> all = new ArrayList<>();
    for (String folder : folders) {
      if (Character.isDigit(folder.charAt(0))) {
        read(folder).ifPresent(all::add);
      }
    }
    return all;
  }

  /** Reads "pid (name) state parent group session …"; the name may hold anything. */
  static Optional<LivingProcess> read(String pid) {
    String text = text(pid, "/stat");
    int nameEnd = text.lastIndexOf(')');
    String[] fields = text.substring(nameEnd + 1).split(" ", 6);
    if (nameEnd < 0 || fields.length < 6 || fields[1].equals("Z")) {
      return Optional.empty();
    }
    String name = text.substring(text.indexOf('(') + 1, nameEnd);
    return Optional.of(new LivingProcess(pid, name, fields[3], fields[4]));
  }

  /** Empty if the process has ended meanwhile. */
  static String text(String pid, String file) {
    byte[] bytes = new byte[MAX_BYTES];
    try (InputStream in = new FileInputStream(PROC.concat(pid).concat(file))) {
      return new String(bytes, 0, Math.max(0, in.read(bytes)), StandardCharsets.ISO_8859_1);
    } catch (IOException endedMeanwhile) {
      return "";
    }
  }

  String pid() {
    return pid;
  }

  String name() {
    return name;
  }

  String group() {
    return group;
  }

  String session() {
    return session;
  }

  /** See {@link ProcessGroup}. No process has the empty tag. */
  boolean hasTag(String tag) {
    return !tag.isEmpty() && lockLimit().equals(tag);
  }

  /** The soft limit. */
  private synchronized String lockLimit() {
    if (lockLimit == null) {
      String limits = text(pid, "/limits");
      int line = limits.lastIndexOf(LOCKS);
      lockLimit =
          line < 0 ? "" : limits.substring(line + LOCKS.length()).stripLeading().split(" ", 2)[0];
    }
    return lockLimit;
  }
}
