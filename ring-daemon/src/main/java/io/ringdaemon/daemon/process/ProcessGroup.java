package io.ringdaemon.daemon.process;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A command and all it started, in a session and process group of its own, so that all of it can be
 * signalled at once.
 *
 * <p>Where there is a {@code /proc}, processes outside the group belong to it too: see {@link
 * Membership}.
 *
 * <p><b>Threading:</b> any thread; some methods wait, and say how long.
 */
public final class ProcessGroup {
  /** Runs its arguments in a session of their own. */
  public static final String SESSION = script(ProcessGroup.class, "session.sh");

  private static final Duration STEP = Duration.ofMillis(20);

  private final Process process;
  private final Membership membership;

  private ProcessGroup(Process process, String tag, Optional<Path> folder) {
    this.process = process;
    this.membership = new Membership(process, tag, folder);
    Kill.linkWhileRunning(process);
  }

  /** Starts {@code command} with the environment and redirections of {@code settings}. */
  public static ProcessGroup start(List<String> command, ProcessBuilder settings)
      throws IOException {
    return new ProcessGroup(inSession(command, settings), "", Optional.empty());
  }

  /** The same for a command that gives itself {@code tag}. {@code folder} is its watchdog's. */
  public static ProcessGroup start(
      List<String> command, ProcessBuilder settings, String tag, Path folder) throws IOException {
    return new ProcessGroup(inSession(command, settings), tag, Optional.of(folder));
  }

  /** Starts a helper that this program never signals, in a session of its own. */
  public static Process inSession(List<String> command, ProcessBuilder settings)
      throws IOException {
    List<String> whole = new ArrayList<>(List.of("sh", "-c", SESSION, "session"));
    whole.addAll(command);
    restore("LC_ALL", settings.environment());
    restore("LANGUAGE", settings.environment());
    return settings.command(whole).start();
  }

  /** A tag that no other command has. */
  public static String newTag() {
    return Membership.newTag();
  }

  /**
   * Undoes the launcher's change of a variable, by which Java reads UTF-8 or reports in English.
   */
  private static void restore(String name, Map<String, String> environment) {
    String original = environment.remove("RING_DAEMON_" + name);
    if (original != null && original.isEmpty()) {
      environment.remove(name);
    } else if (original != null) {
      environment.put(name, original);
    }
  }

  /** A script among the resources of the package of {@code owner}. */
  public static String script(Class<?> owner, String name) {
    try (InputStream in = owner.getResourceAsStream(name)) {
      if (in == null) {
        throw new IllegalStateException(name + " is missing from the jar");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  /**
   * Where {@code program} would be found: itself if it has a slash, else in the directories of
   * {@code PATH}. Empty: nowhere, or it may not be run.
   */
  public static Optional<Path> find(String program, String searchPath) {
    if (program.contains("/")) {
      return Optional.of(Path.of(program)).filter(ProcessGroup::runnable);
    }
    return Arrays.stream(searchPath.split(File.pathSeparator))
        .map(directory -> Path.of(directory.isEmpty() ? "." : directory, program))
        .filter(ProcessGroup::runnable)
        .findFirst();
  }

  private static boolean runnable(Path file) {
    return Files.isRegularFile(file) && Files.isExecutable(file);
  }

  /** The command itself, the group's leader. */
  public Process process() {
    return process;
  }

  /**
   * Sends {@code TERM}, {@code KILL} … to all its processes; false: to nobody in the group. A
   * nested command gets only KILL, because its own program passes the others on.
   */
  public boolean signal(String name) {
    // Linking takes time, and what su starts between the search and the signal may be lost.
    Kill kill = new Kill(name);
    // Found first, so that what the command starts in answer to the signal doesn't get it.
    List<LivingProcess> members = members();
    boolean reused = membership.numberReused();
    boolean sent = !reused && kill.toGroup(process.pid()) == Kill.Result.SENT;
    String group = Long.toString(process.pid());
    for (LivingProcess member : members) {
      if ((reused || !member.group().equals(group))
          && (name.equals("KILL") || !membership.isNested(member))) {
        kill.toProcess(Long.parseLong(member.pid()));
      }
    }
    return sent;
  }

  /** Sends {@code HUP}, {@code USR1} … to the command alone, as long as it is there. */
  public void signalCommand(String name) {
    Kill kill = new Kill(name);
    if (process.isAlive()) {
      kill.toProcess(process.pid());
    }
  }

  /** Waits up to {@code limit} until nobody is left; whether that is so. */
  public boolean awaitEmpty(Duration limit) {
    long end = System.nanoTime() + limit.toNanos();
    while (!isEmpty()) {
      if (System.nanoTime() - end > 0 || Thread.currentThread().isInterrupted()) {
        return false;
      }
      pause(STEP);
    }
    return true;
  }

  /**
   * Whether nobody is left alive. A signal tells that only where {@code /proc} doesn't: it also
   * reaches dead processes that nobody has taken notice of.
   */
  private boolean isEmpty() {
    return !process.isAlive()
        && membership
            .find(Duration.ZERO)
            .map(it -> it.complete() && it.processes().isEmpty())
            .orElseGet(() -> !signal(Kill.PROBE))
        && !hasHiddenProcess();
  }

  /** Where the processes of other users are hidden, only a refused signal shows them. */
  private boolean hasHiddenProcess() {
    return ProcessMark.of(1).isEmpty()
        && !membership.numberReused()
        && new Kill(Kill.PROBE).toGroup(process.pid()) == Kill.Result.NOT_PERMITTED;
  }

  /** The names of its living processes, each once. */
  public List<String> names() {
    return members().stream().map(LivingProcess::name).distinct().toList();
  }

  private List<LivingProcess> members() {
    return membership.find(Duration.ZERO).map(LivingProcess.Search::processes).orElse(List.of());
  }

  /**
   * Notes the sessions of processes without the tag, while their parents still lead to them. A
   * search that is younger than {@code maxAge} will do.
   */
  public void takeNotes(Duration maxAge) {
    var _ = membership.find(maxAge);
  }

  /** To be called when neither guard nor watchdog has to find its processes any more. */
  public void removeNotes() {
    membership.removeNotes();
  }

  /**
   * Ends all of it: TERM, after {@code grace} KILL. Returns when nobody is left, or half a second
   * after KILL (what hangs in the kernel can't be waited for).
   *
   * @return whether nobody is left
   */
  public boolean end(Duration grace) {
    long began = System.nanoTime();
    terminate();
    return killAfter(grace.minusNanos(System.nanoTime() - began));
  }

  /** Sends TERM to all its processes, also to a command that has no group yet. */
  public void terminate() {
    // Checked first, so that a short command that has ended doesn't wait for kill(2) to be linked.
    if (!isEmpty() && !signal("TERM")) {
      signalCommand("TERM");
    }
  }

  /** Like {@link #end}, for processes that have got their TERM. */
  public boolean killAfter(Duration grace) {
    boolean empty = awaitEmpty(grace);
    // A process outside the group can start another one between the search and the signal.
    for (int round = 0; round < 2 && !empty; round++) {
      signal("KILL");
      empty = awaitEmpty(Duration.ofMillis(250));
    }
    return empty;
  }

  private static void pause(Duration step) {
    try {
      TimeUnit.NANOSECONDS.sleep(step.toNanos());
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }
}
