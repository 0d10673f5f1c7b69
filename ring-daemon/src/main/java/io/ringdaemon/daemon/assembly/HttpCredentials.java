package io.ringdaemon.daemon.assembly;

import io.netty.handler.ssl.SslContext;
import io.ringdaemon.daemon.config.HttpFiles;
import io.ringdaemon.daemon.local.TaskFailures;
import io.ringdaemon.daemon.local.Threads;
import io.ringdaemon.gossip.mesh.security.SecretFile;
import io.ringdaemon.gossip.mesh.security.TlsCredentials;
import io.ringdaemon.gossip.mesh.security.WatchedFiles;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.web.http.Accounts;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Certificates and accounts of HTTP. Their files are checked every 10 s, and new connections and
 * requests use the latest content ({@link WatchedFiles}). Also checks that no file with a secret,
 * of HTTP or of anything else, can be read by every user of this host.
 *
 * <p><b>Threading:</b> any thread; files are read on a thread of its own.
 */
final class HttpCredentials {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final long PERIOD_SECONDS = 10;

  private final ScheduledExecutorService checks;
  private final Supplier<Set<Path>> secretFiles;
  private final WatchedFiles<HttpFiles.Loaded> files;
  private volatile Set<Path> publicFiles = Set.of();
  private volatile Runnable onChange = () -> {};

  /**
   * Reads the files; throws {@code IllegalArgumentException} if they can't be used. Blocks.
   *
   * @param secretFiles whose permissions are checked
   */
  HttpCredentials(
      HttpFiles files, Supplier<Set<Path>> secretFiles, Threads threads, Metrics metrics) {
    this.checks = threads.start("http-files");
    this.secretFiles = secretFiles;
    checkPermissions();
    this.files = new WatchedFiles<>(WatchedFiles.read(files));
    var _ = // ends with the executor
        checks.scheduleWithFixedDelay(
            TaskFailures.OFF_THE_LOOP.guarded("the check of HTTP's files", this::check),
            PERIOD_SECONDS,
            PERIOD_SECONDS,
            TimeUnit.SECONDS);
    metrics.gauge(
        TlsCredentials.EXPIRY_METRIC,
        TlsCredentials.EXPIRY_HELP,
        () ->
            this.files
                .value()
                .tls()
                .map(tls -> (double) tls.notAfter().getEpochSecond())
                .orElse(Double.NaN),
        "use",
        "http");
  }

  /** Calls {@code changed} when certificates or accounts have changed. */
  void listen(Runnable changed) {
    onChange = changed;
  }

  Optional<SslContext> tls() {
    return files.value().tls().map(TlsCredentials::server);
  }

  Accounts accounts() {
    return files.value().accounts();
  }

  /** Replaces what is in use. */
  void use(WatchedFiles.Content<HttpFiles.Loaded> next) {
    if (files.use(next)) {
      changed();
    }
  }

  private void changed() {
    LOG.log(
        Level.INFO,
        "HTTP uses {0}; {1}.",
        files.value().tls().map(TlsCredentials::description).orElse("no TLS"),
        accounts());
    onChange.run();
  }

  private void checkPermissions() {
    Set<Path> found =
        secretFiles.get().stream()
            .filter(SecretFile::isPublic)
            .collect(Collectors.toCollection(TreeSet::new));
    if (!found.equals(publicFiles)) {
      publicFiles = found;
      found.forEach(file -> LOG.log(Level.WARNING, readable(file)));
    }
  }

  private static String readable(Path file) {
    return "every user of this host can read the secrets in %s: chmod o-r it".formatted(file);
  }

  /** Reads the files again if they have changed. Called every 10 s. */
  void check() {
    checkPermissions();
    if (files.check()) {
      changed();
    }
  }

  /** Files that can't be used or are readable by everyone, and a certificate that ends soon. */
  List<String> alerts(Instant now) {
    List<String> alerts = new ArrayList<>();
    if (!files.failure().isEmpty()) {
      alerts.add(files.failure() + ": what was read before stays in use for HTTP, fix the file");
    }
    publicFiles.forEach(file -> alerts.add(readable(file)));
    files
        .value()
        .tls()
        .filter(tls -> tls.expiresSoon(now))
        .map(TlsCredentials::notAfter)
        .ifPresent(end ->
            alerts.add(
                "the TLS certificate of HTTP %s at %s: renew server.tls_cert_path, after init with \"ring-daemon init --renew-certificate\""
                    .formatted(end.isBefore(now) ? "ended" : "ends", end)));
    return alerts;
  }

  void stop() {
    checks.shutdownNow();
  }
}
