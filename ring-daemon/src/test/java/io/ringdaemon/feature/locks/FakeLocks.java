package io.ringdaemon.feature.locks;

import io.ringdaemon.command.Result;
import io.ringdaemon.daemon.local.RealThreads;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.LockRules;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockView;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Views;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** Locks of a single node, without a ring. Nothing expires, and waits end only with a change. */
public final class FakeLocks implements LockService {
  private final LockRules rules = new LockRules(1 << 20);
  private LockTable table = LockTable.EMPTY;
  private LockView view = LockView.EMPTY;

  /** A node that doesn't answer, although it alone can execute commands. */
  public Optional<String> silentNode = Optional.empty();

  private record Waiter(LockView.Scope scope, long index, CompletableFuture<LockView> wake) {}

  private final List<Waiter> waiters = new ArrayList<>();

  /** Completes when the node knows the locks. */
  public CompletableFuture<Void> loaded = CompletableFuture.completedFuture(null);

  @Override
  public String ring() {
    return "default";
  }

  @Override
  public String strength() {
    return "advisory";
  }

  @Override
  public CompletionStage<Void> loaded() {
    return loaded;
  }

  @Override
  public LockView view() {
    return view;
  }

  @Override
  public Duration timeLeft(String session) {
    return Duration.ofSeconds(20);
  }

  @Override
  public int waiting(String key) {
    return 3;
  }

  @Override
  public CompletionStage<Result<LockResult>> submit(
      LockCommand command, String actor, BooleanSupplier clientHasGone) {
    if (silentNode.isPresent()) {
      return CompletableFuture.completedFuture(Result.unanswered("", silentNode.get()));
    }
    long now = Views.NOW.toEpochMilli();
    LockRules.Outcome outcome =
        rules.apply(table, command, Math.max(table.index() + 1, now * 1_000), now);
    table = outcome.table();
    view = view.next(table).view();
    LockView latest = view;
    waiters.stream()
        .filter(waiter -> latest.index(waiter.scope) > waiter.index)
        .toList()
        .forEach(waiter -> waiter.wake.complete(latest));
    return CompletableFuture.completedFuture(Result.done("", outcome.result()));
  }

  @Override
  public CompletionStage<LockView> changed(LockView.Scope scope, long index, Duration wait) {
    if (view.index(scope) > index) {
      return CompletableFuture.completedFuture(view);
    }
    Waiter waiter = new Waiter(scope, index, new CompletableFuture<>());
    waiters.add(waiter);
    return waiter.wake;
  }

  /** How many requests wait for a change and have not gone away. */
  public long waiting() {
    return waiters.stream().filter(waiter -> !waiter.wake.isDone()).count();
  }

  public Optional<String> saveFailure = Optional.empty();

  public Feature feature() {
    return new Locks(this, RealThreads.INSTANCE);
  }

  @Override
  public Optional<String> saveFailure() {
    return saveFailure;
  }

  @Override
  public List<Place> snapshotPlaces() {
    return List.of();
  }
}
