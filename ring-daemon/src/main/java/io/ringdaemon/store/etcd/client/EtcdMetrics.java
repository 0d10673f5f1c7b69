package io.ringdaemon.store.etcd.client;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.ringdaemon.client.internal.HostDialer;
import io.ringdaemon.daemon.local.TaskFailures;
import io.ringdaemon.store.StoreException;
import io.ringdaemon.store.Tls;
import io.ringdaemon.store.etcd.EtcdConfig;
import io.ringdaemon.store.etcd.EtcdSpace;
import io.ringdaemon.store.etcd.SpaceWatch;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * Reads how full etcd is from the page {@code /metrics} of its client port. That page needs no
 * user, and unlike the gRPC API of etcd 3.4 and 3.5 it has the quota.
 *
 * <p><b>Threading:</b> a thread of its own. <b>Bounds:</b> one request a minute; four while etcd
 * fills up or the page can't be read.
 */
final class EtcdMetrics implements SpaceWatch {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");
  private static final Duration INTERVAL = Duration.ofMinutes(1);
  private static final Duration SHORT_INTERVAL = Duration.ofSeconds(15);
  private static final int MAX_BYTES = 2 << 20;

  /** This many failures in a row are logged, so that a restart of etcd isn't. */
  private static final int MAX_FAILURES = 8;

  private final EtcdConfig config;
  private final Supplier<EtcdAddress> member;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(EtcdClient.threads("etcd-space"));
  private volatile Optional<EtcdSpace> fillingUp = Optional.empty();
  private int failures;
  private long dueAt = System.nanoTime();

  /** Starts. {@code member}: one that answers. */
  EtcdMetrics(EtcdConfig config, Supplier<EtcdAddress> member) {
    this.config = config;
    this.member = member;
    Runnable task = TaskFailures.OFF_THE_LOOP.guarded("the check of etcd's space", this::check);
    var _ = thread.scheduleWithFixedDelay(task, 0, SHORT_INTERVAL.toSeconds(), TimeUnit.SECONDS);
  }

  @Override
  public Optional<EtcdSpace> fillingUp() {
    return fillingUp;
  }

  @Override
  public void stop() {
    thread.shutdownNow();
  }

  private void check() {
    long began = System.nanoTime();
    if (began - dueAt < 0) {
      return;
    }
    try {
      fillingUp = Optional.of(read(config, member.get())).filter(EtcdSpace::isFillingUp);
      failures = 0;
    } catch (IOException | IllegalArgumentException failure) {
      if (++failures == MAX_FAILURES) {
        fillingUp = Optional.empty();
        LOG.log(
            Level.WARNING,
            "{0}: /metrics can''t be read, so status won''t warn before it is full: {1}",
            config,
            StoreException.rootMessage(failure));
      }
    }
    boolean soon = fillingUp.isPresent() || (failures > 0 && failures < MAX_FAILURES);
    dueAt = soon ? began : began + INTERVAL.toNanos();
  }

  /** Blocks. */
  static EtcdSpace read(EtcdConfig config, EtcdAddress member) throws IOException {
    return EtcdSpace.of(page(config, member).lines())
        .orElseThrow(() -> new IOException("the answer lacks the size and quota"));
  }

  /** Blocks. With HTTP/1.0 the answer has no chunks, and ends with the connection. */
  static String page(EtcdConfig config, EtcdAddress member) throws IOException {
    Duration timeout = config.dialTimeout();
    try (Socket plain = HostDialer.connect(member.host(), member.port(), timeout, Socket::new)) {
      plain.setSoTimeout((int) timeout.toMillis());
      Socket socket =
          config.tls().isEmpty() ? plain : secured(plain, config.tls().get(), member.name());
      String request = "GET /metrics HTTP/1.0\r\nHost: " + member.endpoint() + "\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
    }
  }

  private static Socket secured(Socket plain, Tls tls, String host) throws IOException {
    SslContextBuilder builder = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
    String name = tls.serverName().isEmpty() ? host : tls.serverName();
    SSLSocket socket =
        (SSLSocket)
            ((JdkSslContext) tls.context(builder, "etcd"))
                .context()
                .getSocketFactory()
                .createSocket(plain, name, plain.getPort(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setProtocols(tls.protocols().toArray(String[]::new));
    if (!tls.cipherSuites().isEmpty()) {
      parameters.setCipherSuites(tls.cipherSuites().toArray(String[]::new));
    }
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    return socket;
  }
}
