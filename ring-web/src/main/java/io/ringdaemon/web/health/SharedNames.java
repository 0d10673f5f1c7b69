package io.ringdaemon.web.health;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The notice that several accounts use one name, as two teams may do by mistake. */
public final class SharedNames {
  private SharedNames() {}

  /**
   * Empty unless the accounts differ.
   *
   * @param subject such as "pool cameras"
   * @param accounts their names; an empty one isn't known
   */
  public static Optional<Finding> notice(String subject, Stream<String> accounts) {
    List<String> known = accounts.filter(it -> !it.isEmpty()).distinct().sorted().toList();
    return known.size() < 2
        ? Optional.empty()
        : Optional.of(
            Finding.notice(
                ProblemCode.NAME_CONFLICT,
                "Several accounts use the %s: %s.".formatted(subject, Wording.names(known)),
                "If they belong to different applications, these take each other's work.",
                "In that case give each its own name, and limit the accounts: see docs/security.md, \"Share a cluster\"."));
  }
}
