package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.Secret;
import io.ringdaemon.daemon.local.TaskFailures;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.gossip.mesh.security.TlsCredentials;
import io.ringdaemon.gossip.mesh.security.WatchedFiles;
import io.ringdaemon.store.Backend;
import io.ringdaemon.store.Tls;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Gives the clients of etcd and Consul a token, password or certificate whose file has been
 * replaced. If a file can't be used, the old content stays in use, with a warning.
 *
 * <p><b>Threading:</b> any thread; files are read on a thread of its own, which exists only if
 * there are any.
 */
public final class StoreCredentials {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");

  /**
   * The old secret may be revoked at once, and the leader's lock outlasts only about 3 s of
   * refusals.
   */
  private static final long PERIOD_SECONDS = 1;

  private final List<WatchedFiles<Backend>> watched = new CopyOnWriteArrayList<>();
  private final ScheduledExecutorService checks;

  StoreCredentials(Threads threads) {
    this.checks = threads.start("store-files");
  }

  /** Loading them renews the credentials of the backend. */
  private record BackendFiles(
      Backend backend, String secretFile, Supplier<String> secret, Optional<Tls> tls)
      implements WatchedFiles.Source<Backend> {
    @Override
    public List<Path> files() {
      Stream<String> certificates =
          tls.stream().flatMap(it -> Stream.of(it.certPath(), it.keyPath(), it.caPath()));
      return Stream.concat(Stream.of(secretFile), certificates)
          .filter(it -> !it.isEmpty())
          .map(Path::of)
          .toList();
    }

    @Override
    public Backend load() {
      if (!secretFile.isEmpty() && Secret.read(Path.of(secretFile)).isBlank()) {
        throw new IllegalArgumentException(secretFile + " is empty");
      }
      // A certificate and its key are replaced one after the other.
      tls.filter(it -> !it.certPath().isEmpty())
          .ifPresent(
              it -> TlsCredentials.requirePair(Path.of(it.certPath()), Path.of(it.keyPath())));
      backend.renewCredentials(secret.get());
      LOG.log(Level.INFO, "{0}: credentials were read again", backend.name());
      return backend;
    }
  }

  /** Follows the files of a backend that has just been opened with {@code secretInUse}. */
  void watch(
      Backend backend,
      String secretFile,
      Supplier<String> secret,
      String secretInUse,
      Optional<Tls> tls) {
    BackendFiles source = new BackendFiles(backend, secretFile, secret, tls);
    if (source.files().stream().noneMatch(Files::isRegularFile)) {
      return;
    }
    String stamp = source.stamp();
    var files =
        new WatchedFiles<>(
            new WatchedFiles.Content<>(
                source, backend, secret.get().equals(secretInUse) ? stamp : ""));
    watched.add(files);
    var _ =
        checks.scheduleWithFixedDelay(
            TaskFailures.OFF_THE_LOOP.guarded("the check of a store's files", files::check),
            PERIOD_SECONDS,
            PERIOD_SECONDS,
            TimeUnit.SECONDS);
  }

  /** Reads changed files now. Blocks. */
  public void check() {
    watched.forEach(WatchedFiles::check);
  }

  public List<Finding> findings() {
    return watched.stream()
        .filter(files -> !files.failure().isEmpty())
        .map(files ->
            new Finding(
                ProblemCode.CREDENTIALS_AT_RISK,
                Finding.Level.WARNING,
                "credentials",
                Wording.stop(
                    "The new credentials for %s can't be used: %s"
                        .formatted(files.value().name(), files.failure())),
                "Those from before stay in use, until they expire or the daemon restarts.",
                "Correct the file. It is read again within a second."))
        .toList();
  }

  void stop() {
    checks.shutdownNow();
  }
}
