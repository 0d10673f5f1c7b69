package io.ringdaemon.daemon.work;

import io.ringdaemon.daemon.local.Background;
import io.ringdaemon.daemon.process.CallerState;
import io.ringdaemon.daemon.process.ProcessGroup;
import io.ringdaemon.time.LeaseTimes;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * A command that runs on a lease: unless the lease is renewed, all its processes get TERM and then
 * KILL, at the times of {@link LeaseTimes}. A small shell script in a session of its own sees to it
 * (watchdog.sh), so it holds also when this program is killed, frozen or out of memory. The command
 * inherits standard input, output and error; see {@link CallerState} for the rest.
 *
 * <p>The command gets one TERM, however many reasons there are to stop it, because many programs
 * abort their clean-up at a second one. This program and the watchdog agree on the sender by a file
 * that only one of them can create.
 *
 * <p><b>Not guaranteed</b> if the watchdog is frozen or killed too. Then only fencing helps.
 *
 * <p><b>Threading:</b> one thread, except for {@link #signal}.
 */
public final class LeasedCommand implements AutoCloseable {
  /**
   * The time between TERM and KILL.
   *
   * @param usual when the lease runs out
   * @param early the longest time if the command is stopped while its lease lasts
   */
  public record Grace(Duration usual, Duration early) {
    /** For the leader's work, which may use the rest of its short lease. */
    public static final Grace LEADER =
        new Grace(
            LeaseTimes.KILL_AFTER_TERM,
            LeaseTimes.LOCAL.minus(LeaseTimes.TERM_BEFORE_END).plus(LeaseTimes.KILL_AFTER_TERM));

    /** For a cron job, which must have ended before its run counts as lost. */
    public static final Grace CRON = new Grace(LeaseTimes.CRON_GRACE, LeaseTimes.CRON_GRACE);

    /** For a service, whose lease may last minutes. */
    public static Grace ofService(Duration stopTime) {
      Duration grace = LeaseTimes.KILL_AFTER_TERM.plus(stopTime);
      return new Grace(grace, grace);
    }
  }

  /** Whose command it is. */
  public enum Kind {
    LEADER(Duration.ofSeconds(2)),
    SERVICE(Duration.ofSeconds(2)),
    CRON(Duration.ofMinutes(1)),
    REGISTERED(Duration.ofMinutes(1)),
    ITEM(Duration.ofMinutes(1));

    /** The time to start the command. */
    private final Duration starting;

    Kind(Duration starting) {
      this.starting = starting;
    }
  }

  /** Without the product's name, which would be in the command line of the starting script. */
  private static final String FOLDER_PREFIX = "leased-command";

  private static final Duration LAST_OUTPUT = Duration.ofSeconds(1);

  private static final String LEASED = ProcessGroup.script(LeasedCommand.class, "leased.sh");
  static final String WATCHDOG = searchingScript("watchdog.sh");

  // The pauses between the searches while a command runs. They double, because most commands start
  // their processes early, and a search takes long on a large host.
  private static final Duration FIRST_SEARCH = Duration.ofMillis(500);
  private static final Duration MAX_SEARCH_PAUSE = Duration.ofMinutes(1);

  private static final ScheduledExecutorService SEARCHES =
      Executors.newSingleThreadScheduledExecutor(task -> Background.thread("command-search", task));

  /** The host was too busy to start the command while its lease was fresh; nothing runs. */
  public static final class NotStartedInTime extends IOException {
    private static final long serialVersionUID = 1;

    NotStartedInTime(Duration limit) {
      super("The command didn't start within " + limit.toSeconds() + " s.");
    }
  }

  private final ProcessGroup group;
  private final OutputStream watchdog;
  private final Streams streams;
  private final Guarded guarded;
  private final Path directory;
  private final Path mark; // exists once the watchdog has begun to stop the command
  private final Path termClaim; // exists once this program, the watchdog or the guard has sent TERM
  private final AtomicBoolean termPassedOn = new AtomicBoolean();
  private final Grace grace;
  private Renewal.Granted lease;
  private boolean emptied; // no process is left
  private boolean leftRunning;
  private volatile boolean closed;

  /** The readers of the command's standard output and error. */
  private record Streams(ErrorTail output, ErrorTail errors) {}

  /** The command's number at its guard. */
  private record Guarded(Guard guard, int number) {}

  private LeasedCommand(
      ProcessGroup group,
      OutputStream watchdog,
      Streams streams,
      Guarded guarded,
      Path directory,
      Grace grace,
      Renewal.Granted lease) {
    this.grace = grace;
    this.group = group;
    this.watchdog = watchdog;
    this.streams = streams;
    this.guarded = guarded;
    this.directory = directory;
    this.mark = directory.resolve("ended");
    this.termClaim = directory.resolve("term");
    this.lease = lease;
  }

  /**
   * A script with processes.sh in place of the line that reads it, because it runs without files.
   */
  static String searchingScript(String name) {
    return ProcessGroup.script(LeasedCommand.class, name)
        .replace(". ./processes.sh\n", ProcessGroup.script(LeasedCommand.class, "processes.sh"));
  }

  /** Starts {@code command} with {@code environment} added to ours. */
  public static LeasedCommand start(
      Kind kind,
      List<String> command,
      Map<String, String> environment,
      Grace grace,
      Renewal.Granted lease)
      throws IOException {
    return start(kind, command, environment, grace, lease, Guard.none(), "");
  }

  /**
   * The same under a {@code guard}. Unless {@code prefix} is empty, it is put before each line of
   * the command's output.
   */
  public static LeasedCommand start(
      Kind kind,
      List<String> command,
      Map<String, String> environment,
      Grace grace,
      Renewal.Granted lease,
      Guard guard,
      String prefix)
      throws IOException {
    Path directory = makeDirectory();
    Path pipe = directory.resolve("pipe");
    List<Path> pipes = pipeNames(kind, prefix).stream().map(directory::resolve).toList();
    List<RandomAccessFile> both = new ArrayList<>();
    OutputStream watchdog = null;
    Guarded guarded = null;
    ProcessGroup group = null;
    try {
      makePipes(pipes, kind.starting);
      // Opening a named pipe only to read or to write would wait for its other end, so open both.
      for (Path each : pipes) {
        both.add(new RandomAccessFile(each.toFile(), "rw"));
      }
      watchdog = new FileOutputStream(pipe.toFile());
      tell(watchdog, "grace " + grace.early.toMillis() / 10);
      watchdog.write(deadlines(lease, grace));
      var streams =
          new Streams(
              read(directory.resolve("output"), prefix, System.out),
              read(directory.resolve("copy"), prefix, System.err));
      String tag = ProcessGroup.newTag();
      List<String> line = commandLine(command, environment, directory, tag);
      ProcessBuilder settings = new ProcessBuilder().inheritIO();
      settings.environment().putAll(environment);
      guarded = new Guarded(guard, guard.onStarting());
      group = ProcessGroup.start(line, settings, tag, directory);
      guard.onStarted(guarded.number, tag, group.process(), directory);
      awaitOpened(pipe, group, kind.starting);
      var started = new LeasedCommand(group, watchdog, streams, guarded, directory, grace, lease);
      started.searchAfter(FIRST_SEARCH);
      return started;
    } catch (IOException | RuntimeException failed) {
      if (guarded != null) {
        guard.onEnded(guarded.number, group == null || group.killAfter(Duration.ZERO));
      }
      if (group != null) {
        group.removeNotes();
      }
      if (watchdog != null) {
        tell(watchdog, "gone"); // the watchdog, if it is there, ends what was started
        watchdog.close();
      }
      for (Path each : pipes) {
        Files.deleteIfExists(each);
      }
      Files.deleteIfExists(directory);
      throw failed;
    } finally {
      for (RandomAccessFile file : both) {
        file.close();
      }
    }
  }

  /** Keeps track of what {@code su} and the like have started, which may outlive them. */
  private void searchAfter(Duration pause) {
    Runnable search =
        () -> {
          if (!closed) {
            group.takeNotes(pause.dividedBy(2));
            searchAfter(Collections.min(List.of(pause.multipliedBy(2), MAX_SEARCH_PAUSE)));
          }
        };
    var _ = SEARCHES.schedule(search, pause.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** The named pipes that leased.sh finds decide what becomes of the command's output. */
  private static List<String> pipeNames(Kind kind, String prefix) {
    if (!prefix.isEmpty()) {
      return List.of("pipe", "copy", "output");
    }
    boolean keepsErrors = kind == Kind.SERVICE || kind == Kind.CRON || kind == Kind.ITEM;
    return keepsErrors ? List.of("pipe", "copy", "errors") : List.of("pipe");
  }

  /** Reads the pipe, if there is one. With a prefix, only this program passes its lines on. */
  private static ErrorTail read(Path pipe, String prefix, PrintStream target) throws IOException {
    InputStream in =
        Files.exists(pipe) ? new FileInputStream(pipe.toFile()) : InputStream.nullInputStream();
    return prefix.isEmpty()
        ? new ErrorTail(in)
        : new ErrorTail(in, new PrefixedLines(prefix, target));
  }

  /** A job must also run if the disk is full or read-only: it may be the one that cleans up. */
  private static Path makeDirectory() throws IOException {
    try {
      return Files.createTempDirectory(FOLDER_PREFIX);
    } catch (IOException unwritable) {
      Path memory = Path.of("/dev/shm");
      if (!Files.isWritable(memory)) {
        throw new IOException(
            "no folder can be made in %s or /dev/shm. Make one of them writable, or set RING_DAEMON_JAVA_OPTS=-Djava.io.tmpdir=FOLDER"
                .formatted(System.getProperty("java.io.tmpdir")),
            unwritable);
      }
      return Files.createTempDirectory(memory, FOLDER_PREFIX);
    }
  }

  private static byte[] deadlines(Renewal.Granted lease, Grace grace) {
    return lease
        .asked()
        .line(lease.untilTerm(), lease.untilTerm().plus(grace.usual))
        .getBytes(StandardCharsets.US_ASCII);
  }

  private static List<String> commandLine(
      List<String> command, Map<String, String> environment, Path directory, String tag) {
    List<String> whole =
        new ArrayList<>(
            List.of(
                "sh",
                "-c",
                LEASED,
                "leased",
                directory.toString(),
                tag,
                WATCHDOG,
                ProcessGroup.SESSION,
                Long.toString(ProcessHandle.current().pid())));
    whole.addAll(CallerState.restoring(command, environment));
    return whole;
  }

  /**
   * A command that has changed its user needs the right to write, to open /dev/stdout or
   * /dev/stderr. Nobody else can reach the pipes, because their directory is private.
   */
  private static void makePipes(List<Path> pipes, Duration limit) throws IOException {
    List<String> line = new ArrayList<>(List.of("mkfifo", "-m", "622"));
    pipes.forEach(pipe -> line.add(pipe.toString()));
    Process make = new ProcessBuilder(line).inheritIO().start();
    try {
      if (!make.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
        make.destroyForcibly();
        throw new NotStartedInTime(limit);
      }
      if (make.exitValue() != 0) {
        throw new IOException(String.join(" ", line) + " failed");
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", stopped);
    }
  }

  /** The starting script removes the pipe's name once it and the watchdog hold the pipe itself. */
  private static void awaitOpened(Path pipe, ProcessGroup group, Duration limit)
      throws IOException {
    long end = System.nanoTime() + limit.toNanos();
    while (Files.exists(pipe) && group.process().isAlive()) {
      if (System.nanoTime() - end > 0) {
        group.signal("KILL");
        group.process().destroyForcibly(); // where it has no group of its own yet
        throw new NotStartedInTime(limit);
      }
      try {
        TimeUnit.MILLISECONDS.sleep(2);
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
        group.signal("KILL");
        throw new IOException("interrupted", stopped);
      }
    }
  }

  /** The command itself. */
  public Process process() {
    return group.process();
  }

  /** All its processes. */
  ProcessGroup group() {
    return group;
  }

  /** The last 4 KiB of its standard error, once it has ended. */
  String errors() {
    return streams.errors.text(Duration.ofSeconds(group.awaitEmpty(Duration.ZERO) ? 5 : 1));
  }

  /**
   * After {@link #end}: waits a moment until its output has been passed on, and returns the last
   * line of its standard error. Empty if there is none, or if that goes to a terminal directly.
   */
  public String lastError() {
    var _ = streams.output.text(LAST_OUTPUT);
    return ErrorTail.lastLine(streams.errors.text(LAST_OUTPUT));
  }

  /**
   * Passes a signal on: INT and TERM to all its processes, as a terminal would; others to the
   * command alone, since what it started knows nothing of them and would die. The first TERM is
   * left out if the command has got one already. Whoever sends another one means it. Any thread.
   */
  public void signal(String name) {
    if (name.equals("TERM") && !termPassedOn.getAndSet(true)) {
      terminate();
    } else if (name.equals("INT") || name.equals("TERM")) {
      group.signal(name);
    } else {
      group.signalCommand(name);
    }
  }

  /** Sends TERM to all its processes, unless they have got it. Any thread. */
  void terminate() {
    if (claimTerm()) {
      group.terminate();
    }
  }

  private boolean claimTerm() {
    try {
      Files.createFile(termClaim);
      return true;
    } catch (FileAlreadyExistsException sent) {
      return false;
    } catch (IOException unwritable) {
      return true; // two signals are better than none
    }
  }

  /**
   * Moves the deadlines.
   *
   * @throws IOException the watchdog is gone: the command must be ended
   */
  public void renewed(Renewal.Granted next) throws IOException {
    watchdog.write(deadlines(next, grace));
    lease = next;
  }

  /** How long the next renewal can wait. */
  Duration untilRenewal() {
    return LeaseTimes.poll(lease.left().minus(lease.asked().age()));
  }

  /** Whether the command is due for SIGTERM, because its lease wasn't renewed in time. */
  public boolean overdue() {
    return lease.overdue();
  }

  /** For a command that has ended: whether the end of its lease was the cause. */
  public boolean lapsed() {
    return overdue() || signalled();
  }

  /** Whether the watchdog has begun to stop the command. */
  boolean signalled() {
    return Files.exists(mark);
  }

  /**
   * Ends all its processes, at the latest when its lease says so. Returns whether none is left:
   * KILL doesn't end a process of another user, or one that hangs in the kernel.
   */
  public boolean end() {
    Moment began = Moment.now();
    Duration left = untilKill();
    terminate();
    emptied = group.killAfter(left.minus(began.age()));
    return emptied;
  }

  /** How long the command may take if it is told to stop now. */
  Duration untilKill() {
    Duration left = lease.untilTerm().plus(grace.usual).minus(lease.asked().age());
    return Collections.min(List.of(left, grace.early));
  }

  /**
   * After {@link #end} has failed: repeats KILL until no process is left, or the caller {@code
   * givesUp}. Returns whether none is left.
   */
  public boolean awaitGone(BooleanSupplier givesUp) throws InterruptedException {
    while (!emptied && !givesUp.getAsBoolean()) {
      TimeUnit.SECONDS.sleep(1);
      emptied = group.killAfter(Duration.ZERO);
    }
    return emptied;
  }

  /** Tells the watchdog to leave the remaining processes running. */
  void leave() {
    leftRunning = true;
    tell(watchdog, "leave");
  }

  private static void tell(OutputStream watchdog, String line) {
    try {
      watchdog.write((line + "\n").getBytes(StandardCharsets.US_ASCII));
    } catch (IOException watchdogGone) {
      // A watchdog that has exited needs no message.
    }
  }

  /** Lets the watchdog go; to be called when the command has ended. */
  @Override
  public void close() throws IOException {
    closed = true;
    guarded.guard.onEnded(guarded.number, emptied);
    if (emptied || leftRunning) {
      group.removeNotes();
    }
    tell(watchdog, emptied ? "leave" : "gone"); // "gone" makes it search all processes
    watchdog.close();
    Files.deleteIfExists(mark);
    Files.deleteIfExists(termClaim);
    try {
      Files.deleteIfExists(directory);
    } catch (DirectoryNotEmptyException markedMeanwhile) {
      // The watchdog has just written its mark or needs the notes, and removes the directory
      // itself.
    }
  }
}
