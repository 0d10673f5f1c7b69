package io.ringdaemon.store;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Lets a {@link KeyFollower} follow a single key. */
record FollowedKey(Link link, String key, RemoteValue<?> value)
    implements KeyFollower.Subject<Stored> {
  private static final int LARGE = 16 << 10;

  /**
   * An old state counts as a restore of the backend. So one that is older than the known state is
   * confirmed first, and so is the first, which is compared with what was known before a restart.
   */
  @Override
  public CompletionStage<Stored> read() {
    if (!value.loaded()) {
      return link.requests().readConfirmed(key);
    }
    long knownAsOf = value.asOf();
    return link.requests()
        .read(key)
        .thenCompose(stored ->
            stored.asOf() < knownAsOf
                ? link.requests().readConfirmed(key)
                : CompletableFuture.completedFuture(stored));
  }

  /**
   * Otherwise each of 1,000 daemons would read a ring at rest several times between two heartbeats.
   */
  @Override
  public CompletionStage<Stored> check() {
    return value.size() < LARGE ? read() : latest();
  }

  /** Has every write that has completed. The value is transferred only if it has changed. */
  CompletionStage<Stored> latest() {
    Stored known = value.lastState();
    if (known.bytes().isEmpty()) {
      return link.requests().readConfirmed(key);
    }
    return link.requests()
        .hasRevision(key, known.revision())
        .thenCompose(same ->
            same ? CompletableFuture.completedFuture(known) : link.requests().readConfirmed(key));
  }

  @Override
  public Backend.Following follow(Backend.Follower<Stored> follower) {
    return link.backend().follow(key, value.asOf(), follower);
  }

  @Override
  public long asOf() {
    return value.asOf();
  }

  @Override
  public boolean missed(Stored read) {
    return value.loaded() && read.revision() != value.revision();
  }

  @Override
  public void applyState(Stored state, long knownAsOf) {
    value.applyState(state, knownAsOf, link.world().now());
  }

  @Override
  public Stored join(Stored earlier, Stored later) {
    return later.asOf() > earlier.asOf() ? later : earlier;
  }

  @Override
  public Optional<String> valueProblem() {
    return value.valueProblem();
  }
}
