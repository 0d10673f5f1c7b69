package io.ringdaemon.daemon.checks;

import io.ringdaemon.daemon.config.CheckConfig;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * The health checks of the application behind one ring's instance: while one fails, the instance is
 * unhealthy in the ring, and doesn't lead.
 *
 * <p><b>Threading:</b> confined to the loop.
 */
public final class Checks {
  private static final int MAX_LENGTH = 240;

  private final RingMember member;
  private final List<Check> checks;

  public Checks(World world, List<CheckConfig> configs, RingMember member, Metrics metrics) {
    this.member = member;
    this.checks = new ArrayList<>();
    for (CheckConfig config : configs) {
      checks.add(check(world, config, unique(config.label()), metrics));
    }
  }

  /** Starts. The instance is unhealthy until its checks have passed, except after a restart. */
  public void start() {
    report();
    checks.forEach(Check::start);
    member.lifecycler().ifPresent(lifecycler -> lifecycler.onResume(this::resume));
  }

  private CompletionStage<?> resume() {
    checks.forEach(Check::resume);
    return CompletableFuture.allOf(
        checks.stream().map(Check::firstResult).toArray(CompletableFuture<?>[]::new));
  }

  /** Two checks may have the same target, so they are numbered. */
  private String unique(String label) {
    long same =
        checks.stream()
            .filter(check -> check.name().equals(label) || check.name().startsWith(label + " #"))
            .count();
    return same == 0 ? label : label + " #" + (same + 1);
  }

  private Check check(World world, CheckConfig config, String name, Metrics metrics) {
    String ring = member.ring().name();
    Map<String, String> environment = Map.of("RING", ring, "INSTANCE_ID", member.config().selfId());
    Check.Rule rule =
        new Check.Rule(
            name,
            config.interval(),
            config.timeout(),
            config.threshold(),
            config.successes(),
            Probes.of(config, environment));
    Check check =
        new Check(world, rule, answer -> count(metrics, ring, name, answer), this::report);
    metrics.gauge(
        "ring_daemon_check_passing",
        "1 while the check passes, else 0",
        () -> check.failing().isEmpty() ? 1 : 0,
        "ring",
        ring,
        "check",
        name);
    return check;
  }

  private static void count(Metrics metrics, String ring, String name, Check.ProbeResult answer) {
    String result = answer.wrong().isEmpty() ? "pass" : answer.timedOut() ? "timeout" : "fail";
    metrics
        .counter(
            "ring_daemon_checks_total",
            "Health checks of the application, by result",
            "ring",
            ring,
            "check",
            name,
            "result",
            result)
        .increment();
    metrics
        .latency(
            "ring_daemon_check_duration_seconds",
            "Duration of health checks",
            "ring",
            ring,
            "check",
            name)
        .record(answer.nanos());
  }

  private void report() {
    String failing =
        checks.stream()
            .filter(check -> !check.failing().isEmpty())
            .map(check -> check.name() + ": " + check.failing())
            .collect(Collectors.joining("; "));
    member.failingCheck(Printable.text(failing, MAX_LENGTH, '?'));
  }
}
