package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * The problems that hooks have heard of, and whose end they haven't. They are kept in the data
 * directory, so that a restart doesn't lose their ends.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> {@value #MAX_ALARMS} lines, with {@value
 * #MAX_TEXT} characters of each text.
 */
final class OpenAlarms {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final int MAX_ALARMS = 2_000;
  private static final int MAX_TEXT = 300;

  /** {@code hook}: see {@link #idOf}. {@code hosts}: files of 0.11.0 lack them. */
  private record Line(
      String hook,
      String code,
      String level,
      String subject,
      String what,
      List<String> kinds,
      @Nullable List<String> hosts) {}

  private final CheckedLines file;
  private final List<Line> inherited;
  private List<Line> saved;
  private boolean hasFailed;

  /** Reads the file, so it blocks. */
  OpenAlarms(CheckedLines file) {
    this.file = file;
    this.inherited =
        new ArrayList<>(
            file.read().stream()
                .filter(it -> !it.isEmpty())
                .map(it -> JsonMapper.shared().readValue(it, Line.class))
                .toList());
    this.saved = List.copyOf(inherited);
  }

  /**
   * Stays the same when other options of the hook change. A hash, because a URL may be a secret.
   */
  static String idOf(HookConfig hook) {
    return Long.toHexString(
        Hashes.fnv64((hook.command() + hook.webhook()).getBytes(StandardCharsets.UTF_8)));
  }

  /** What the last process has left open for this hook. It is handed out once. */
  synchronized List<ProblemReport> take(String hook) {
    List<Line> own = inherited.stream().filter(it -> it.hook.equals(hook)).toList();
    inherited.removeAll(own);
    return own.stream().flatMap(OpenAlarms::report).toList();
  }

  /** Empty for a code of a later release. */
  private static Stream<ProblemReport> report(Line line) {
    Finding.Level level =
        line.level.equals("critical") ? Finding.Level.ALARM : Finding.Level.WARNING;
    return ProblemCode.named(line.code).stream()
        .map(it -> new Finding(it, level, "", line.what, "", ""))
        .map(it ->
            new ProblemReport(
                line.subject,
                it,
                ProblemReport.Text.of(it),
                true,
                new TreeSet<>(line.kinds),
                new TreeSet<>(Objects.requireNonNullElse(line.hosts, List.of()))));
  }

  /** Writes them if they have changed, or the last write has failed. */
  synchronized void save(Map<String, List<ProblemReport>> open) {
    List<Line> lines =
        open.entrySet().stream()
            .flatMap(hook -> hook.getValue().stream().map(it -> line(hook.getKey(), it)))
            .sorted(Comparator.comparing(Line::hook))
            .limit(MAX_ALARMS)
            .toList();
    if (hasFailed || !lines.equals(saved)) {
      saved = lines;
      var _ =
          file.write(lines.stream().map(JsonMapper.shared()::writeValueAsString).toList())
              .whenComplete((done, failure) -> onWritten(Optional.ofNullable(failure)));
    }
  }

  private static Line line(String hook, ProblemReport it) {
    return new Line(
        hook,
        it.finding().code().word(),
        it.severity().apiWord(),
        Printable.text(it.subject(), MAX_TEXT, ' '),
        Printable.text(it.text().what(), MAX_TEXT, ' '),
        List.copyOf(it.kinds()),
        it.hosts().stream().map(host -> Printable.text(host, MAX_TEXT, ' ')).toList());
  }

  private synchronized void onWritten(Optional<Throwable> failure) {
    if (failure.isPresent() && !hasFailed) {
      LOG.log(
          Level.WARNING,
          "Open alarms can''t be saved, so a restart may lose their ends. error={0}",
          Failures.message(failure.get()));
    }
    hasFailed = failure.isPresent();
  }
}
