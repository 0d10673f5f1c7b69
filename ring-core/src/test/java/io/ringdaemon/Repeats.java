package io.ringdaemon;

import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Repeats a request after a refusal that the test names, and reports each repeat of any test. */
public final class Repeats {
  private static final Duration MAX_WAIT = Duration.ofMinutes(2);
  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final int MAX_REASON = 200;

  private Repeats() {}

  /**
   * Asks until the answer is no refusal, and returns it. The caller must check it: it can be any
   * other error.
   *
   * @param isRefusal decides by a status, a header or another field. The words of messages may
   *     change, and are no interface
   */
  public static <T> T whileRefused(Callable<T> request, Predicate<T> isRefusal) throws Exception {
    long began = System.nanoTime();
    while (true) {
      T answer = request.call();
      if (!isRefusal.test(answer)) {
        return answer;
      }
      String text =
          answer instanceof HttpResponse<?> http
              ? http + " " + http.body()
              : String.valueOf(answer);
      if (System.nanoTime() - began > MAX_WAIT.toNanos()) {
        throw new AssertionError("still refused after " + MAX_WAIT + ": " + text);
      }
      report("refused with " + text);
      TimeUnit.MILLISECONDS.sleep(PAUSE.toMillis());
    }
  }

  /** Notes that the calling test repeats something. A green run of CI prints all such notes. */
  public static void report(String reason) {
    String brief = reason.strip().replaceAll("\\s+", " ");
    String line = caller() + ": " + brief.substring(0, Math.min(brief.length(), MAX_REASON));
    System.out.println("repeated: " + line);
    RunReport.add("repeats", line);
  }

  /** The outermost line of this project on the stack, which is usually in the test's method. */
  private static String caller() {
    return StackWalker.getInstance()
        .walk(frames ->
            frames
                .filter(frame -> frame.getClassName().startsWith("io.ringdaemon."))
                .reduce((inner, outer) -> outer)
                .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
                .orElseThrow());
  }
}
