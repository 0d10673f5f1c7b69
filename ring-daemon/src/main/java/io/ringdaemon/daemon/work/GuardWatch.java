package io.ringdaemon.daemon.work;

import io.ringdaemon.daemon.process.ProcessMark;
import io.ringdaemon.daemon.proof.CrashReport;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The daemon's side of a {@link Guard}: it watches the guards that renewals name, and reports to
 * the leader when one of them shows proof. Each renewal names the guard again, so a daemon that has
 * restarted needs no saved state.
 *
 * <p><b>Guarantee:</b> only a request that may renew the work can name its guard, and only that
 * process can give itself the name that is the proof. A guard that is gone proves nothing.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> 1,000 guards; for further ones the lease decides.
 */
public final class GuardWatch {
  private static final System.Logger log = System.getLogger(GuardWatch.class.getName());

  private static final int MAX_GUARDS = 1_000;
  private static final Duration POLL = Duration.ofMillis(100);

  /** A guard's process. A process that gets the same number later has another start. */
  record Id(long pid, String started, String name) {
    private static final Pattern TEXT = Pattern.compile("(\\d{1,9})-(\\d{1,19})-([0-9a-f]{8})");

    static Id parse(String text) {
      Matcher parts = TEXT.matcher(text);
      if (!parts.matches()) {
        throw HttpProblem.invalidParameter(
            "guard", "Only ring-daemon's own commands have a \"guard\". Leave it out.");
      }
      return new Id(Long.parseLong(parts.group(1)), parts.group(2), parts.group(3));
    }

    String text() {
      return pid + "-" + started + "-" + name;
    }

    private State state() {
      String shown =
          ProcessMark.of(pid)
              .filter(it -> it.started().equals(started))
              .map(ProcessMark::name)
              .orElse("");
      return shown.equals("guard-" + name)
          ? State.GUARDING
          : shown.equals("ended-" + name) ? State.PROVED : State.GONE;
    }
  }

  private enum State {
    GUARDING,
    PROVED,
    GONE
  }

  private final boolean configured;
  private final BiConsumer<Duration, Runnable> timer;
  private final Map<Id, CrashReport> guards = new HashMap<>();
  private boolean polling;
  private boolean warned;

  /** {@code configured}: the option {@code quick_failover}. {@code timer} runs a task later. */
  public GuardWatch(boolean configured, BiConsumer<Duration, Runnable> timer) {
    this.configured = configured;
    this.timer = timer;
  }

  /** Its tasks read files, so they run on {@code executor}, not on the loop. */
  public static GuardWatch of(boolean configured, ScheduledExecutorService executor) {
    return new GuardWatch(configured, CrashReport.timer(executor));
  }

  /**
   * Watches the guard that a renewal's {@code query} names, if any. The report replaces that of an
   * earlier renewal, whose incarnation or run may be over.
   *
   * @param subject the process, for the log
   * @param report tells the leader that its work has ended, and completes with whether the leader
   *     has decided. It may be repeated.
   */
  public synchronized void watch(
      Params query, String subject, Supplier<CompletionStage<Boolean>> report) {
    Optional<Id> named = query.first("guard").map(Id::parse);
    if (named.isEmpty() || !(configured || query.text("quick").equals("true"))) {
      return;
    }
    Id id = named.get();
    if (!guards.containsKey(id) && (guards.size() >= MAX_GUARDS || id.state() == State.GONE)) {
      log.log(
          warned ? Level.DEBUG : Level.INFO,
          "Can't watch the guard of %s, so after a crash its lease decides. Does it run on another host or in another container?"
              .formatted(Printable.text(subject)));
      warned = true;
      return;
    }
    guards.put(id, new CrashReport(subject, report));
    pollLater();
  }

  /** The process has reported the end of its work itself. */
  public synchronized void forget(Params query) {
    query.first("guard").map(Id::parse).ifPresent(guards::remove);
  }

  private void pollLater() {
    if (!polling && !guards.isEmpty()) {
      polling = true;
      timer.accept(POLL, this::poll);
    }
  }

  private synchronized void poll() {
    guards
        .entrySet()
        .removeIf(guard -> {
          State state = guard.getKey().state();
          if (state == State.PROVED) {
            guard.getValue().send(timer);
          }
          return state != State.GUARDING;
        });
    polling = false;
    pollLater();
  }
}
