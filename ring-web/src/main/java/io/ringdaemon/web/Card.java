package io.ringdaemon.web;

import io.ringdaemon.web.Finding.Level;
import java.util.Comparator;
import java.util.List;

/**
 * A feature on the overview.
 *
 * @param well what it says while the feature has no problem
 * @param lines one for each of its jobs, pools or elections; the worst comes first
 * @param takeovers work that has moved away from {@linkplain Finding#hosts hosts}. These are no
 *     problems, and are only shown while their hosts are down
 */
public record Card(String well, List<Line> lines, List<Finding> takeovers) {
  /** A link to a page, with a status and a few more words. */
  public record Line(String name, String href, Level level, String status, String note) {}

  public Card {
    lines = lines.stream().sorted(Comparator.comparing(Line::level).reversed()).toList();
  }
}
