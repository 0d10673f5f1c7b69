package io.ringdaemon.daemon.assembly;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;

/** Notices that an update has replaced the Java on which this daemon runs. Any thread. */
final class ReplacedJava {
  private static final List<String> FILES = List.of("bin/java", "lib/modules", "lib/jspawnhelper");

  private final Path home;
  private final List<String> atStart;

  ReplacedJava(Path home) {
    this.home = home;
    this.atStart = identities();
  }

  private List<String> identities() {
    return FILES.stream().map(home::resolve).map(ReplacedJava::identity).toList();
  }

  /** Package managers give a file the date of its build, and a new inode. */
  private static String identity(Path file) {
    try {
      BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
      return attributes.fileKey() + " " + attributes.lastModifiedTime();
    } catch (IOException missing) {
      return "";
    }
  }

  Optional<Finding> notice() {
    return identities().equals(atStart)
        ? Optional.empty()
        : Optional.of(
            Finding.notice(
                ProblemCode.JAVA_REPLACED,
                "The Java in %s was updated or removed after this daemon started.".formatted(home),
                "The daemon keeps working on the old one, without the update's fixes.",
                "Restart it, on one host after the other: systemctl restart ring-daemon"));
  }
}
