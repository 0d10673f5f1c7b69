import io.ringdaemon.client.Once;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The program of client/once.txt in Java. */
final class Job {
  private Job() {}

  public static void main(String[] arguments) throws Exception {
    String task = arguments[1];
    Thread main = Thread.currentThread();
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    if (!task.equals("hangs")) {
      Runtime.getRuntime().addShutdownHook(new Thread(ended::join));
    }
    if (task.equals("obeys")) {
      Runtime.getRuntime().addShutdownHook(new Thread(main::interrupt));
    }
    try {
      Once.of(arguments[0], Duration.ofHours(1))
          .timeout(Duration.ofSeconds(2))
          .run(() -> run(task));
    } finally {
      ended.complete(true);
    }
  }

  private static void run(String task) throws InterruptedException {
    System.out.println("begun");
    while (task.matches("obeys|hangs") || !Files.exists(Path.of("finish"))) {
      Thread.sleep(100);
    }
    if (task.equals("fails")) {
      throw new IllegalStateException("sesame");
    }
  }
}
