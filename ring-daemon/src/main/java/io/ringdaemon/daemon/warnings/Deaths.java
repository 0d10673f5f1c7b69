package io.ringdaemon.daemon.warnings;

import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.gossip.replica.Message.Summary;
import io.ringdaemon.time.World;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Router;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Warns of a daemon that keeps dying. The file {@code deaths} says whether a process runs, so a
 * process that finds that word knows that the last one didn't stop in order. A death is dated by
 * the next start.
 *
 * <p><b>Threading:</b> any thread.
 */
public final class Deaths implements Feature {
  private static final String RUNNING = "running";
  private static final String DIED = "died ";
  private static final int LIMIT = 3;
  private static final int MAX_KEPT = 100;
  private static final Duration WINDOW = Duration.ofMinutes(10);
  private static final Duration STEADY = Duration.ofMinutes(5);

  private final World world;
  private final String host;
  private final CheckedLines file;
  private final List<Instant> deaths = new ArrayList<>(); // within the window before this start

  /** Reads the file, so it blocks. */
  public Deaths(NodeContext node) {
    this.world = node.world();
    this.host = node.self().name();
    this.file = new CheckedLines(node.dataDir(), node.dataDir().resolve("deaths"));
    Instant now = world.now();
    for (String line : file.read()) {
      if (line.startsWith(DIED)) {
        deaths.add(Instant.ofEpochMilli(Long.parseLong(line.substring(DIED.length()))));
      } else if (line.equals(RUNNING)) {
        deaths.add(now);
      }
    }
    deaths.removeIf(it -> it.isBefore(now.minus(WINDOW)) || it.isAfter(now));
    var _ = save(RUNNING);
  }

  private CompletionStage<Void> save(String state) {
    Stream<String> lines =
        deaths.stream()
            .skip(Math.max(0, deaths.size() - MAX_KEPT))
            .map(it -> DIED + it.toEpochMilli());
    return file.write(Stream.concat(lines, Stream.of(state)).toList());
  }

  @Override
  public Optional<Summary> summary() {
    if (deaths.size() < LIMIT || deaths.getLast().plus(STEADY).isBefore(world.now())) {
      return Optional.empty();
    }
    Finding finding =
        new Finding(
            ProblemCode.DAEMON_CRASHING,
            Finding.Level.WARNING,
            "crashing",
            "The daemon of %s keeps crashing: it has died %d times in ten minutes."
                .formatted(Wording.shown(host), deaths.size()),
            "Each death interrupts this host's work, and can move the lead.",
            "See its log and the kernel's, for example for a lack of memory. This ends after five steady minutes.");
    return Optional.of(new Summary("Crashes", "/health", List.of(finding.withSubject(host))));
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return save("stopped");
  }
}
