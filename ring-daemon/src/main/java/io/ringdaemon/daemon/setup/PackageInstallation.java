package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.Credential;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.process.BoundedRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

/** The Debian package: its paths, its groups and its service. */
final class PackageInstallation implements Installation {
  private static final String SERVICE = "ring-daemon";
  private static final Path DEFAULT = Path.of("/usr/share/ring-daemon", NodeSetup.CONFIG);

  /** More than the unit allows for a stop and a start. */
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  PackageInstallation() {
    if (!Files.exists(DEFAULT) || !Files.isDirectory(Path.of("/run/systemd/system"))) {
      throw new CommandFailure(
          ExitCode.USAGE,
          "This needs the Debian package and systemd. Without them, use --dir=DIR.");
    }
    if (!Files.isWritable(dir())) {
      throw new CommandFailure(
          ExitCode.USAGE, "Can't write to " + dir() + ". Run this as root, or use --dir=DIR.");
    }
  }

  @Override
  public Path dir() {
    return Credential.DIRECTORY;
  }

  @Override
  public Path dataDir() {
    return Path.of("/var/lib/ring-daemon");
  }

  @Override
  public boolean isDefault(String text) throws IOException {
    // That of an earlier package has fewer lines.
    return Files.readAllLines(DEFAULT)
        .containsAll(text.lines().filter(line -> !line.strip().startsWith("#")).toList());
  }

  @Override
  public void permit(Path file, SetupFiles.Reader reader) throws IOException {
    switch (reader) {
      case OWNER, AS_BEFORE -> {}
      case DAEMON -> permitGroup(file, SERVICE);
      case WORKERS -> permitGroup(file, Credential.WORKERS);
      case EVERYONE ->
          Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    }
  }

  private static void permitGroup(Path file, String group) throws IOException {
    var view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
    try {
      view.setGroup(
          file.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByGroupName(group));
    } catch (UserPrincipalNotFoundException missing) {
      throw new CommandFailure(
          ExitCode.NO, "There is no group " + group + ". Run: dpkg-reconfigure ring-daemon");
    }
    view.setPermissions(PosixFilePermissions.fromString("rw-r-----"));
  }

  @Override
  public boolean isService() {
    return true;
  }

  @Override
  public boolean isRunning() {
    return run("systemctl", "is-active", SERVICE).output().matches("activ.*|reloading");
  }

  @Override
  public void control(String verb) {
    long began = InstantSource.system().instant().getEpochSecond();
    String failure = run("systemctl", verb, SERVICE).failure(TIMEOUT);
    if (!failure.isEmpty()) {
      String why =
          run("journalctl", "-q", "-t", SERVICE, "-o", "cat", "-n", "20", "--since", "@" + began)
              .output()
              .lines()
              .filter(line -> line.startsWith(SERVICE + ": "))
              .map(line -> line.replaceFirst("^" + SERVICE + ": (Can't start: )?", ""))
              .findFirst()
              .orElse(failure);
      throw new CommandFailure(ExitCode.NO, "Can't " + verb + " the service: " + why);
    }
  }

  private static BoundedRun.Ended run(String... command) {
    return BoundedRun.run(List.of(command), Map.of(), TIMEOUT);
  }
}
