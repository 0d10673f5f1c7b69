package io.ringdaemon.daemon.work;

import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.daemon.process.ProcessMark;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A shell script that outlives this program, and proves that its commands have ended (guard.sh). It
 * notices this program's death by the end of a pipe, stops the commands, and changes its own name
 * once none of their processes is left. The daemon of this host sees that, and reports it to the
 * leader ({@link GuardWatch}). So the guard needs no token and no connection.
 *
 * <p><b>Guarantee:</b> the guard knows of each command before that starts. A guard that can't be
 * told is killed. It gives no proof if a process was seen without its command's tag. Without a
 * guard the watchdogs still stop the commands, and the lease decides.
 *
 * <p><b>Threading:</b> any thread.
 */
public final class Guard implements AutoCloseable {
  /** Describes the option {@code --quick-failover}. */
  public static final String OPTION =
      "After a crash, move the work as soon as its processes have ended (=false: wait for the lease). Default: the daemon's quick_failover, but off with --stop-time.";

  static final String SCRIPT = LeasedCommand.searchingScript("guard.sh");
  private static final Duration MAX_START = Duration.ofSeconds(20);
  private static final Duration STEP = Duration.ofMillis(5);

  /** Whether work is guarded. */
  public enum Mode {
    OFF,
    /** If the daemon has the option {@code quick_failover}. */
    AS_CONFIGURED,
    ON;

    /** A stop time suggests work outside the command's processes, such as a container. */
    public static Mode of(Optional<Boolean> asked, boolean hasStopTime) {
      return asked.map(on -> on ? ON : OFF).orElse(hasStopTime ? OFF : AS_CONFIGURED);
    }
  }

  /**
   * Work that a command starts outside its own processes.
   *
   * @param launcher the words that start the guard, so that it doesn't end with this program
   * @param script ends that work, and succeeds once it has ended
   * @param environment of the script
   */
  public record Elsewhere(List<String> launcher, String script, Map<String, String> environment) {
    public static final Elsewhere NOWHERE = new Elsewhere(List.of(), ":", Map.of());
  }

  private final String parameters;
  private final Consumer<String> say;
  private final BitSet numbers = new BitSet(); // of the commands that the script knows
  private volatile @Nullable Process script; // null once there can be no proof

  private Guard(@Nullable Process script, String parameters, Consumer<String> say) {
    this.script = script;
    this.parameters = parameters;
    this.say = say;
  }

  /** For work that only its lease protects. */
  public static Guard none() {
    return new Guard(null, "", line -> {});
  }

  /** Starts the script. If this host can't run it, the result is {@link #none}. */
  public static Guard start(
      Mode mode, LeasedCommand.Grace grace, Elsewhere elsewhere, Consumer<String> say) {
    if (mode == Mode.OFF) {
      return none();
    }
    String name = UUID.randomUUID().toString().substring(0, 8);
    try {
      Process script = startScript(name, grace, elsewhere);
      Optional<ProcessMark> mark =
          isReady(script) ? ProcessMark.of(script.pid()) : Optional.empty();
      if (mark.isEmpty()) {
        script.destroyForcibly();
        throw new IOException("it needs Linux, all of /proc, and no hard limit of file locks");
      }
      String id = new GuardWatch.Id(script.pid(), mark.get().started(), name).text();
      return new Guard(script, "&guard=" + id + (mode == Mode.ON ? "&quick=true" : ""), say);
    } catch (IOException failed) {
      say.accept(
          "After a crash, the work moves only when its lease has ended. Can't start a guard: "
              + failed.getMessage()
              + ".");
      return none();
    }
  }

  /** The script is in the environment, because systemd would expand variables in an argument. */
  private static Process startScript(String name, LeasedCommand.Grace grace, Elsewhere elsewhere)
      throws IOException {
    List<String> line = new ArrayList<>(elsewhere.launcher());
    line.addAll(
        List.of(
            "sh",
            "-c",
            "eval \"$GUARD_SCRIPT\"",
            "guard",
            Long.toString(ProcessHandle.current().pid()),
            name,
            Long.toString(grace.early().toMillis() / 10)));
    ProcessBuilder settings = new ProcessBuilder().redirectError(ProcessBuilder.Redirect.DISCARD);
    settings.environment().putAll(elsewhere.environment());
    settings.environment().put("GUARD_SCRIPT", SCRIPT);
    settings.environment().put("GUARD_ELSEWHERE", elsewhere.script());
    return ProcessGroup.inSession(line, settings);
  }

  private static boolean isReady(Process script) throws IOException {
    Moment began = Moment.now();
    while (script.getInputStream().available() == 0) {
      if (LeasedWork.ends(script, STEP) || began.age().compareTo(MAX_START) > 0) {
        return false;
      }
    }
    return true;
  }

  /** What a renewal adds to its query, so that the daemon watches this guard. May be empty. */
  public String parameters() {
    Process now = script;
    if (now != null && !now.isAlive()) {
      giveUp();
    }
    return script == null ? "" : parameters;
  }

  /** To be called before a command starts. Returns its number. There is no proof until it runs. */
  synchronized int onStarting() {
    int number = numbers.nextClearBit(0);
    numbers.set(number);
    tell("unknown " + number);
    return number;
  }

  /** {@code folder} is that of the command's watchdog. */
  void onStarted(int number, String tag, Process command, Path folder) {
    String started = ProcessMark.of(command.pid()).map(ProcessMark::started).orElse("0");
    tell("command " + number + " " + tag + " " + command.pid() + " " + started + " " + folder);
  }

  /** If processes may be left, this guard never gives proof. */
  synchronized void onEnded(int number, boolean noneLeft) {
    numbers.set(number, !noneLeft);
    tell((noneLeft ? "ended " : "unknown ") + number);
  }

  /** Whether the script of {@link Elsewhere} has work to end. */
  void mayRunElsewhere(boolean may) {
    tell("elsewhere " + (may ? 1 : 0));
  }

  private synchronized void tell(String line) {
    Process now = script;
    if (now == null) {
      return;
    }
    // A frozen guard would let the pipe fill up, and then no command could start.
    if (ProcessMark.of(now.pid()).filter(ProcessMark::frozen).isPresent()) {
      giveUp();
      return;
    }
    try {
      now.getOutputStream().write((line + "\n").getBytes(Charset.defaultCharset()));
      now.getOutputStream().flush();
    } catch (IOException gone) {
      giveUp();
    }
  }

  private synchronized void giveUp() {
    if (script != null) {
      close();
      say.accept(
          "The guard was killed or frozen. After a crash, the work now moves only when its lease has ended.");
    }
  }

  /** Ends the guard without proof. */
  @Override
  public synchronized void close() {
    if (script != null) {
      script.destroyForcibly(); // KILL comes before the end of the pipe
      script = null;
    }
  }
}
