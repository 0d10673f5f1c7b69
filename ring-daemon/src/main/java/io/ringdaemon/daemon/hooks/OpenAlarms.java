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
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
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

  /** {@code hook}: a hash, because a URL may be a secret. */
  private record Line(
      String hook, String code, String level, String subject, String what, List<String> kinds) {}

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

  private static String idOf(HookConfig hook) {
    return Long.toHexString(
        Hashes.fnv64((hook.command() + hook.webhook()).getBytes(StandardCharsets.UTF_8)));
  }

  /** What the last process has left open for this hook. It is handed out once. */
  synchronized List<ProblemReport> take(HookConfig hook) {
    List<Line> own = inherited.stream().filter(it -> it.hook.equals(idOf(hook))).toList();
    inherited.removeAll(own);
    return own.stream().flatMap(OpenAlarms::report).toList();
  }

  /** Empty for a code of a later release. */
  private static Stream<ProblemReport> report(Line line) {
    Finding.Level level =
        line.level.equals("critical") ? Finding.Level.ALARM : Finding.Level.WARNING;
    return Stream.of(ProblemCode.values())
        .filter(it -> it.word().equals(line.code))
        .map(
            it ->
                new ProblemReport(
                    line.subject,
                    line.what,
                    new Finding(it, level, "", line.what, "", ""),
                    true,
                    new TreeSet<>(line.kinds)));
  }

  /** Writes them if they have changed, or the last write has failed. */
  synchronized void save(Map<HookConfig, List<ProblemReport>> open) {
    List<Line> lines =
        open.entrySet().stream()
            .flatMap(hook -> hook.getValue().stream().map(it -> line(hook.getKey(), it)))
            .sorted(Comparator.comparing(Line::hook))
            .limit(MAX_ALARMS)
            .toList();
    if (hasFailed || !lines.equals(saved)) {
      saved = lines;
      var unused =
          file.write(lines.stream().map(JsonMapper.shared()::writeValueAsString).toList())
              .whenComplete((done, failure) -> onWritten(Optional.ofNullable(failure)));
    }
  }

  private static Line line(HookConfig hook, ProblemReport it) {
    Finding finding = it.finding();
    return new Line(
        idOf(hook),
        finding.code().word(),
        finding.level().apiWord(),
        Printable.text(it.subject(), MAX_TEXT, ' '),
        Printable.text(it.what(), MAX_TEXT, ' '),
        List.copyOf(it.kinds()));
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
