package io.ringdaemon.spring;

import java.util.regex.Pattern;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Refuses a Spring Boot before 3.4.4, the first that can read classes of Java 25. It is in
 * spring.factories, because versions before 2.7 would not find the auto-configuration, and run each
 * {@link RunOnce} method on every instance.
 */
final class BootVersionCheck
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {
  private static final Pattern TOO_OLD =
      Pattern.compile("([12]|3\\.[0-3])\\..*|3\\.4\\.[0-3](-.*)?");

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    String version = String.valueOf(SpringBootVersion.getVersion());
    if (TOO_OLD.matcher(version).matches()
        && RingDaemonAutoConfiguration.Enabled.in(context.getEnvironment())) {
      throw new SetupException(
          "The starter of ring-daemon needs Spring Boot 3.4.4 or later, but this application has %s."
              .formatted(version),
          "Upgrade Spring Boot, or use the client library ring-core without the starter.");
    }
  }
}
