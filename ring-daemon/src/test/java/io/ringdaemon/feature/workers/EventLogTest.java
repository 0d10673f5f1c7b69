package io.ringdaemon.feature.workers;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.pool.Pool;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.pool.PoolTable;
import io.ringdaemon.proto.PoolCause;
import io.ringdaemon.proto.PoolEventRecord;
import io.ringdaemon.proto.PoolEvents;
import io.ringdaemon.proto.PoolList;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventLogTest {
  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private final long start = now();
  private final List<Long> counts = new ArrayList<>(); // of the events that were logged

  private EventLog started(Pool... saved) {
    return new EventLog(node.world(), List.of(saved), (name, event) -> counts.add(event.count()));
  }

  private long now() {
    return time.now().toEpochMilli();
  }

  /** A version with one event, which has just grown. */
  private static Pool pool(PoolCause cause, long first, long version, int count) {
    PoolEventRecord.Builder event =
        PoolEventRecord.newBuilder()
            .setKind(PoolEventRecord.Kind.RELEASED)
            .setCause(cause)
            .setFirst(first)
            .setLast(version)
            .setCount(count);
    PoolRecord.Builder record =
        PoolRecord.newBuilder()
            .setName("p")
            .setIndex(version)
            .setTimestamp(version / 1_000)
            .setEvents(PoolEvents.newBuilder().addEvents(event).build().toByteString());
    return PoolCodec.INSTANCE
        .decode(PoolList.newBuilder().addPools(record).build().toByteArray())
        .pool("p");
  }

  private static Pool move(long version, int count) {
    return pool(PoolCause.POOL_CAUSE_LEFT, version, version, count);
  }

  private void see(EventLog log, Pool pool, Duration then) {
    node.enter(() -> log.see(pool));
    time.runFor(then);
  }

  @Test
  void aMassMoveInSeveralVersionsIsOneLine() {
    EventLog log = started();
    for (int count = 1; count <= 10; count++) {
      see(log, pool(PoolCause.POOL_CAUSE_BALANCED, start, now() + 1, count), Duration.ofSeconds(1));
    }
    time.runFor(Duration.ofSeconds(3));
    assertThat(counts).containsExactly(10L);
    time.runFor(Duration.ofHours(1));
    assertThat(counts).hasSize(1);
    assertThat(node.waiting()).as("timers").isZero();
  }

  @Test
  void aFlappingItemIsLoggedEverMoreSeldomAndItsTotalAtTheEnd() {
    EventLog log = started();
    for (int count = 1; count <= 1_800; count++) {
      see(log, pool(PoolCause.POOL_CAUSE_FAILED, start, now() + 1, count), Duration.ofSeconds(2));
    }
    time.runFor(Duration.ofMinutes(7));
    assertThat(counts).hasSize(7).endsWith(1_800L);
  }

  @Test
  void eventsFromBeforeTheStartAreNotLogged() {
    see(started(), move(start - 1, 1), Duration.ZERO);
    Pool ofAClockAhead = move(start + 600_000, 2);
    see(started(ofAClockAhead), ofAClockAhead, Duration.ZERO);
    see(started(move(start - 9, 3)), move(start - 1, 4), Duration.ofMinutes(1));
    assertThat(counts).isEmpty();
  }

  @Test
  void aLeaderWhoseClockIsBehindIsLoggedAndNothingTwice() {
    EventLog log = started();
    see(log, move(start - 600_000, 1), Duration.ofMinutes(1));
    see(log, move(start - 540_000, 2), Duration.ofMinutes(1));
    see(log, PoolTable.EMPTY.pool("p"), Duration.ZERO); // a part of a large pool is late
    see(log, move(start - 540_000, 2), Duration.ofMinutes(1));
    assertThat(counts).containsExactly(2L);
  }

  @Test
  void aDaemonThatStopsLogsWhatIsWaiting() {
    EventLog log = started();
    see(log, move(start + 1, 5), Duration.ZERO);
    node.enter(log::flush);
    assertThat(counts).containsExactly(5L);
  }
}
