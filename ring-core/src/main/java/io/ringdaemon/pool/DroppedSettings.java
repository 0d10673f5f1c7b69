package io.ringdaemon.pool;

import io.ringdaemon.pool.internal.Settings;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.time.Loop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Notices that a leader of an older release has dropped the settings or the pause of a pool. This
 * node then keeps a note for the operator, and has the next newer leader restore them.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> one entry for each pool with settings.
 */
final class DroppedSettings {
  private static final Duration RETRY = Duration.ofSeconds(1);

  /** The last version of a pool that this node has seen with settings. */
  private record Seen(long version, PoolSettings settings) {}

  private final Loop loop;
  private final Consumer<String> notes;
  private final Consumer<PoolRequest> leader;
  private final Map<String, Seen> seen = new HashMap<>();
  private final Map<String, PoolSettings> dropped = new TreeMap<>();
  private boolean restoring;

  /** {@code leader} may lose a request, because it is repeated until the table shows its effect. */
  DroppedSettings(Loop loop, Consumer<String> notes, Consumer<PoolRequest> leader) {
    this.loop = loop;
    this.notes = notes;
    this.leader = leader;
  }

  /** For the pools on the disk, and then for those that have changed. */
  void see(List<Pool> pools) {
    List<String> titles = new ArrayList<>();
    List<String> commands = new ArrayList<>();
    for (Pool pool : pools) {
      compare(pool)
          .filter(it -> !Settings.areDefault(it))
          .ifPresent(
              lost -> {
                titles.add(
                    (lost.getPaused() ? "the pause of the pool " : "the settings of the pool ")
                        + pool.name());
                commands.addAll(Settings.commands(pool.name(), lost));
              });
    }
    if (!titles.isEmpty()) {
      notes.accept(
          String.join(
              "\n",
              String.join(", ", titles),
              "",
              "# A leader of an older release has dropped these, and assigns items without them.",
              "# The next newer leader restores them, unless this daemon is restarted before that.",
              String.join("\n", commands),
              ""));
    }
    restoreSoon();
  }

  /** Returns the settings that this version has dropped. */
  private Optional<PoolSettings> compare(Pool pool) {
    String name = pool.name();
    Seen last = seen.remove(name);
    long keptSince = pool.record().getSettingsKeptSince();
    if (pool.isRemoved() || pool.isClosing() || keptSince == 1) {
      dropped.remove(name);
    } else if (last != null
        && last.settings.getVersion() > pool.settings().getVersion()
        && (keptSince == 0 || keptSince > last.version)) {
      dropped.putIfAbsent(name, last.settings);
      return Optional.of(last.settings);
    }
    if (pool.record().hasSettings()) {
      seen.put(name, new Seen(pool.version(), pool.settings()));
      dropped.computeIfPresent(
          name, (same, lost) -> lost.getVersion() > pool.settings().getVersion() ? lost : null);
    }
    return Optional.empty();
  }

  private void restoreSoon() {
    if (!restoring && !dropped.isEmpty()) {
      restoring = true;
      loop.after(RETRY, this::restore);
    }
  }

  private void restore() {
    restoring = false;
    new TreeMap<>(dropped)
        .forEach(
            (pool, settings) ->
                leader.accept(PoolRequest.newBuilder().setPool(pool).setDropped(settings).build()));
    restoreSoon();
  }

  void stop() {
    dropped.clear();
  }
}
