package io.ringdaemon.pool;

import io.ringdaemon.pool.internal.Settings;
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
import java.util.stream.Stream;

/** Lists, settings and removals as the edits of a pool that {@link UndoneEdits} protects. */
record PoolEdits(Function<PoolRequest, CompletionStage<PoolResult>> submit)
    implements UndoneEdits.Kind<Pool> {
  /** Whether a request says what the list or the settings of an existing pool should be. */
  static boolean isEdit(PoolRequest request) {
    PoolEdit.Verb verb = request.getEdit().getVerb();
    return request.hasRemove()
        || request.hasConfigure()
        || (request.hasEdit() && verb != PoolEdit.Verb.RESTART && verb != PoolEdit.Verb.CREATE);
  }

  /**
   * Whether a second execution can't undo a later request. A starting worker creates its pool
   * whenever there is none, and first asks with an edit that adds nothing.
   */
  static boolean isRepeatable(PoolRequest request) {
    PoolEdit edit = request.getEdit();
    return switch (request.getKindCase()) {
      case EDIT -> edit.getVerb() == PoolEdit.Verb.CREATE || ListEdits.isProbe(edit);
      case REMOVE, CONFIGURE, PROMOTE -> false;
      default -> true;
    };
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
    // A removal that an early release has stored has no stamps, so it can't show whether its
    // leader knew the list.
    return isGone(current)
        ? stamps(current).isEmpty()
        : edited.known().listed().asMap().equals(current.known().listed().asMap())
            && Settings.areSame(edited.settings(), current.settings());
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
      if (edited.record().hasSettings()) {
        request.getEditBuilder().setSettings(edited.settings().toBuilder().setWhole(true));
      }
    }
    return submit
        .apply(request.build())
        .thenApply(result -> result.getDecision() == PoolResult.Decision.DONE);
  }

  /** One item on each line; its data follows after a tab. The settings are comments. */
  @Override
  public String describe(Pool edited) {
    return isGone(edited)
        ? "ring-daemon pool %s --delete".formatted(edited.name())
        : Stream.concat(
                Settings.commands(edited.name(), edited.settings()).stream().map(it -> "# " + it),
                edited.items().stream()
                    .map(item ->
                        edited.data(item).isEmpty() ? item : item + "\t" + edited.data(item)))
            .collect(Collectors.joining("\n"));
  }
}
