import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.ringdaemon.client.Candidate;
import io.ringdaemon.client.Once;
import io.ringdaemon.client.Registration;
import io.ringdaemon.client.Worker;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The referee's application in Java. It does the same as app.py. */
final class App {
  private static final String FOLDER = System.getenv("REFEREE_FOLDER");
  private static final String HOST = System.getenv("REFEREE_HOST");

  private App() {}

  public static void main(String[] arguments) throws Exception {
    CountDownLatch stopped = new CountDownLatch(1);
    CountDownLatch left = new CountDownLatch(1);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(stopped, left)));
    Thread schedule = new Thread(App::schedule);
    schedule.setDaemon(true);
    schedule.start();
    try (Candidate billing =
            Candidate.of("billing")
                .quickFailover(true)
                .start(term -> task("billing", term::held, term.epoch(), 0));
        Worker cameras =
            Worker.of("cameras")
                .quickFailover(true)
                .start(item -> task(item.name(), item::held, item.epoch(), 0));
        Registration me = Registration.builder("web").id(HOST + "-java").register()) {
      me.ready();
      me.lead(term -> task("web", term::held, term.epoch(), 0), /* quickFailover= */ true);
      while (!stopped.await(500, TimeUnit.MILLISECONDS)) {
        if (me.isMine("user-17")) {
          note("serve", "user-17", 0, 0);
        }
      }
    } finally {
      left.countDown();
    }
  }

  private static void stop(CountDownLatch stopped, CountDownLatch left) {
    stopped.countDown();
    try {
      left.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void schedule() {
    try {
      runOnce("daily", Duration.ofDays(1), false);
      while (true) {
        Thread.sleep(10_000 - System.currentTimeMillis() % 10_000);
        Thread.sleep(Math.random() < 0.1 ? 9_000 : 0);
        runOnce("report", Duration.ofSeconds(10), true);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void runOnce(String job, Duration period, boolean hasDueTimes)
      throws InterruptedException {
    long asked = System.currentTimeMillis();
    Once.Task<IOException> run =
        () -> {
          long end = System.currentTimeMillis() + 1000;
          task(job, () -> System.currentTimeMillis() < end, Once.epoch(), asked);
        };
    try {
      if (hasDueTimes) {
        Once.of(job, period).run(Instant.ofEpochMilli(asked - asked % period.toMillis()), run);
      } else {
        Once.run(job, period, run);
      }
    } catch (IOException e) {
      System.err.println(e.getMessage());
    }
  }

  private static void task(String work, BooleanSupplier held, long epoch, long asked)
      throws IOException {
    try (FileChannel lock = FileChannel.open(Path.of(FOLDER, "locks", work), CREATE, APPEND)) {
      note(tryLock(lock) ? "begin" : "meet", work, epoch, asked);
      try {
        while (held.getAsBoolean()) {
          tryLock(lock);
          note("step", work, epoch, asked);
          Thread.sleep(500);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      note("end", work, epoch, asked);
    }
  }

  private static boolean tryLock(FileChannel file) throws IOException {
    try {
      return file.tryLock() != null;
    } catch (OverlappingFileLockException e) {
      return false;
    }
  }

  private static void note(String event, String work, long epoch, long asked) throws IOException {
    long now = System.currentTimeMillis();
    long pid = ProcessHandle.current().pid();
    String line = "%d %s %s %d %s %d %d\n".formatted(now, event, work, epoch, HOST, pid, asked);
    try (FileOutputStream journal = new FileOutputStream(FOLDER + "/journal", true)) {
      journal.write(line.getBytes(StandardCharsets.UTF_8));
    }
  }
}
