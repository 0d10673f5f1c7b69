package io.ringdaemon.daemon.setup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Where a daemon's files are, and what runs it: the package's service, or the user. */
interface Installation {
  /** {@code dir}: the option {@code --dir}. */
  static Installation of(Optional<Path> dir) {
    return dir.<Installation>map(it -> new Directory(it.toAbsolutePath().normalize()))
        .orElseGet(PackageInstallation::new);
  }

  /** Of the configuration; absolute. */
  Path dir();

  Path dataDir();

  /** Whether a file with this text came with the installation, and has not been edited. */
  default boolean isDefault(String text) throws IOException {
    return false;
  }

  /** Lets {@code reader} read a file that only its owner can read so far. */
  default void permit(Path file, SetupFiles.Reader reader) throws IOException {}

  /** Whether {@code init} starts and stops the daemon. */
  default boolean isService() {
    return false;
  }

  default boolean isRunning() {
    return false;
  }

  /** {@code start}, {@code restart} or {@code stop}. Returns when that is done. */
  default void control(String verb) {}

  /** {@code --dir}: everything belongs to the user, who starts the daemon. */
  record Directory(Path dir) implements Installation {
    @Override
    public Path dataDir() {
      return dir.resolve("data");
    }
  }
}
