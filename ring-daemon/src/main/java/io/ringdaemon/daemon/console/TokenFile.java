package io.ringdaemon.daemon.console;

import io.ringdaemon.daemon.config.Secret;
import io.ringdaemon.gossip.mesh.security.SecretFileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;

/**
 * The token in a file that may be replaced while a command runs. A new token is used once the
 * daemon refuses the old one, or has had time to read accounts that changed together with the file.
 * The second way avoids the refusal, which a daemon delays. Any thread.
 */
final class TokenFile {
  /** A daemon reads changed accounts within 10 s. */
  private static final Duration SETTLED = Duration.ofSeconds(11);

  private final Path file;
  private volatile String header;

  TokenFile(Path file) {
    this.file = file;
    this.header = read();
  }

  /** The value of {@code Authorization}. */
  String header() {
    try {
      if (Files.getLastModifiedTime(file)
          .toInstant()
          .plus(SETTLED)
          .isBefore(InstantSource.system().instant())) {
        readAgain();
      }
      return header;
    } catch (IOException gone) {
      return header;
    }
  }

  /** A file that is unusable, perhaps while it is written, leaves the last token in use. */
  void readAgain() {
    try {
      if (Files.isRegularFile(file)) { // a pipe can be read only once
        header = read();
      }
    } catch (CommandFailure unusable) {
      // If the daemon refuses the last token, the command reports that.
    }
  }

  private String read() {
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
}
