package io.ringdaemon.client.internal;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * The token that a client sends to a daemon. One from a file can be replaced while the client runs.
 * A new token is used as soon as the daemon refuses the old one. A daemon delays refusals, so it is
 * also used without one after 11 s, when the daemon has read its accounts again.
 *
 * <p><b>Threading:</b> any thread.
 */
public final class AccessToken {
  public static final AccessToken NONE = of("");

  /** A daemon reads changed accounts within 10 s. */
  private static final Duration SETTLED = Duration.ofSeconds(11);

  /** No-break spaces, spaces without width, and byte order marks come along with a copy. */
  private static final String STRAY = "[\\u00A0\\u200B\\u2060\\uFEFF]+";

  private final List<Path> files; // the first readable one counts
  private final boolean byDefault;
  private volatile String header; // empty: none

  private AccessToken(List<Path> files, boolean byDefault, String header) {
    this.files = files;
    this.byDefault = byDefault;
    this.header = header;
  }

  /** One that never changes; empty for none. */
  public static AccessToken of(String value) {
    return new AccessToken(List.of(), false, value.isEmpty() ? "" : "Bearer " + value);
  }

  /** A name and a password, as a proxy may need. */
  public static AccessToken basic(String user, String password) {
    byte[] pair = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
    return new AccessToken(List.of(), false, "Basic " + Base64.getEncoder().encodeToString(pair));
  }

  /** The token in a file that the user has chosen. */
  public static AccessToken from(Path file) throws IOException {
    return new AccessToken(List.of(file), false, read(file));
  }

  /** That of the first readable file. There may be none yet. */
  static AccessToken byDefault(List<Path> files) throws IOException {
    Optional<Path> file = firstReadable(files);
    return new AccessToken(files, true, file.isPresent() ? read(file.get()) : "");
  }

  /** Whether the user has chosen nothing, so that the default files count. */
  public boolean isByDefault() {
    return byDefault;
  }

  /**
   * One of the default files, which are all in one folder; empty if the user has chosen a token.
   */
  Optional<Path> defaultFile() {
    return byDefault ? Optional.of(files.getFirst()) : Optional.empty();
  }

  /** Empty if the token is fixed, or no file can be read. */
  public Optional<Path> file() {
    return firstReadable(files);
  }

  private static Optional<Path> firstReadable(List<Path> files) {
    for (Path file : files) {
      if (Files.isReadable(file)) {
        return Optional.of(file);
      }
    }
    return Optional.empty();
  }

  /** The value of the header Authorization; empty for none. */
  public String header() {
    Optional<Path> file = file();
    if (file.isPresent() && isSettled(file.get())) {
      readAgain();
    }
    return header;
  }

  private static boolean isSettled(Path file) {
    try {
      return Files.getLastModifiedTime(file)
          .toInstant()
          .plus(SETTLED)
          .isBefore(InstantSource.system().instant());
    } catch (IOException gone) {
      return false;
    }
  }

  /** After a daemon has refused the header {@code refused}: whether there is another one by now. */
  public boolean hasReplaced(String refused) {
    readAgain();
    return !header.equals(refused);
  }

  /** A file that is unusable, perhaps while it is written, leaves the last token in use. */
  private void readAgain() {
    Optional<Path> file = file();
    try {
      if (file.isPresent() && Files.isRegularFile(file.get())) { // a pipe can be read only once
        header = read(file.get());
      }
    } catch (IOException unusable) {
      // If the daemon refuses the last token, the client reports that.
    }
  }

  private static String read(Path file) throws IOException {
    String text = SmallFiles.text(SmallFiles.read(file));
    String token = text.replaceAll("^" + STRAY + "|" + STRAY + "$", "").strip();
    if (token.isEmpty() || token.chars().anyMatch(c -> c <= ' ' || c > '~')) {
      throw new IOException(file + " must contain one line with a token, saved as UTF-8.");
    }
    return "Bearer " + token;
  }

  /** What an application can do if the daemon doesn't accept it. */
  String advice() {
    return header.isEmpty()
        ? "This client has no token: join the group ring-daemon-workers, set"
            + " RING_DAEMON_TOKEN_FILE, or call token()."
        : "The token%s must be in the daemon's server.auth_file."
            .formatted(file().map(path -> " in " + path).orElse(""));
  }
}
