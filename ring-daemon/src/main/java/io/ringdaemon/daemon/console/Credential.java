package io.ringdaemon.daemon.console;

import io.ringdaemon.daemon.config.Secret;
import io.ringdaemon.gossip.mesh.security.SecretFileException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * How a command signs in.
 *
 * @param authorization value of that header; empty: none
 * @param ifUnknown what to do about status 401
 * @param ifTooWeak what to do about status 403; may be empty
 */
public record Credential(String authorization, String ifUnknown, String ifTooWeak) {
  /** Has the tokens that commands use by default. */
  public static final Path DIRECTORY = Path.of("/etc/ring-daemon");

  public static final String OPERATOR_FILE = "operator.token";
  public static final String WORKER_FILE = "worker.token";

  /** The group that may read {@link #WORKER_FILE}. */
  public static final String WORKERS = "ring-daemon-workers";

  static final Credential NONE = given("");

  /** One that the user has chosen. */
  static Credential given(String authorization) {
    return new Credential(authorization, "See --token-file, --user and --cert-file.", "");
  }

  /**
   * The first of the token files {@code names} in {@code dir} that this user can read. It is only
   * for this host's own daemon, not for another port of this host: that may be a tunnel, or another
   * user's program.
   */
  static Credential byDefault(DaemonUrl daemon, Path dir, List<String> names) {
    if (!daemon.isDefault()) {
      return NONE;
    }
    for (String name : names) {
      Path file = dir.resolve(name);
      if (Files.isReadable(file)) {
        return new Credential(
            bearer(file),
            "The token in " + file + " must be in server.auth_file.",
            name.equals(WORKER_FILE) ? "Run this as root." : "");
      }
    }
    return new Credential(
        "",
        Files.exists(dir.resolve(WORKER_FILE))
            ? "Run this as root. Or, to read and run jobs, join the group %1$s (usermod -aG %1$s %2$s) and log in again."
                .formatted(WORKERS, System.getProperty("user.name"))
            : NONE.ifUnknown
                + " For commands without options: docs/security.md, \"Local commands\".",
        "");
  }

  /** What to do about an answer with this status; empty if the credential isn't the cause. */
  String advice(int status) {
    return status == 401 ? ifUnknown : status == 403 ? ifTooWeak : "";
  }

  /** The header for the token in {@code file}. */
  static String bearer(Path file) {
    try {
      String token = Secret.read(file).strip();
      if (token.isEmpty() || token.chars().anyMatch(c -> c <= ' ' || c > '~')) {
        throw new CommandFailure(ExitCode.USAGE, file + " must contain one line with a token.");
      }
      return "Bearer " + token;
    } catch (SecretFileException unusable) {
      throw new CommandFailure(ExitCode.USAGE, String.valueOf(unusable.getMessage()));
    }
  }

  @Override
  public String toString() {
    return authorization.isEmpty() ? "none" : "<hidden>";
  }
}
