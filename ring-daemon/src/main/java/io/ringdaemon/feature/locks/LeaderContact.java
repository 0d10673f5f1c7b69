package io.ringdaemon.feature.locks;

import io.ringdaemon.command.Result;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockKeeper;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.Operation;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Fails all reads of strong locks as soon as one hasn't reached the leader, until the leader
 * answers again. For locks in etcd or Consul, the store takes the place of the leader.
 *
 * <p>A holder such as {@code consul lock} notices a loss only through its blocking query. So if
 * this node is cut off, that query and its repetitions must fail before the other side has ended
 * the holder's session. There is no time for each of them to wait for a leader.
 *
 * <p>Confined to the loop. <b>Bounds:</b> an entry for each request that waits.
 */
final class LeaderContact {
  static final LockCommand PROBE =
      new LockCommand.Transaction(List.of(Operation.of(Operation.Verb.CHECK_NOT_EXISTS, "")));
  private static final Result<LockResult> NO_LEADER = Result.refused("", LockKeeper.NO_LEADER);

  private final Function<LockCommand, CompletionStage<Result<LockResult>>> leader;
  private final Runnable endBlockingQueries;
  private final Set<CompletableFuture<Result<LockResult>>> unanswered =
      Collections.newSetFromMap(new IdentityHashMap<>());
  private Optional<Result<LockResult>> lost =
      Optional.empty(); // how the latest read or probe has failed
  private boolean probing;

  LeaderContact(
      Function<LockCommand, CompletionStage<Result<LockResult>>> leader,
      Runnable endBlockingQueries) {
    this.leader = leader;
    this.endBlockingQueries = endBlockingQueries;
  }

  @SuppressWarnings("CollectionUndefinedEquality") // the set compares identities
  CompletionStage<Result<LockResult>> read(LockCommand read) {
    if (lost.isPresent()) {
      return CompletableFuture.completedFuture(lost.get());
    }
    CompletableFuture<Result<LockResult>> answer = new CompletableFuture<>();
    unanswered.add(answer);
    ask(read)
        .thenAccept(result -> {
          unanswered.remove(answer);
          answer.complete(result);
        });
    return answer;
  }

  /** Called regularly, because neither waiting queries nor refused reads ask the leader. */
  void probe(boolean queriesWait) {
    if (!probing && (lost.isPresent() || queriesWait)) {
      probing = true;
      ask(PROBE).thenRun(() -> probing = false);
    }
  }

  private CompletionStage<Result<LockResult>> ask(LockCommand read) {
    return leader
        .apply(read)
        .exceptionally(failure -> NO_LEADER)
        .thenApply(result -> {
          lost = Optional.of(result).filter(it -> it.effect().isEmpty());
          if (lost.isPresent()) {
            var failed = List.copyOf(unanswered);
            unanswered.clear();
            failed.forEach(answer -> answer.complete(result));
            endBlockingQueries.run();
          }
          return result;
        });
  }
}
