package io.ringdaemon.daemon.config;

import java.time.Duration;
import java.util.List;

/**
 * A health check of the application that this daemon speaks for: one of {@code http}, {@code tcp}
 * and {@code exec}.
 *
 * @param name what pages, metrics and the ring call it; empty: made from what it asks
 * @param http a URL that answers 2xx when all is well
 * @param tcp {@code HOST:PORT} that can be connected to
 * @param exec program and arguments that ends with 0
 * @param interval from the end of one to the begin of the next
 * @param timeout after which no answer is a failure
 * @param threshold failures in a row that make the instance unhealthy
 * @param successes successes in a row that bring it back
 */
public record CheckConfig(
    String name,
    String http,
    String tcp,
    List<String> exec,
    Duration interval,
    Duration timeout,
    int threshold,
    int successes) {
  public CheckConfig {
    HookConfig.checkName(name);
    exec = List.copyOf(exec);
    tcp = HostPort.address(tcp);
    int kinds = (http.isEmpty() ? 0 : 1) + (tcp.isEmpty() ? 0 : 1) + (exec.isEmpty() ? 0 : 1);
    InvalidSetting.unless(
        kinds == 1, "http", kinds + " of the three", "exactly one of http, tcp and exec");
    InvalidSetting.unless(
        http.isEmpty() || HookConfig.isHttp(http),
        "http",
        http,
        "http://HOST… or https://HOST…, without a password");
    InvalidSetting.unless(
        tcp.isEmpty() || HostPort.parse(tcp).filter(at -> at.port() > 0).isPresent(),
        "tcp",
        tcp,
        "HOST:PORT");
    CommandWords.check("exec", exec);
    InvalidSetting.unlessWithin("interval", interval, "100ms", "1h");
    InvalidSetting.unlessWithin("timeout", timeout, "10ms", "5m");
    InvalidSetting.unlessWithin("threshold", threshold, 1, 100);
    InvalidSetting.unlessWithin("successes", successes, 1, 100);
  }

  /**
   * How pages, metrics and the ring call the check, without its secrets: its name, or {@code http
   * http://HOST:PORT}, {@code tcp HOST:PORT}, {@code exec PROGRAM}.
   */
  public String label() {
    if (!name.isEmpty()) {
      return name;
    }
    return !http.isEmpty()
        ? "http " + Redaction.urls(http)
        : !tcp.isEmpty() ? "tcp " + tcp : "exec " + exec.getFirst();
  }
}
