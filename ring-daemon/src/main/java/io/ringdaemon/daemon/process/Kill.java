package io.ringdaemon.daemon.process;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.ringdaemon.daemon.local.Background;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.time.Duration;

/**
 * Sends one kind of signal with kill(2), which needs no new process and no file of Java's folder.
 *
 * <p><b>Threading:</b> any thread but the event loop. The first instance links the function, which
 * can take a quarter of a second. {@link #linkWhileRunning} does that ahead of time.
 */
final class Kill {
  /** What the kernel answered. */
  enum Result {
    /** At least one process has got the signal. */
    SENT,
    NO_SUCH_PROCESS,
    /** There are processes, but none may be signalled, usually because they run as another user. */
    NOT_PERMITTED
  }

  /** The name of the signal that only checks whether a process could be signalled. */
  static final String PROBE = "0";

  private static final int ESRCH = 3;

  /** A command that ends sooner rarely needs a signal, and linking would slow it down. */
  private static final Duration SHORT_COMMAND = Duration.ofMillis(200);

  private static volatile boolean linked;

  private final int number;

  /** {@code name} is {@code TERM}, {@code USR1} or the like, or {@link #PROBE}. */
  Kill(String name) {
    number = number(name);
    link();
  }

  private static void link() {
    if (!linked) {
      // The first call links more code, so it must not be one that is in a hurry.
      var _ = Libc.kill(ProcessHandle.current().pid(), 0);
      linked = true;
    }
  }

  /** Links the function in the background, unless {@code command} ends quickly. */
  static void linkWhileRunning(Process command) {
    if (!linked) {
      Background.thread("link-kill", new Linking(command)).start();
    }
  }

  Result toProcess(long pid) {
    return Libc.kill(checked(pid), number);
  }

  Result toGroup(long group) {
    return Libc.kill(-checked(group), number);
  }

  /** For kill(2), 0 is the caller's own group, and -1 is every process. */
  static long checked(long id) {
    if (id <= 1) {
      throw new IllegalArgumentException(id + " is not the ID of a command's process or group");
    }
    return id;
  }

  /** The numbers differ between systems, and only {@code sun.misc.Signal} knows them. */
  private static int number(String name) {
    if (name.equals(PROBE)) {
      return 0;
    }
    try {
      Class<?> type = Class.forName("sun.misc.Signal");
      Object signal = type.getConstructor(String.class).newInstance(name);
      return (Integer) type.getMethod("getNumber").invoke(signal);
    } catch (ReflectiveOperationException unknown) {
      throw new IllegalArgumentException("Java doesn't know the signal " + name, unknown);
    }
  }

  /** No lambda, because that would cost the start of each command a millisecond or more. */
  private record Linking(Process command) implements Runnable {
    @Override
    public void run() {
      try {
        if (!command.waitFor(SHORT_COMMAND)) {
          var _ = new Kill("TERM");
        }
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** A class of its own, so that the foreign function API is loaded only with the first call. */
  @SuppressWarnings("restricted")
  private static final class Libc {
    private static final MethodHandle KILL =
        Linker.nativeLinker()
            .downcallHandle(
                symbols().findOrThrow("kill"),
                FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT),
                Linker.Option.captureCallState("errno"));

    /**
     * The default lookup loads a library from Java's folder, which an update may have deleted. On
     * Linux, both glibc and musl answer to this name with the library that is already loaded.
     */
    private static SymbolLookup symbols() {
      return System.getProperty("os.name").equals("Linux")
          ? SymbolLookup.libraryLookup("libc.so.6", Arena.global())
          : Linker.nativeLinker().defaultLookup();
    }

    private static Result kill(long target, int signal) {
      int errno;
      try (Arena arena = Arena.ofConfined()) {
        // On Unix, errno is the only field of the captured state.
        MemorySegment state = arena.allocate(Linker.Option.captureStateLayout());
        if ((int) KILL.invokeExact(state, Math.toIntExact(target), signal) == 0) {
          return Result.SENT;
        }
        errno = state.get(JAVA_INT, 0);
      } catch (Throwable failure) {
        throw new IllegalStateException("kill(2) can't be called", failure);
      }
      // The usual refusal is EPERM, but security modules answer with EACCES.
      return errno == ESRCH ? Result.NO_SUCH_PROCESS : Result.NOT_PERMITTED;
    }
  }
}
