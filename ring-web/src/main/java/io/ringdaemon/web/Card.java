package io.ringdaemon.web;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/**
 * A feature on the overview.
 *
 * @param well what it says while the feature has no problem
 * @param lines one for each of its jobs, pools or elections; the worst comes first
 * @param takeovers they are no problems, and are only shown below a host that is down
 */
public record Card(String well, List<Line> lines, List<Takeover> takeovers) {
  /** A link to a page, with a status and a few more words. */
  public record Line(String name, String href, Finding.Level level, String status, String note) {
    /** Not green, because it may be out of date. */
    public Line uncertain() {
      return level == Finding.Level.WELL
          ? new Line(name, href, Finding.Level.NOTICE, status, note)
          : this;
    }
  }

  /** The work of {@code name} that was taken from a host. {@code text} says which, and why. */
  public record Takeover(String name, String href, String host, Instant at, String text) {}

  public Card {
    lines = lines.stream().sorted(Comparator.comparing(Line::level).reversed()).toList();
  }
}
