package io.ringdaemon.web.page;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.When;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Spans of time as bars, in a lane for each name, from the earliest until now. */
public record Timeline(List<Lane> lanes, List<String> axis) {
  /** For an item without a history. */
  public static final Timeline NONE = new Timeline(List.of(), List.of());

  private static final double MIN_WIDTH = 1; // percent, so that a short span can be seen
  private static final Duration MIN_LENGTH = Duration.ofSeconds(10);

  public record Span(String lane, Instant from, Instant to, Finding.Level level, String title) {}

  /** Positions are percentages of the lane. */
  public record Bar(String left, String width, String middle, Finding.Level level, String title) {}

  public record Lane(String name, List<Bar> bars) {}

  /** What another clock has dated in the future is drawn at the right end. */
  public static Timeline of(List<Span> spans, Instant now) {
    Instant start = spans.stream().map(Span::from).reduce(now.minus(MIN_LENGTH), Timeline::min);
    Duration length = Duration.between(start, now);
    Map<String, List<Bar>> lanes = new TreeMap<>();
    // The worst is drawn last, so that nothing covers it.
    for (Span span : spans.stream().sorted(Comparator.comparing(Span::level)).toList()) {
      double left = Math.min(percent(start, span.from, length), 100 - MIN_WIDTH);
      double width = Math.max(percent(start, min(span.to, now), length) - left, MIN_WIDTH);
      lanes
          .computeIfAbsent(span.lane, name -> new ArrayList<>())
          .add(new Bar(text(left), text(width), text(left + width / 2), span.level, span.title));
    }
    return new Timeline(
        lanes.entrySet().stream().map(it -> new Lane(it.getKey(), it.getValue())).toList(),
        List.of(When.relative(length), When.relative(length.dividedBy(2)), "now"));
  }

  private static Instant min(Instant a, Instant b) {
    return a.isBefore(b) ? a : b;
  }

  private static double percent(Instant start, Instant moment, Duration length) {
    return 100.0 * Duration.between(start, moment).toMillis() / length.toMillis();
  }

  private static String text(double percent) {
    return String.format(Locale.ROOT, "%.1f%%", percent);
  }
}
