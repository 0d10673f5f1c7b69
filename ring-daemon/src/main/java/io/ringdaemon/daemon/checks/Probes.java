package io.ringdaemon.daemon.checks;

import io.ringdaemon.client.internal.HostDialer;
import io.ringdaemon.daemon.config.CheckConfig;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.config.Redaction;
import io.ringdaemon.daemon.local.RealThreads;
import io.ringdaemon.daemon.process.BoundedRun;
import io.ringdaemon.daemon.process.HttpCall;
import io.ringdaemon.daemon.process.HttpUrl;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** Health checks by HTTP, TCP and command. */
public final class Probes {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final int MAX_LENGTH = 120;

  private Probes() {}

  /** {@code environment} is for commands. */
  static Probe of(CheckConfig check, Map<String, String> environment) {
    if (!check.http().isEmpty()) {
      return http(URI.create(check.http()));
    }
    return check.tcp().isEmpty()
        ? exec(check.exec(), environment)
        : tcp(HostPort.parse(check.tcp()).orElseThrow());
  }

  public static Probe http(URI url) {
    HttpUrl checked = HttpUrl.of(url);
    return limit -> HttpCall.get(checked, limit).thenApply(ended -> shorten(ended.failure()));
  }

  public static Probe tcp(HostPort to) {
    return onOwnThread(
        "tcp",
        limit -> {
          try {
            HostDialer.connect(to.host(), to.port(), limit, Socket::new).close();
            return "";
          } catch (UnknownHostException unknown) {
            return "no such host: " + to.host();
          } catch (IOException failed) {
            return shorten(HttpCall.describe(failed, limit));
          }
        });
  }

  /**
   * Readers see a result, so what the command prints goes only to the log, when it begins to fail.
   */
  private static Probe exec(List<String> command, Map<String, String> environment) {
    AtomicInteger lastCode = new AtomicInteger();
    return onOwnThread(
        "exec",
        limit -> {
          BoundedRun.Ended ended = BoundedRun.run(command, environment, limit);
          if (lastCode.getAndSet(ended.code()) != ended.code()
              && ended.code() != 0
              && !ended.output().isEmpty()) {
            LOG.log(
                System.Logger.Level.INFO,
                "The check {0} has printed: {1}",
                command.getFirst(),
                shorten(Redaction.echoes(command, ended.firstLine())));
          }
          return shorten(ended.publicFailure(limit));
        });
  }

  private static Probe onOwnThread(String kind, Function<Duration, String> work) {
    Executor thread = RealThreads.INSTANCE.start("check-" + kind);
    return limit -> CompletableFuture.supplyAsync(() -> work.apply(limit), thread);
  }

  private static String shorten(String text) {
    return Printable.text(text, MAX_LENGTH, '?');
  }
}
