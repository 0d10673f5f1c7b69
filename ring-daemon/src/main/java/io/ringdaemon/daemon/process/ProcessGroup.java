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
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * A command and all it started, in a session and process group of its own, so that all of it can be
 * signalled at once.
 *
 * <p>Where there is a {@code /proc}, other groups of the session belong to it too, and so do
 * processes with its <b>tag</b>: a unique soft limit of file locks. Linux ignores that limit,
 * children inherit it, and it survives {@code setsid} and a program that overwrites its
 * environment. What another program starts for the command escapes.
 *
 * <p><b>Threading:</b> any thread; some methods wait, and say how long.
 */
public final class ProcessGroup {
  /** Runs its arguments in a session of their own. */
  public static final String SESSION = script(ProcessGroup.class, "session.sh");

  private static final Duration STEP = Duration.ofMillis(20);

  private final Process process;
  private final String tag;

  private ProcessGroup(Process process, String tag) {
    this.process = process;
    this.tag = tag;
  }

  /** Starts {@code command} with the environment and redirections of {@code settings}. */
  public static ProcessGroup start(List<String> command, ProcessBuilder settings)
      throws IOException {
    return start(command, settings, "");
  }

  /** The same for a command that gives itself {@code tag}. */
  public static ProcessGroup start(List<String> command, ProcessBuilder settings, String tag)
      throws IOException {
    List<String> whole = new ArrayList<>(List.of("sh", "-c", SESSION, "session"));
    whole.addAll(command);
    restoreLocale(settings.environment());
    return new ProcessGroup(settings.command(whole).start(), tag);
  }

  /** A tag that is too high to limit anything, and fits into 31 bits. */
  public static String newTag() {
    return Integer.toString((1 << 30) | (UUID.randomUUID().hashCode() >>> 2));
  }

  /** Undoes in {@code environment} what the launcher changed so that Java can read UTF-8. */
  private static void restoreLocale(Map<String, String> environment) {
    String original = environment.remove("RING_DAEMON_LC_ALL");
    if (original != null && original.isEmpty()) {
      environment.remove("LC_ALL");
    } else if (original != null) {
      environment.put("LC_ALL", original);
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

  /** Sends {@code TERM}, {@code KILL} … to all its processes; false: to nobody in the group. */
  public boolean signal(String name) {
    // Found first, so that what the command starts in answer to the signal doesn't get it.
    List<String> strays =
        members().orElse(List.of()).stream()
            .filter(it -> numberReused() || !it.group().equals("" + process.pid()))
            .map(LivingProcess::pid)
            .toList();
    boolean sent = !numberReused() && send(name, List.of("-" + process.pid()));
    if (!strays.isEmpty()) {
      send(name, strays);
    }
    return sent;
  }

  /** Sends {@code HUP}, {@code USR1} … to the command alone, as long as it is there. */
  public void signalCommand(String name) {
    if (process.isAlive()) {
      send(name, List.of("" + process.pid()));
    }
  }

  private boolean send(String name, List<String> targets) {
    try {
      Process kill =
          new ProcessBuilder(
                  "sh", "-c", "kill -s \"$1\" -- $2", "kill", name, String.join(" ", targets))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      return kill.waitFor(1, TimeUnit.SECONDS) && kill.exitValue() == 0;
    } catch (IOException noProcess) {
      process.destroyForcibly(); // no further process can be made: at least the leader goes
      return process.isAlive();
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      return true;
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
   * Whether nobody is left alive. A signal tells that only where there is no {@code /proc}: it
   * can't be sent to processes of other users, and reaches dead ones that nobody has taken notice
   * of.
   */
  private boolean isEmpty() {
    return !process.isAlive() && members().map(List::isEmpty).orElseGet(() -> !signal("0"));
  }

  /** The names of its living processes, each once. */
  public List<String> names() {
    return members().orElse(List.of()).stream().map(LivingProcess::name).distinct().toList();
  }

  /** Empty if there is no {@code /proc}. */
  private Optional<List<LivingProcess>> members() {
    String session = numberReused() ? "" : "" + process.pid();
    return LivingProcess.all()
        .map(
            all ->
                all.stream().filter(it -> it.session().equals(session) || it.hasTag(tag)).toList());
  }

  /** The kernel gives the command's number to another process once its session is empty. */
  private boolean numberReused() {
    return !process.isAlive() && new File(LivingProcess.PROC + process.pid()).exists();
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
    // signal() also fails if it was only slow. Check for the group, so that no TERM is sent twice.
    String id = "" + process.pid();
    if (!signal("TERM")
        && LivingProcess.read(id)
            .filter(it -> it.session().equals(id) || it.hasTag(tag))
            .isEmpty()) {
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
