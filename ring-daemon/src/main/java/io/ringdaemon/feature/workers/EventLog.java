package io.ringdaemon.feature.workers;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.internal.PoolEvent;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Decides when the events of pools, or of elections, are logged. An event that can grow is logged
 * once it has come to rest, so a mass move is one line. If it grows further it is logged again,
 * after a pause that doubles. Events from before the daemon's start aren't logged.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> a number for each pool, and the events
 * that can still grow.
 */
final class EventLog {
  private static final int MAX_POOLS = 1_000;
  private static final Duration TICK = Duration.ofSeconds(1);

  /** Gossip has brought what was missed by then. Afterwards no clocks are compared. */
  private static final long CATCHING_UP = 60_000;

  private static final long AT_REST = 3_000;
  private static final long MAX_DELAY = 30_000;
  private static final long FIRST_PAUSE = 60_000;
  private static final long MAX_PAUSE = 3_600_000;

  private record Identity(String pool, String subject, Instant since) {}

  /** An event that can still grow. Times are elapsed milliseconds. */
  private static final class Open {
    private PoolEvent event;
    private long grew;
    private long due; // its news wait no longer than this
    private long pause; // 0 until it has been logged
    private boolean hasNews;

    private Open(PoolEvent event, long now) {
      this.event = event;
      this.due = now + MAX_DELAY;
    }

    private boolean isOver(long now) {
      return now - grew >= event.openFor().toMillis();
    }

    private boolean isDue(long now) {
      return hasNews && (now >= due || isOver(now) || (pause == 0 && now - grew >= AT_REST));
    }
  }

  private final World world;
  private final BiConsumer<String, PoolEvent> log;
  private final long startDate;
  private final long started;
  private final Map<String, Long> seenVersions = BoundedMap.lru(MAX_POOLS);
  private final Map<Identity, Open> open = new LinkedHashMap<>();
  private boolean ticking;

  /** {@code saved}: the pools on this daemon's disk. {@code log} gets a pool's name and event. */
  EventLog(World world, List<Pool> saved, BiConsumer<String, PoolEvent> log) {
    this.world = world;
    this.log = log;
    this.startDate = world.now().toEpochMilli();
    this.started = millis();
    saved.forEach(pool -> seenVersions.merge(pool.name(), pool.version(), Math::max));
  }

  /** For each version that this daemon gets. A large pool looks removed while it lacks a part. */
  void see(Pool pool) {
    if (pool.isRemoved() || seenVersions.getOrDefault(pool.name(), 0L) == pool.version()) {
      return;
    }
    long now = millis();
    long seen = seenVersions.getOrDefault(pool.name(), startDate);
    long old = now - started < CATCHING_UP ? Math.max(seen, startDate) : seen;
    seenVersions.put(pool.name(), pool.version());
    List<PoolEvent> events = pool.timeline().events();
    for (int i = events.size() - 1; i >= 0; i--) {
      PoolEvent event = events.get(i);
      if (event.at().toEpochMilli() > old) {
        Open entry =
            open.computeIfAbsent(
                new Identity(pool.name(), event.subject(), event.since()),
                any -> new Open(event, now));
        entry.event = event;
        entry.grew = now;
        entry.hasNews = true;
      }
    }
    logDue();
  }

  private void logDue() {
    long now = millis();
    open.forEach((identity, entry) -> {
      if (entry.isDue(now)) {
        entry.pause = Math.clamp(2 * entry.pause, FIRST_PAUSE, MAX_PAUSE);
        entry.due = now + entry.pause;
        write(identity, entry);
      }
    });
    open.values().removeIf(entry -> entry.isOver(now));
    if (!open.isEmpty() && !ticking) {
      ticking = true;
      world
          .loop()
          .after(
              TICK,
              () -> {
                ticking = false;
                logDue();
              });
    }
  }

  private void write(Identity identity, Open entry) {
    if (entry.hasNews) {
      entry.hasNews = false;
      log.accept(identity.pool, entry.event);
    }
  }

  /** Logs what is waiting, because the daemon's next start won't. */
  void flush() {
    open.forEach(this::write);
    open.clear();
  }

  private long millis() {
    return world.nanoTime() / 1_000_000;
  }
}
