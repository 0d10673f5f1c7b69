package io.ringdaemon.feature.locks;

import io.ringdaemon.command.Result;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.kv.Key;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockView;
import io.ringdaemon.table.internal.CopiedValues;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.web.http.HttpProblem;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Confirms that this node's copy of the locks in etcd or Consul is current.
 *
 * <p><b>Threading:</b> any thread, except for {@link #probe} and {@link #stop}.
 */
final class StoreReads {
  /**
   * As long as reads wait for a leader in Consul, so that an election in the store fails none. With
   * the time until the next probe, it is less than the 10 s that a session outlives its node.
   */
  private static final Duration PATIENCE = Duration.ofSeconds(7);

  private static final Result<LockResult> CURRENT =
      Result.done("", new LockResult(List.of(), List.of(), LockTable.EMPTY));

  private final NodeContext node;
  private final CopiedValues store;
  private final Key<LockTable> key;
  private final LockPolls polls;
  private final LeaderContact contact;
  private boolean inUse; // until then, all blocking queries accept an old copy

  private boolean stopped;

  StoreReads(NodeContext node, CopiedValues store, Key<LockTable> key, LockPolls polls) {
    this.node = node;
    this.store = store;
    this.key = key;
    this.polls = polls;
    this.contact = new LeaderContact(any -> askStore(), polls::wakeAll);
  }

  /** Whether reads without {@code ?consistent} or {@code ?stale} ask the store. */
  boolean isDefault() {
    return node.config().locks().strong();
  }

  /** Completes with a view that has every change confirmed before the call, or fails with 500. */
  CompletionStage<LockView> current() {
    CompletionStage<Result<LockResult>> asked =
        node.work()
            .submit(
                Ticket.of(Lane.LOCKS),
                () -> false, // reads share one question
                () -> {
                  inUse = true;
                  return contact.read(LeaderContact.PROBE);
                });
    return node.offLoop(asked)
        .thenApply(result -> {
          if (result.effect().isEmpty()) {
            throw new HttpProblem(500, result.why());
          }
          return polls.view();
        });
  }

  /** See {@link CopiedValues#age}. */
  Optional<Duration> age() {
    return store.age(key.name());
  }

  /** Must be called on the loop, every second. */
  void probe() {
    contact.probe(inUse && polls.waiting() > 0);
  }

  /** The view no longer follows the copy, so an answer of the store proves nothing about it. */
  void stop() {
    stopped = true;
  }

  /** On the loop. */
  CompletionStage<Result<LockResult>> askStore() {
    return store
        .awaitCurrent(key, PATIENCE)
        .<Result<LockResult>>handle((done, failure) ->
            failure == null
                ? CURRENT
                : Result.refused(
                    "", "A request to etcd or Consul failed: " + Failures.message(failure)))
        .thenApply(result -> stopped ? Result.refused("", "this daemon is stopping") : result);
  }
}
