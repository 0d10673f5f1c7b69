package io.ringdaemon.pool;

import io.ringdaemon.command.Result;
import io.ringdaemon.proto.PoolResult;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Where the next version of one pool is stored. {@link PoolStore} makes one for each write.
 *
 * <p><b>Threading:</b> confined to the loop.
 */
interface Place {
  /**
   * What the next version is made from.
   *
   * @param term the lowest term that the next version may have
   * @param lastVersion the highest version that this pool, or an earlier pool of the same name, may
   *     have had
   */
  record Base(Room room, long term, long lastVersion) {}

  /** A version, and the decisions on the requests that it contains. */
  record Version(Pool pool, List<PoolResult> decisions) {}

  /** Makes the next version, once the table is ready to store it. */
  interface Author {
    /** Returns the base's own version to store nothing, or empty to fail. */
    Optional<Version> next(Base base);
  }

  /** Whether the pool has been stored elsewhere until now. */
  boolean isMove();

  /** Stores what must be there before a version with these items. Never fails. */
  CompletionStage<PoolResult> prepare(Items items);

  /** Whether a version that was made in this room can be stored here now. */
  boolean accepts(Room room, Pool version);

  /** Completes with the version once it is committed, or with a refusal. */
  CompletionStage<Result<Version>> store(Author author, boolean hasEdit);

  /** Adds a stored version to the decision on an edit, so that the client's daemon can show it. */
  PoolResult withVersion(PoolResult decision, Pool version);
}
