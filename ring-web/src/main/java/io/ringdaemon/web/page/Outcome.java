package io.ringdaemon.web.page;

import java.util.List;

/**
 * What a button has done. The frame shows it over the page, so that nothing moves.
 *
 * @param complete whether all went as the user has asked
 */
public record Outcome(boolean complete, String what, List<Line> lines) {
  /** A detail; with {@code node} and a link to it if it is about a node. */
  public record Line(String node, String href, String text) {}

  static Outcome done(String what) {
    return new Outcome(true, what, List.of());
  }
}
