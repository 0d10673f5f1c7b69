package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.client.Item;
import io.ringdaemon.client.ItemTask;
import io.ringdaemon.client.internal.LeaseLapsedException;
import io.ringdaemon.daemon.local.Background;
import io.ringdaemon.daemon.work.Guard;
import io.ringdaemon.daemon.work.LeasedCommand;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.daemon.work.Moment;
import io.ringdaemon.daemon.work.Renewal;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.LeaseTimes;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Runs the command of {@code ring-daemon work} for one item, while that is held. A watchdog ends it
 * before the leader gives the item away, even if this process is killed or frozen. Any thread.
 */
final class ChildTask implements ItemTask {
  /** How soon a child's own end is noticed. A recall is noticed at once. */
  private static final Duration STEP = Duration.ofMillis(250);

  /**
   * How the watchdog follows the worker's lease.
   *
   * @param minRenewal it gets a new deadline once the lease has grown by this much
   * @param postponed its deadlines are this much later than those of a service
   */
  private record Watch(Duration minRenewal, Duration postponed) {
    static final Watch USUAL = new Watch(Duration.ofMillis(500), Duration.ZERO);

    /**
     * A child needs all of a short lease to outlast an election, so it gets SIGTERM only at its
     * end. SIGKILL still comes in time: see {@link #STOP_MARGIN}.
     */
    static final Watch SHORT = new Watch(Duration.ofMillis(100), LeaseTimes.TERM_BEFORE_END);
  }

  /**
   * The leader waits this much longer than the children's stop time. It covers {@link
   * LeaseTimes#KILL_AFTER_TERM}, and the time that it takes to stop a hundred.
   */
  static final Duration STOP_MARGIN = Duration.ofSeconds(2);

  private static final int MAX_ERROR = 300;

  private enum End {
    /** The child was recalled, or has exited with 0. */
    ORDERLY,
    FAILED,
    LAPSED
  }

  private final String pool;
  private final List<String> command;
  private final LeasedCommand.Grace grace;
  private final Watch watch;
  private final Guard guard;
  private final boolean prefixed;
  private final Consumer<String> say;

  /** {@code prefixed}: whether the item's name is put before each line of a child's output. */
  ChildTask(
      String pool,
      List<String> command,
      Duration lease,
      LeasedCommand.Grace grace,
      Guard guard,
      boolean prefixed,
      Consumer<String> say) {
    this.pool = pool;
    this.command = command;
    this.grace = grace;
    this.watch = lease.compareTo(LeaseTimes.SHORT) < 0 ? Watch.SHORT : Watch.USUAL;
    this.guard = guard;
    this.prefixed = prefixed;
    this.say = say;
  }

  /**
   * Runs a command that does nothing. A host that can't do that should take no items. It also loads
   * this code, which would otherwise delay the first hand-over.
   */
  void rehearse() throws IOException {
    var lease = new Renewal.Granted(Moment.now(), Duration.ofMinutes(1));
    try (LeasedCommand child =
        LeasedCommand.start(
            LeasedCommand.Kind.ITEM, List.of("/bin/sh", "-c", ":"), Map.of(), grace, lease)) {
      // A signal would make the worker's start wait until kill(2) is linked.
      LeasedWork.ends(child.process(), grace.usual());
      child.end();
    } catch (IOException e) {
      throw new IOException("Can't start commands on this host: " + Failures.message(e), e);
    }
  }

  /**
   * The worker interrupts a task that outlasts the stop time. This one must not return while a
   * process of its child is left, so it works in a thread that isn't interrupted.
   */
  @Override
  public void run(Item item) throws IOException {
    CompletableFuture<Optional<Throwable>> ended = new CompletableFuture<>();
    Background.thread(
            "ring-worker-child",
            () -> {
              try {
                runChild(item);
                ended.complete(Optional.empty());
              } catch (Throwable failure) { // an Error too, or the task would never return
                ended.complete(Optional.of(failure));
              }
            })
        .start();
    Optional<Throwable> failure = ended.join();
    if (failure.orElse(null) instanceof LeaseLapsedException lapsed) {
      throw lapsed;
    }
    if (failure.isPresent()) {
      throw new IOException(Failures.message(failure.get()), failure.get());
    }
  }

  private void runChild(Item item) throws IOException, InterruptedException {
    Renewal.Granted lease = lease(item);
    // Returning would count as work that has ended by itself, so wait for a longer lease.
    while (lease.overdue() && item.await(STEP)) {
      lease = lease(item);
    }
    if (!item.held()) {
      return;
    }
    if (item.data().contains("\0")) { // Java's own message would show the data
      throw new IOException("its data has a NUL character, which POOL_DATA can't hold");
    }
    say.accept("Starting %s with epoch %s.".formatted(item.name(), item.epoch()));
    try (LeasedCommand child =
        LeasedCommand.start(
            LeasedCommand.Kind.ITEM,
            command.stream().map(word -> word.replace("{}", item.name())).toList(),
            Map.of(
                "POOL",
                pool,
                "POOL_ITEM",
                item.name(),
                "POOL_EPOCH",
                Long.toString(item.epoch()),
                "POOL_DATA",
                item.data()),
            grace,
            lease,
            guard,
            prefixed ? Printable.text(Passwords.masked(item.name())) + ": " : "")) {
      End end;
      try {
        end = keep(child, item, lease);
      } finally {
        if (!child.end()) { // also ends what it has left behind
          say.accept(
              "Processes of %s are left after SIGKILL, so the item isn't released yet. Do they run as another user?"
                  .formatted(item.name()));
          child.awaitGone(() -> false);
        }
      }
      // With a prefix, this also keeps the worker from exiting before the last lines are written.
      String error = end == End.FAILED || prefixed ? Passwords.masked(child.lastError()) : "";
      if (end == End.LAPSED) {
        throw new LeaseLapsedException();
      }
      if (end == End.FAILED) {
        throw new IOException(
            "exit code "
                + child.process().exitValue()
                + (error.isEmpty() ? "" : ": " + Printable.text(error, MAX_ERROR, ' ')));
      }
    }
  }

  /** Waits until the child must stop, or has ended. */
  private End keep(LeasedCommand child, Item item, Renewal.Granted first)
      throws IOException, InterruptedException {
    Renewal.Granted told = first;
    while (item.await(STEP) && child.process().isAlive() && !child.overdue()) {
      Renewal.Granted next = lease(item);
      if (next.left().plus(told.asked().age()).minus(told.left()).compareTo(watch.minRenewal)
          >= 0) {
        told = next;
        renew(child, next);
      }
    }
    if (child.lapsed()) {
      say.accept("Stopping %s: the lease wasn't renewed in time.".formatted(item.name()));
      return End.LAPSED;
    } else if (!item.held()) {
      say.accept("Stopping %s.".formatted(item.name()));
    } else if (child.process().exitValue() != 0) {
      return End.FAILED;
    } else {
      say.accept(
          "The command for %s has ended, so the item is assigned anew.".formatted(item.name()));
    }
    return End.ORDERLY;
  }

  private static void renew(LeasedCommand child, Renewal.Granted lease) throws IOException {
    try {
      child.renewed(lease);
    } catch (IOException watchdogGone) {
      if (!LeasedWork.ends(child.process(), STEP)) {
        throw new IOException("its watchdog has exited", watchdogGone);
      }
    }
  }

  /** The moment is read first, so that the watchdog's deadline is never too late. */
  Renewal.Granted lease(Item item) {
    return new Renewal.Granted(Moment.now(), item.leaseLeft().plus(watch.postponed));
  }
}
