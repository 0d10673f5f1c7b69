package io.ringdaemon.daemon.config;

import io.ringdaemon.gossip.mesh.security.SecretFile;
import io.ringdaemon.gossip.mesh.security.SecretFileException;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Chat services put their secret into a webhook's URL, so its file shouldn't be public. */
public final class PublicWebhooks {
  private static final String WITHOUT_PATH = "[^/]*//[^/?]*/?";

  private PublicWebhooks() {}

  /** A notice if every user of this host can read a webhook's path or query in the file. Blocks. */
  public static Optional<Finding> notice(Path file, DaemonConfig config) {
    return areIn(file, config)
        ? Optional.of(
            new Finding(
                ProblemCode.CREDENTIALS_AT_RISK,
                Finding.Level.NOTICE,
                "",
                "Every user of this host can read the URL of a webhook in " + file + ".",
                "It may contain a secret.",
                "Give the file to the daemon's group, and chmod o-r it."))
        : Optional.empty();
  }

  private static boolean areIn(Path file, DaemonConfig config) {
    List<String> urls =
        hooks(config)
            .map(HookConfig::webhook)
            .filter(url -> !url.isEmpty() && !url.matches(WITHOUT_PATH))
            .toList();
    try {
      // A URL that comes from an option or a variable isn't in the text.
      return !urls.isEmpty()
          && SecretFile.isPublic(file)
          && urls.stream().anyMatch(SecretFile.text(file)::contains);
    } catch (SecretFileException unreadable) {
      return false;
    }
  }

  private static Stream<HookConfig> hooks(DaemonConfig config) {
    return Stream.concat(
            Stream.concat(
                Stream.of(config.onProblem()),
                JobsConfig.OPTIONS.stream().map(config.jobs()::hooks)),
            config.rings().values().stream()
                .map(RingConfig::leaderElection)
                .flatMap(it -> Stream.of(it.onLeaderStart(), it.onLeaderStop())))
        .flatMap(List::stream);
  }
}
