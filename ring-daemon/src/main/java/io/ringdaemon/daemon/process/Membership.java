package io.ringdaemon.daemon.process;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides which processes belong to a command. Guard and watchdog must do without Java, and have
 * the same rule in processes.sh. A process belongs to the command if
 *
 * <ul>
 *   <li>it has the command's <b>tag</b>: a unique soft limit of file locks. Linux ignores that
 *       limit, children inherit it, and it survives {@code setsid} and a new environment;
 *   <li>its parent belongs to the command. {@code su} and {@code sudo} reset the tag;
 *   <li>or it is in the command's session, or in one where a process of the command was seen
 *       without the tag. A session can only be inherited, and it outlasts the parent.
 * </ul>
 *
 * <p>Guard, watchdog and {@code tee} have the tag {@link #HELPER}, and belong to no command.
 *
 * <p><b>Notes.</b> Whoever sees a process without the tag tells the others before it sends a
 * signal, with empty files in the command's folder: {@code untagged}, after which a guard gives no
 * proof, and {@code session.NUMBER.STARTED}. A process with that number and a later start shows
 * that the number was used again.
 *
 * <p><b>Not found:</b> what another program starts for the command, and what loses tag, session and
 * parent between two searches.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> a session is forgotten when it is empty.
 */
final class Membership {
  private static final String HELPER = Integer.toString((1 << 30) - 1);
  private static final String UNTAGGED = "untagged";
  private static final Pattern SESSION = Pattern.compile("session\\.(\\d+)\\.(\\d{1,18})");
  private static final Pattern ANY_TAG = Pattern.compile("[12]\\d{9}");

  private final Process command;
  private final String tag;
  private Optional<Path> folder;

  /** The noted sessions, each with the start of one of its processes. */
  private final Map<String, Long> sessions = new HashMap<>();

  /** No process has the empty {@code tag}. */
  Membership(Process command, String tag, Optional<Path> folder) {
    this.command = command;
    this.tag = tag;
    this.folder = folder;
  }

  /** A tag that is too high to limit anything, and fits into 31 bits. */
  static String newTag() {
    return Integer.toString((1 << 30) | (UUID.randomUUID().hashCode() >>> 2));
  }

  private boolean hasTag(LivingProcess process) {
    return !tag.isEmpty() && process.lockLimit().equals(tag);
  }

  /** Whether it also belongs to the command of a {@code job} or the like that this one runs. */
  boolean isNested(LivingProcess member) {
    return !tag.isEmpty() && !hasTag(member) && ANY_TAG.matcher(member.lockLimit()).matches();
  }

  /** The kernel gives the command's number to another process once its session is empty. */
  boolean numberReused() {
    return !command.isAlive() && new File(LivingProcess.PROC + command.pid()).exists();
  }

  /** The command's processes, at most {@code maxAge} ago. Empty if there is no {@code /proc}. */
  synchronized Optional<LivingProcess.Search> find(Duration maxAge) {
    // An older search would take a session that has just been noted for empty.
    return LivingProcess.all(readNotes() ? Duration.ZERO : maxAge)
        .map(all -> new LivingProcess.Search(select(all), all.complete()));
  }

  private List<LivingProcess> select(LivingProcess.Search all) {
    forgetEndedSessions(all);
    String own = numberReused() ? "" : Long.toString(command.pid());
    List<LivingProcess> members = new ArrayList<>();
    Set<String> pids = new HashSet<>();
    for (int before = -1; before < members.size(); ) {
      before = members.size();
      for (LivingProcess process : all.processes()) {
        boolean belongs =
            hasTag(process)
                || pids.contains(process.parent())
                || process.session().equals(own)
                || sessions.containsKey(process.session());
        if (belongs && !process.lockLimit().equals(HELPER) && pids.add(process.pid())) {
          members.add(process);
          if (!hasTag(process)
              && sessions.putIfAbsent(process.session(), process.started()) == null) {
            note(UNTAGGED);
            note(noteOf(process.session(), process.started()));
          }
        }
      }
    }
    return members;
  }

  private void forgetEndedSessions(LivingProcess.Search all) {
    for (Map.Entry<String, Long> noted : Map.copyOf(sessions).entrySet()) {
      String number = noted.getKey();
      boolean reused =
          all.processes().stream()
              .anyMatch(it -> it.pid().equals(number) && it.started() > noted.getValue());
      if (reused
          || (all.complete()
              && all.processes().stream().noneMatch(it -> it.session().equals(number)))) {
        sessions.remove(number);
        remove(noteOf(number, noted.getValue()));
      }
    }
  }

  private static String noteOf(String session, long started) {
    return "session." + session + "." + started;
  }

  private List<String> files() {
    return folder.map(it -> it.toFile().list()).map(List::of).orElse(List.of());
  }

  /** Returns whether there was a new one. */
  private boolean readNotes() {
    int before = sessions.size();
    for (String name : files()) {
      Matcher note = SESSION.matcher(name);
      if (note.matches()) {
        sessions.putIfAbsent(note.group(1), Long.parseLong(note.group(2)));
      }
    }
    return sessions.size() > before;
  }

  private void note(String name) {
    try {
      if (folder.isPresent()) {
        Files.write(folder.get().resolve(name), new byte[0]);
      }
    } catch (IOException unwritable) {
      // Guard and watchdog still find what has kept its parent.
    }
  }

  private void remove(String name) {
    var _ = folder.map(it -> it.resolve(name).toFile().delete());
  }

  /** Removes the notes, and makes no more. */
  synchronized void removeNotes() {
    files().stream()
        .filter(name -> name.equals(UNTAGGED) || SESSION.matcher(name).matches())
        .forEach(this::remove);
    folder = Optional.empty();
  }
}
