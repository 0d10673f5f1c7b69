package io.ringdaemon;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.Timer;
import java.util.TimerTask;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Notes for {@link RunReport} what each test class costs: its duration, its processor time, and the
 * JVMs that it starts. JUnit finds this extension by itself.
 *
 * <p>The processor time is that of this JVM, and of the processes whose end it has waited for. So
 * classes that run side by side in one JVM count each other's time.
 */
public final class Costs implements BeforeAllCallback {
  /** A JVM that ends sooner can be missed. Looking more often would slow the tests down. */
  private static final long SAMPLE_MILLIS = 500;

  /** A process can begin as a script. If it is no JVM after this many samples, it is ignored. */
  private static final int SAMPLES_UNTIL_JAVA = 4;

  private static final double TICKS_PER_SECOND = 100;

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    Class<?> test = context.getRequiredTestClass();
    if (RunReport.isWanted() && test.getEnclosingClass() == null) {
      // JUnit closes what is stored here when the class has ended.
      context.getStore(ExtensionContext.Namespace.create(Costs.class)).put(test, new Meter(test));
    }
  }

  /** The fields utime, stime, cutime and cstime of proc_pid_stat(5). */
  private static double processorSeconds() throws IOException {
    String stat = Files.readString(Path.of("/proc/self/stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return Arrays.stream(fields, 11, 15).mapToLong(Long::parseLong).sum() / TICKS_PER_SECOND;
  }

  private static boolean isDescendant(ProcessHandle process) {
    return process
        .parent()
        .filter(parent -> parent.equals(ProcessHandle.current()) || isDescendant(parent))
        .isPresent();
  }

  private static final class Meter extends TimerTask implements AutoCloseable {
    private final Class<?> test;
    private final long began = System.nanoTime();
    private final double usedBefore;
    private final Set<ProcessHandle> jvms = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> samples = new HashMap<>(); // by process ID
    private final Timer timer = new Timer("costs", true);

    Meter(Class<?> test) throws IOException {
      this.test = test;
      usedBefore = processorSeconds();
      timer.schedule(this, SAMPLE_MILLIS, SAMPLE_MILLIS);
    }

    @Override
    public void run() {
      // ProcessHandle.descendants() would read the state of all processes each time.
      for (String name : new File("/proc").list()) {
        if (Character.isDigit(name.charAt(0))
            && samples.merge(name, 1, Integer::sum) <= SAMPLES_UNTIL_JAVA) {
          ProcessHandle.of(Long.parseLong(name))
              .filter(process -> process.info().command().orElse("").endsWith("/java"))
              .filter(Costs::isDescendant)
              .ifPresent(jvms::add);
        }
      }
    }

    @Override
    public void close() throws IOException {
      timer.cancel();
      RunReport.add(
          "costs",
          "%.1f %.1f %d %s"
              .formatted(
                  processorSeconds() - usedBefore,
                  (System.nanoTime() - began) / 1e9,
                  jvms.size(),
                  test.getSimpleName()));
    }
  }
}
