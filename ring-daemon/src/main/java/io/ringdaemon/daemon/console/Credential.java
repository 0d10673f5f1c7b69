package io.ringdaemon.daemon.console;

import io.ringdaemon.client.internal.AccessToken;
import io.ringdaemon.client.internal.DaemonFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The files with which commands sign in by default, and what to do if a daemon refuses them. */
public final class Credential {
  /** Has the tokens that commands use by default. */
  public static final Path DIRECTORY = DaemonFinder.DIRECTORY;

  public static final String OPERATOR_FILE = DaemonFinder.OPERATOR_FILE;
  public static final String WORKER_FILE = DaemonFinder.WORKER_FILE;

  /** The group that may read {@link #WORKER_FILE}. */
  public static final String WORKERS = "ring-daemon-workers";

  private static final String SEE_OPTIONS = "See --token-file, --user and --cert-file.";

  private Credential() {}

  /**
   * What to do about an answer with this status; empty if the token isn't the cause.
   *
   * @param dir has the default tokens
   */
  static String advice(int status, AccessToken token, Path dir) {
    if (!token.isByDefault() || (status != 401 && status != 403)) {
      return status == 401 ? SEE_OPTIONS : "";
    }
    Optional<Path> file = token.file();
    if (status == 403) {
      return file.equals(Optional.of(dir.resolve(WORKER_FILE))) ? "Run this as root." : "";
    }
    if (file.isPresent()) {
      return "The token in " + file.get() + " must be in server.auth_file.";
    }
    return Files.exists(dir.resolve(WORKER_FILE))
        ? "Run this as root. Or, to read and run jobs, join the group %1$s (usermod -aG %1$s %2$s) and log in again."
            .formatted(WORKERS, System.getProperty("user.name"))
        : SEE_OPTIONS + " For commands without options: docs/security.md, \"Local commands\".";
  }
}
