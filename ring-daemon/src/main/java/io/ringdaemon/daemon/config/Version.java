package io.ringdaemon.daemon.config;

import io.ringdaemon.internal.Build;
import io.ringdaemon.internal.ProtocolLevel;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;
import java.util.Properties;

/** Which build this is. */
public final class Version {
  private static final String WRITTEN_BY_MAVEN =
      "/META-INF/maven/io.ringdaemon/ring-daemon/pom.properties";

  private Version() {}

  public static Build build() {
    return new Build(text(), Optional.of(ProtocolLevel.latest().number()), committedAt());
  }

  /** The build writes it in Unix seconds, unless it runs without git. */
  private static Optional<Instant> committedAt() {
    try (InputStream in = Version.class.getResourceAsStream("commit-time")) {
      String seconds =
          in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
      return seconds.matches("\\d{1,11}")
          ? Optional.of(Instant.ofEpochSecond(Long.parseLong(seconds)))
          : Optional.empty();
    } catch (IOException unreadable) {
      return Optional.empty();
    }
  }

  /** The version in this jar, {@code dev} when running from compiled classes. */
  public static String text() {
    try (InputStream in = Version.class.getResourceAsStream(WRITTEN_BY_MAVEN)) {
      if (in == null) {
        return "dev";
      }
      var properties = new Properties();
      properties.load(in);
      return properties.getProperty("version", "dev");
    } catch (IOException unreadable) {
      return "unknown";
    }
  }
}
