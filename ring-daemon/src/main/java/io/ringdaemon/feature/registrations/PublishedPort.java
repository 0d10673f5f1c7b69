package io.ringdaemon.feature.registrations;

import io.ringdaemon.client.internal.HostDialer;
import io.ringdaemon.daemon.checks.Probe;
import io.ringdaemon.daemon.checks.Probes;
import io.ringdaemon.daemon.config.HostPort;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Checks a program at the address that the ring shows, and notices one that listens only on
 * loopback. That address can change when the daemon restarts.
 */
final class PublishedPort {
  private static final CompletionStage<String> PASSED = CompletableFuture.completedStage("");

  private final Supplier<String> address;
  private final Map<HostPort, Probe> probes = new ConcurrentHashMap<>();

  /** {@code address} has a port. */
  PublishedPort(Supplier<String> address) {
    this.address = address;
  }

  /** Passes while the port accepts connections. */
  Probe isOpen() {
    return limit -> {
      HostPort published = published();
      return connect(published, limit)
          .thenCompose(failure ->
              failure.isEmpty()
                  ? PASSED
                  : onlyOnLoopback(published, limit)
                      .thenApply(why -> why.isEmpty() ? failure + " (" + published + ")" : why));
    };
  }

  /**
   * Passes while {@code check} does, unless the program listens only on loopback. A port that is
   * merely closed passes, because it may be one for UDP, or behind NAT.
   */
  Probe besides(Probe check) {
    return limit ->
        check
            .ask(limit)
            .thenCompose(failure ->
                failure.isEmpty()
                    ? onlyOnLoopback(published(), limit)
                    : CompletableFuture.completedStage(failure));
  }

  /** Completes with the failure, or an empty text if that isn't the case. */
  private CompletionStage<String> onlyOnLoopback(HostPort published, Duration limit) {
    return CompletableFuture.supplyAsync(() -> {
      if (!isOfThisHost(published.host()) || isOpen(published, limit)) {
        return "";
      }
      return Stream.of("127.0.0.1", "::1")
          .filter(loopback -> isOpen(new HostPort(loopback, published.port()), limit))
          .findFirst()
          .filter(loopback -> !isOpen(published, limit)) // the program may have just started
          .map(loopback ->
              "the program listens only on loopback, but the ring shows %s. Let it listen on that address, or use --address=%s"
                  .formatted(published, loopback))
          .orElse("");
    });
  }

  private static boolean isOfThisHost(String host) {
    try {
      for (InetAddress one : HostDialer.addresses(host)) {
        if (one.isLoopbackAddress() || NetworkInterface.getByInetAddress(one) != null) {
          return true;
        }
      }
      return false;
    } catch (SocketException unknown) {
      return false; // then the failure is reported without this diagnosis
    }
  }

  private HostPort published() {
    return HostPort.parse(address.get()).orElseThrow();
  }

  private boolean isOpen(HostPort to, Duration limit) {
    return connect(to, limit).toCompletableFuture().join().isEmpty();
  }

  private CompletionStage<String> connect(HostPort to, Duration limit) {
    return probes.computeIfAbsent(to, Probes::tcp).ask(limit);
  }
}
