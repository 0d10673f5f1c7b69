package io.ringdaemon.web.http;

import java.util.ArrayList;
import java.util.List;

/** Reads the header {@code If-Match} (RFC 9110, 13.1.1). */
public final class IfMatch {
  /** Matches whatever there is. */
  public static final List<String> ANY = List.of("*");

  private static final int MAX_TAGS = 16;

  private IfMatch() {}

  /**
   * The tags without their quotes; none if there is no such header. A weak tag stays as it is, so
   * it never matches.
   */
  public static List<String> tags(Request request) {
    return request.header("if-match").map(String::strip).map(IfMatch::tags).orElse(List.of());
  }

  private static List<String> tags(String header) {
    if (header.equals("*")) {
      return ANY;
    }
    List<String> tags = new ArrayList<>();
    for (String tag : header.split(",", -1)) {
      String one = tag.strip();
      boolean weak = one.startsWith("W/");
      String quoted = weak ? one.substring(2) : one;
      if (quoted.length() < 2 || !quoted.startsWith("\"") || !quoted.endsWith("\"")) {
        throw HttpProblem.invalidParameter(
            "If-Match", "Invalid If-Match %s: use an ETag, in quotes, or *.".formatted(tag));
      }
      tags.add(weak || one.equals("\"*\"") ? one : quoted.substring(1, quoted.length() - 1));
    }
    if (tags.size() > MAX_TAGS) {
      throw HttpProblem.invalidParameter("If-Match", "If-Match can have up to 16 ETags.");
    }
    return List.copyOf(tags);
  }
}
