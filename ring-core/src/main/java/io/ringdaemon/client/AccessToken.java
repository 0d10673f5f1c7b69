package io.ringdaemon.client;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The token that a client sends to a daemon. One from a file can be replaced while the client runs.
 *
 * <p><b>Threading:</b> any thread.
 */
final class AccessToken {
  private final Supplier<Optional<Path>> file;
  private volatile String value; // empty: none

  private AccessToken(Supplier<Optional<Path>> file, String value) {
    this.file = file;
    this.value = value;
  }

  /** One that never changes; empty for none. */
  static AccessToken of(String value) {
    return new AccessToken(Optional::empty, value);
  }

  /** {@code file} is asked before each read, because a default file may be created later. */
  static AccessToken from(Supplier<Optional<Path>> file) throws IOException {
    AccessToken token = new AccessToken(file, "");
    token.readAgain();
    return token;
  }

  String value() {
    return value;
  }

  void readAgain() throws IOException {
    Optional<Path> path = file.get();
    if (path.isPresent()) {
      String text = new String(SmallFiles.read(path.get()), StandardCharsets.UTF_8).strip();
      if (text.isEmpty() || text.chars().anyMatch(c -> c <= ' ' || c > '~')) {
        throw new IOException(path.get() + " must contain one line with a token");
      }
      value = text;
    }
  }

  /** What to do if the daemon doesn't accept it. */
  String advice() {
    return value.isEmpty()
        ? "This client has no token: join the group ring-daemon-workers, set"
            + " RING_DAEMON_TOKEN_FILE, or call token()."
        : "The token%s must be in the daemon's server.auth_file."
            .formatted(file.get().map(path -> " in " + path).orElse(""));
  }
}
