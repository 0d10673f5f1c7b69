package io.ringdaemon.daemon.tables;

import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.daemon.tables.RingRefusals.Refusal;
import io.ringdaemon.web.Finding;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Applies {@link RingChoice} to jobs, as {@link ChosenRing} does to pools and locks. It starts
 * nothing, because jobs run in every ring that has some. It only says where a new one is created.
 *
 * <p>Other daemons rely on this daemon's claim. So the claim doesn't change while a request that
 * may create a job is open, for example one that waits for a leader.
 *
 * <p><b>Threading:</b> confined to the loop, except for methods that say otherwise. <b>Bounds:</b>
 * one timer, and one entry for each open request.
 */
@SuppressWarnings("UndefinedEquals") // a request is known by the identity of its answer
public final class RingForNewJobs {
  /** Every heartbeat changes an instance, so changes are taken together. Requests don't wait. */
  private static final Duration DELAY = Duration.ofSeconds(5);

  private record Refused(Refusal why, long at) {}

  private final NodeContext node;
  private final RingChooser<?> chooser;
  private final RingRefusals refusals;
  private final Set<CompletableFuture<?>> creating = new HashSet<>(); // the answers of requests
  private Optional<RingChoice.Result> announced = Optional.empty();
  private boolean checkDue;
  private boolean stopped;
  private volatile String ring;
  private volatile Optional<Refused> refused = Optional.empty();

  private RingForNewJobs(NodeContext node, Map<String, RingRuntime> rings, List<String> possible) {
    var kind =
        new TableKind<>(
            "new jobs",
            RingClaims.JOBS,
            RingValue.JOBS.codec(),
            List.of(RingValue.JOBS.name()),
            false,
            file -> Optional.empty(),
            table -> List.of());
    this.node = node;
    this.chooser =
        new RingChooser<>(
            node, rings, kind, node.config().jobRing(), possible, false, this::checkSoon);
    this.refusals = new RingRefusals(kind.title(), chooser);
    this.ring = chooser.nameOf(chooser.preferred());
  }

  /** {@code possible}: the names of the rings that can have jobs on this node. Blocks. */
  public static RingForNewJobs start(
      NodeContext node, Map<String, RingRuntime> rings, List<String> possible) {
    RingForNewJobs started = new RingForNewJobs(node, rings, possible);
    return node.create(() -> {
      started.chooser.watch(started::checkSoon);
      var _ = started.check();
      return started;
    });
  }

  /** The name of the ring, unless the other daemons keep new jobs in the configured one. */
  public String preferred() {
    return chooser.nameOf(chooser.preferred());
  }

  /** The name of the ring. Call {@link #refuse} before a job is created there. Any thread. */
  public String ring() {
    return ring;
  }

  /**
   * Decides anew. Returns why a request may not create a job now, and what to do. If that is empty,
   * the request may create one in {@link #ring} until its {@code answer} is complete.
   */
  public Optional<String> refuse(CompletableFuture<?> answer) {
    creating.remove(answer);
    Optional<Refusal> refusal = check();
    refused = refusal.map(why -> new Refused(why, node.world().nanoTime()));
    if (refusal.isEmpty()) {
      creating.add(answer);
      var _ = answer.whenCompleteAsync((any, failure) -> onAnswered(answer), node.world().loop());
    }
    return refusal.map(refusals::text);
  }

  private void onAnswered(CompletableFuture<?> answer) {
    creating.remove(answer);
    checkSoon();
  }

  private void checkSoon() {
    if (!checkDue) {
      checkDue = true;
      node.world()
          .loop()
          .after(
              DELAY,
              () -> {
                checkDue = false;
                if (check().isEmpty()) {
                  refused = Optional.empty();
                }
              });
    }
  }

  private Optional<Refusal> check() {
    RingChoice.Result choice = chooser.decide();
    if (creating.isEmpty() && !stopped) {
      chooser.announce(choice);
      announced = Optional.of(choice);
      ring = chooser.nameOf(choice.ring());
    }
    return refusals
        .of(choice)
        .or(() ->
            Optional.of(refusals.starting(choice.ring()))
                .filter(any -> !announced.equals(Optional.of(choice))));
  }

  /** A warning while new jobs are refused, if one was asked for lately. Any thread. */
  public Optional<Finding> problem() {
    return refused
        .filter(it -> node.world().nanoTime() - it.at < RingRefusals.SHOWN_FOR)
        .map(it -> refusals.finding(it.why));
  }

  public void stop() {
    stopped = true;
    chooser.stop();
  }
}
