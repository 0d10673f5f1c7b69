package io.ringdaemon.internal;

import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What is known of the program that a node runs.
 *
 * @param version empty if the node is no ring-daemon
 * @param protocolLevel the number of its {@link ProtocolLevel}
 * @param committedAt the date of its commit; empty if it was built without git
 */
public record Build(String version, Optional<Long> protocolLevel, Optional<Instant> committedAt) {
  /** Later releases may append more parts. */
  private static final Pattern ANNOUNCED =
      Pattern.compile("(.*)\\+level\\.(\\d{1,9})(?:\\.committed\\.(\\d{1,11}))?(?:\\..*)?");

  /** What the releases up to 0.5.0 announce, without a level. */
  private static final String BEFORE_LEVELS = "0.1.0-SNAPSHOT";

  /** Reads what a peer has {@link #announced}. Any other text is only a version. */
  public static Build parse(String release) {
    Matcher parts = ANNOUNCED.matcher(release);
    return parts.matches()
        ? new Build(
            parts.group(1),
            Optional.of(Long.parseLong(parts.group(2))),
            Optional.ofNullable(parts.group(3)).map(Long::parseLong).map(Instant::ofEpochSecond))
        : new Build(release, Optional.empty(), Optional.empty());
  }

  /** All of it in the one text that peers pass on (docs/dev/formats.md). */
  public String announced() {
    String date = committedAt.map(it -> ".committed." + it.getEpochSecond()).orElse("");
    return version + protocolLevel.map(level -> "+level." + level + date).orElse("");
  }

  /** Whether it is a daemon from before the last release. */
  public boolean isTooOld() {
    return protocolLevel.map(ProtocolLevel::isTooOld).orElse(version.equals(BEFORE_LEVELS));
  }

  /** Such as "protocol level 7, committed 2026-12-29T09:47:17Z"; empty if neither is known. */
  public String details() {
    return Stream.concat(
            protocolLevel.map(level -> "protocol level " + level).stream(),
            committedAt.map(date -> "committed " + date).stream())
        .collect(Collectors.joining(", "));
  }
}
