package io.ringdaemon.daemon.process;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A process of this host, as {@code /proc} showed it. Any thread.
 *
 * <p>A search delays each stop of a command, and Java hasn't compiled it by then. So it uses {@code
 * java.io} and plain loops, which are several times faster than {@code Files} in the interpreter.
 *
 * @param started in clock ticks since the host started
 * @param lockLimit its soft limit of file locks; empty if that isn't shown
 */
record LivingProcess(
    String pid,
    String name,
    String parent,
    String group,
    String session,
    long started,
    String lockLimit) {
  static final String PROC = "/proc/";

  /** Enough for all of "limits", and for the fields of "stat" that are read. */
  private static final int MAX_BYTES = 2_048;

  private static final int MAX_ROUNDS = 50;
  private static final String LOCKS = "Max file locks";

  // Among the fields that follow the name.
  private static final int THREADS = 18;
  private static final int STARTED = 20;

  /**
   * @param complete false if processes came and went so fast that one may have been missed
   */
  record Search(List<LivingProcess> processes, boolean complete) {}

  // The last search, and when it began. Guarded by the class.
  private static Optional<Search> found = Optional.empty();
  private static long searchBegan = System.nanoTime();

  /**
   * All processes, from a search that began less than {@code maxAge} before this call; empty if
   * there is no {@code /proc}. Threads that call together share a search, because a hundred
   * commands may stop at once.
   */
  static Optional<Search> all(Duration maxAge) {
    long oldest = System.nanoTime() - maxAge.toNanos();
    synchronized (LivingProcess.class) {
      if (found.isEmpty() || searchBegan - oldest <= 0) {
        searchBegan = System.nanoTime();
        found = search();
      }
      return found;
    }
  }

  /**
   * During a search a process can start another one and end. So the search goes on with the
   * processes that are new, until all of these have lived long enough to be read.
   */
  private static Optional<Search> search() {
    List<LivingProcess> all = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (int round = 0; round < MAX_ROUNDS; round++) {
      String[] folders = new File(PROC).list();
      if (folders == null) {
        return Optional.empty();
      }
      boolean complete = round > 0;
      for (String folder : folders) {
        if (Character.isDigit(folder.charAt(0)) && seen.add(folder)) {
          Optional<LivingProcess> process = read(folder);
          process.ifPresent(all::add);
          complete &= process.isPresent();
        }
      }
      if (complete) {
        return Optional.of(new Search(all, true));
      }
    }
    return Optional.of(new Search(all, false));
  }

  /** Reads "pid (name) state parent group session …"; the name may hold anything. */
  private static Optional<LivingProcess> read(String pid) {
    String text = text(pid, "/stat");
    int nameEnd = text.lastIndexOf(')');
    String[] fields = text.substring(nameEnd + 1).split(" ", STARTED + 2);
    // A process whose first thread has ended is shown as a zombie, although its others go on.
    if (nameEnd < 0
        || fields.length <= STARTED
        || (fields[1].equals("Z") && Integer.parseInt(fields[THREADS]) <= 1)) {
      return Optional.empty();
    }
    String limits = text(pid, "/limits");
    int line = limits.lastIndexOf(LOCKS);
    if (line < 0 && !new File(PROC.concat(pid)).exists()) {
      return Optional.empty();
    }
    return Optional.of(
        new LivingProcess(
            pid,
            text.substring(text.indexOf('(') + 1, nameEnd),
            fields[2],
            fields[3],
            fields[4],
            Long.parseLong(fields[STARTED]),
            line < 0
                ? ""
                : limits.substring(line + LOCKS.length()).stripLeading().split(" ", 2)[0]));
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
}
