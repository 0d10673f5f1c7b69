package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * The shortest and the longest pause of a systemd timer. systemd itself evaluates the timer's
 * expressions, in UTC, so that the result doesn't depend on daylight saving.
 */
record TimerSchedule(Duration shortest, Duration longest) {
  private static final int ITERATIONS = 2_000;
  private static final Duration MAX_PAUSE = Duration.ofDays(366);
  private static final Pattern CALENDAR = Pattern.compile("OnCalendar=(.+?) ;");
  private static final Pattern INTERVAL = Pattern.compile("OnUnit(?:A|Ina)ctiveUSec=(.+?) ;");
  private static final Pattern ELAPSE = Pattern.compile("(?m)(?:elapse|#\\d+): \\w+ (.+) UTC$");
  private static final Pattern MICROS = Pattern.compile("(?m)^ *\\S+s: (\\d{1,18})$");

  /** Empty if the timer doesn't repeat. */
  static Optional<TimerSchedule> of(String timer) {
    return of(timer, TimerSchedule::output);
  }

  /** {@code run} returns the output of a command. */
  static Optional<TimerSchedule> of(String timer, Function<List<String>, String> run) {
    String settings =
        run.apply(
            List.of("systemctl", "show", "-p", "LoadState,TimersCalendar,TimersMonotonic", timer));
    if (settings.contains("LoadState=not-found") || !timer.endsWith(".timer")) {
      throw new CommandFailure(
          ExitCode.USAGE, "There is no timer %s. See \"systemctl list-timers\".".formatted(timer));
    }
    TreeSet<Instant> times = new TreeSet<>();
    Instant known = Instant.MAX; // the times of all expressions are complete until then
    for (String calendar : matches(CALENDAR, settings)) {
      List<String> command =
          List.of("systemd-analyze", "calendar", "--iterations=" + ITERATIONS, calendar);
      List<Instant> next =
          matches(ELAPSE, run.apply(command)).stream()
              .map(time -> Instant.parse(time.replace(' ', 'T') + "Z"))
              .toList();
      times.addAll(next);
      if (next.size() == ITERATIONS) {
        known = Collections.min(List.of(known, next.get(ITERATIONS - 1)));
      }
    }
    List<Instant> sorted = List.copyOf(times.headSet(known, true));
    List<Duration> pauses = new ArrayList<>();
    for (int i = 1; i < sorted.size(); i++) {
      pauses.add(Duration.between(sorted.get(i - 1), sorted.get(i)));
    }
    for (String interval : matches(INTERVAL, settings)) {
      matches(MICROS, run.apply(List.of("systemd-analyze", "timespan", interval)))
          .forEach(micros -> pauses.add(Duration.of(Long.parseLong(micros), ChronoUnit.MICROS)));
    }
    pauses.removeIf(pause -> pause.toSeconds() == 0);
    return pauses.isEmpty()
        ? Optional.empty()
        : Optional.of(new TimerSchedule(limited(Collections.min(pauses)), Collections.max(pauses)));
  }

  /** For an uneven schedule, the default that its longest pause would have as a period. */
  Optional<Duration> overdue() {
    return longest.equals(shortest)
        ? Optional.empty()
        : Optional.of(limited(longest.multipliedBy(7).dividedBy(6).plusMinutes(1)));
  }

  private static Duration limited(Duration pause) {
    return Collections.min(List.of(pause, MAX_PAUSE));
  }

  private static List<String> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> found.group(1)).toList();
  }

  private static String output(List<String> command) {
    ProcessBuilder settings = new ProcessBuilder(command).redirectErrorStream(true);
    settings.environment().put("TZ", "UTC");
    try {
      Process process = settings.start();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (process.onExit().join().exitValue() != 0) {
        throw new IOException(output.strip());
      }
      return output;
    } catch (IOException failed) {
      throw new CommandFailure(
          ExitCode.NO,
          "Can't read the timer with %s: %s. Use --every instead."
              .formatted(command.getFirst(), failed.getMessage()));
    }
  }
}
