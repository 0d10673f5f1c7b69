package io.ringdaemon.daemon.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A request that goes to the loop directly has no bound, and delays the loop's timers. */
class HandlersUseTheQueueTest {
  /** A class that sees requests, or is called for them. */
  private static final Pattern HANDLER =
      Pattern.compile("web\\.http\\.Request;|clientHasGone|Ticket");

  private static final Pattern DIRECT =
      Pattern.compile(
          "\\bloop(\\(\\))?\\s*(\\.|::)execute|Async\\((?s:.*),\\s*[\\w.()]*\\bloop(\\(\\))?\\)");
  private static final Pattern METHOD =
      Pattern.compile("(?ms)^  (?=\\w)[^(;{]*?(\\w+)\\([^;{]*\\{$(.*?)^  }");

  @Test
  void onlyTheStartTheStopAndTimersGoToTheLoopDirectly() throws IOException {
    List<String> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String source = Files.readString(file);
        if (HANDLER.matcher(source).find()) {
          METHOD
              .matcher(source)
              .results()
              .filter(method -> DIRECT.matcher(method.group(2)).find())
              .forEach(method ->
                  found.add(file.getFileName().toString().replace("java", method.group(1))));
        }
      }
    }
    assertThat(found)
        .containsExactlyInAnyOrder(
            "Daemon.Daemon",
            "Daemon.leave",
            "Drain.start",
            "Jobs.stop",
            "HaRuntime.stop",
            "Targets.follow", // a timer, at most once a second
            "LockRuntime.stop");
  }
}
