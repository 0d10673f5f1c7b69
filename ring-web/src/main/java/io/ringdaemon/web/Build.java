package io.ringdaemon.web;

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
 * @param protocolLevel the number of its {@link io.ringdaemon.internal.ProtocolLevel}
 * @param committedAt the date of its commit; empty for an older daemon, or one built without git
 */
public record Build(String version, Optional<Long> protocolLevel, Optional<Instant> committedAt) {
  /** Later releases may append more parts. */
  private static final Pattern ANNOUNCED =
      Pattern.compile("(.*)\\+level\\.(\\d{1,9})(?:\\.committed\\.(\\d{1,11}))?(?:\\..*)?");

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

  /** All of it in one text, because older daemons pass on only one (docs/dev/formats.md). */
  public String announced() {
    String date = committedAt.map(it -> ".committed." + it.getEpochSecond()).orElse("");
    return version + protocolLevel.map(level -> "+level." + level + date).orElse("");
  }

  public Build withProtocolLevel(Optional<Long> level) {
    return new Build(version, level, committedAt);
  }

  /** Such as "protocol level 7, committed 2026-12-29T09:47:17Z"; empty if neither is known. */
  public String details() {
    return Stream.concat(
            protocolLevel.map(level -> "protocol level " + level).stream(),
            committedAt.map(date -> "committed " + date).stream())
        .collect(Collectors.joining(", "));
  }
}
