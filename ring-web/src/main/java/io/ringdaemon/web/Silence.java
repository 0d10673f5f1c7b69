package io.ringdaemon.web;

import java.time.Instant;
import java.util.Set;

/**
 * An operator's order to mute a problem for a while.
 *
 * @param subject what the problem is about, or the host that has it; empty for all
 * @param reason may be empty
 * @param critical the {@link String#hashCode}s of the subjects that were critical when it began.
 *     For all others it covers only a warning
 */
public record Silence(
    ProblemCode code,
    String subject,
    Instant until,
    String by,
    String reason,
    Set<Integer> critical) {
  /** Whether it is about this problem of the daemon on {@code host}, at any level. */
  public boolean names(ProblemCode found, String about, String host) {
    return code == found
        && (subject.isEmpty()
            || subject.equals(about)
            || (code.scope() == ProblemCode.Scope.NODE && subject.equals(host)));
  }

  /** False once a problem that it names has got worse. */
  public boolean coversLevel(String about, Finding.Level level) {
    return level != Finding.Level.ALARM || critical.contains(about.hashCode());
  }
}
