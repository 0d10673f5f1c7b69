package io.ringdaemon.pool;

import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolSettings;
import java.util.Optional;

/** The part of a {@link PoolDraft} that has the pool's settings and its pause. Pure. */
final class SettingsDraft {
  private final Pool before;
  private final long version;
  private PoolSettings settings;

  SettingsDraft(Pool before, long version) {
    this.before = before;
    this.version = version;
    this.settings = before.settings();
  }

  PoolSettings get() {
    return settings;
  }

  boolean hasChanged() {
    return !Settings.areSame(settings, before.settings());
  }

  /** What a request would make of them. */
  PoolSettings with(PoolSettings change) {
    return (change.getWhole() ? change.toBuilder() : settings.toBuilder().mergeFrom(change))
        .clearWhole()
        .build();
  }

  /** Whole settings aren't checked, so that whatever a pool has had can be restored. */
  Optional<PoolResult> refusal(PoolSettings change, ItemList list) {
    return change.getWhole()
        ? Optional.empty()
        : list.columns(with(change)).refusal().map(why -> Decisions.of(Decision.REFUSED, why));
  }

  /** Returns the {@code answer} to the request, with a note if it has changed anything here. */
  PoolResult apply(PoolSettings change, String actor, PoolResult answer) {
    PoolSettings.Builder next = with(change).toBuilder();
    if (Settings.areSame(next.build(), settings)) {
      return answer;
    }
    if (!next.getPaused()) {
      next.clearPausedBy().clearPausedAt();
    } else if (next.getPausedAt() == 0) {
      next.setPausedBy(actor).setPausedAt(version);
    }
    settings = next.setVersion(version).build();
    return answer.toBuilder().setChange(answer.getChange().toBuilder().setSettings(true)).build();
  }

  /** The pool is being removed. One that takes its name begins with the defaults. */
  void reset() {
    apply(PoolSettings.newBuilder().setWhole(true).build(), "", Decisions.DONE);
  }

  void addTo(PoolRecord.Builder head) {
    if (settings.getVersion() > 0) {
      head.setSettings(settings);
    }
  }
}
