package io.ringdaemon.daemon.console;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** How a command signs in. */
public final class Credential {
  /** Has the tokens that commands use by default. */
  public static final Path DIRECTORY = Path.of("/etc/ring-daemon");

  public static final String OPERATOR_FILE = "operator.token";
  public static final String WORKER_FILE = "worker.token";

  /** The group that may read {@link #WORKER_FILE}. */
  public static final String WORKERS = "ring-daemon-workers";

  static final Credential NONE = given("");

  private static final String SEE_OPTIONS = "See --token-file, --user and --cert-file.";

  private final String fixed;
  private final Optional<TokenFile> file;
  private final String ifUnknown;
  private final String ifTooWeak;

  /**
   * @param fixed the header without a {@code file}; empty: none
   * @param ifUnknown what to do about status 401
   * @param ifTooWeak what to do about status 403; may be empty
   */
  private Credential(String fixed, Optional<TokenFile> file, String ifUnknown, String ifTooWeak) {
    this.fixed = fixed;
    this.file = file;
    this.ifUnknown = ifUnknown;
    this.ifTooWeak = ifTooWeak;
  }

  /** One that the user has chosen. */
  static Credential given(String authorization) {
    return new Credential(authorization, Optional.empty(), SEE_OPTIONS, "");
  }

  /** The token in a file that the user has chosen. */
  static Credential given(Path file) {
    return new Credential("", Optional.of(new TokenFile(file)), SEE_OPTIONS, "");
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
            "",
            Optional.of(new TokenFile(file)),
            "The token in " + file + " must be in server.auth_file.",
            name.equals(WORKER_FILE) ? "Run this as root." : "");
      }
    }
    return new Credential(
        "",
        Optional.empty(),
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

  /** The value of that header; empty: none. */
  String authorization() {
    return file.map(TokenFile::header).orElse(fixed);
  }

  /** After {@code refused} got status 401: whether there is another token to try by now. */
  boolean hasReplaced(String refused) {
    file.ifPresent(TokenFile::readAgain);
    return !authorization().equals(refused);
  }

  @Override
  public String toString() {
    return fixed.isEmpty() && file.isEmpty() ? "none" : "<hidden>";
  }
}
