package io.ringdaemon.pool;

import io.ringdaemon.proto.EditStamp;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.table.internal.EditStamps;
import io.ringdaemon.table.internal.UndoneEdits;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Lists and removals as the edits of a pool that {@link UndoneEdits} protects. */
record PoolEdits(Function<PoolRequest, CompletionStage<PoolResult>> submit)
    implements UndoneEdits.Kind<Pool> {
  /** Whether a request says what the list of an existing pool should be. */
  static boolean isEdit(PoolRequest request) {
    PoolEdit.Verb verb = request.getEdit().getVerb();
    return request.hasRemove()
        || (request.hasEdit() && verb != PoolEdit.Verb.RESTART && verb != PoolEdit.Verb.CREATE);
  }

  private static boolean isGone(Pool pool) {
    return pool.isRemoved() || pool.isClosing();
  }

  @Override
  public String title(Pool pool) {
    return "pool " + pool.name();
  }

  @Override
  public List<EditStamp> stamps(Pool pool) {
    return pool.record().getEditsList();
  }

  @Override
  public boolean isInEffect(Pool edited, Pool current) {
    if (isGone(edited)) {
      // A later list would have created the pool anew.
      return isGone(current)
          || EditStamps.latest(stamps(current)) > EditStamps.latest(stamps(edited));
    }
    // An older leader drops the stamps, so its removal can't show that it has known the list.
    return isGone(current)
        ? stamps(current).isEmpty()
        : edited.known().listed().asMap().equals(current.known().listed().asMap());
  }

  @Override
  public boolean mayHaveUnstampedEdit(Pool edited, Pool current) {
    return stamps(current).isEmpty();
  }

  @Override
  public CompletionStage<Boolean> redo(Pool edited) {
    PoolRequest.Builder request =
        PoolRequest.newBuilder().setPool(edited.name()).addAllUndone(stamps(edited));
    if (isGone(edited)) {
      request.setRemove(true);
    } else {
      request.setEdit(edited.known().listed().asEdit().toBuilder().setForce(true));
    }
    return submit
        .apply(request.build())
        .thenApply(result -> result.getDecision() == PoolResult.Decision.DONE);
  }

  /** One item on each line; its data follows after a tab. */
  @Override
  public String describe(Pool edited) {
    return isGone(edited)
        ? "ring-daemon pool %s --delete".formatted(edited.name())
        : edited.items().stream()
            .map(item -> edited.data(item).isEmpty() ? item : item + "\t" + edited.data(item))
            .collect(Collectors.joining("\n"));
  }
}
