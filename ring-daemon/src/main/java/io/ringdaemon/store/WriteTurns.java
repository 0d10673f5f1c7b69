package io.ringdaemon.store;

import io.ringdaemon.table.StoredMap;
import io.ringdaemon.time.World;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps a daemon that is far from the store from losing every compare-and-set to nearer ones. After
 * a series of conflicts it asks for a turn in a second key, which all writers follow. The others
 * then send no write for a few of its round trips. The latest request counts.
 *
 * <p>Safety doesn't depend on this. It needs neither a leader nor gossip. Confined to the loop.
 */
final class WriteTurns {
  private static final int CONFLICTS_BEFORE_ASKING = 4;
  private static final Duration TIME_BEFORE_ASKING = Duration.ofMillis(250);

  /** Two attempts may still meet the last writes of others, and the third needs their result. */
  private static final int ROUND_TRIPS = 5;

  private static final Duration MAX_TURN = Duration.ofSeconds(2);
  private static final long MAX_MEMORY = 4 << 10;

  /** The request is the entry without a name of a map whose prefix is its key. */
  private static final String NAME = "";

  private record Turn(long writer, long millis) {}

  private final World world;
  private final RemoteMap<Turn> requests;
  private final long self;
  private long holder;
  private long endsAt;
  private boolean asking;

  WriteTurns(Link link, String key) {
    this.world = link.world();
    this.self = world.chance().nextLong();
    this.endsAt = world.nanoTime();
    this.requests =
        new RemoteMap<>(link, key + "/turn", new Text(), MAX_MEMORY, /* ofHosts= */ false);
    requests.watch(changes -> changes.getOrDefault(NAME, Optional.empty()).ifPresent(this::begin));
  }

  private void begin(Turn turn) {
    holder = turn.writer;
    endsAt =
        world.nanoTime()
            + TimeUnit.MILLISECONDS.toNanos(Math.min(turn.millis, MAX_TURN.toMillis()));
  }

  private Duration left() {
    return Duration.ofNanos(Math.max(0, endsAt - world.nanoTime()));
  }

  /** What is left of another daemon's turn. */
  Duration pause() {
    return holder == self ? Duration.ZERO : left();
  }

  /** Whether this daemon has the turn or is asking for it, and so should write without a pause. */
  boolean isOwn() {
    return asking || (holder == self && !left().isZero());
  }

  /** A change has {@code waited} through this many conflicts. */
  void onConflict(int conflicts, Duration waited, Duration roundTrip) {
    if (conflicts >= CONFLICTS_BEFORE_ASKING
        && waited.compareTo(TIME_BEFORE_ASKING) >= 0
        && !asking
        && left().isZero()) {
      asking = true;
      Turn turn = new Turn(self, ROUND_TRIPS * (roundTrip.toMillis() + 1));
      var _ =
          requests
              .change(NAME, last -> Optional.of(turn))
              .whenComplete((written, failure) -> asking = false);
    }
  }

  void stop() {
    requests.stop();
  }

  /** Two numbers with a space between them. Anything else asks for no time. */
  private static final class Text implements StoredMap.ValueCodec<Turn> {
    private static final Pattern FORM = Pattern.compile("([0-9a-f]{1,16}) (\\d{1,9})");

    @Override
    public byte[] encode(Turn turn) {
      return (Long.toHexString(turn.writer) + " " + turn.millis).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public Turn decode(byte[] bytes) {
      Matcher words = FORM.matcher(new String(bytes, StandardCharsets.UTF_8));
      return words.lookingAt()
          ? new Turn(Long.parseUnsignedLong(words.group(1), 16), Long.parseLong(words.group(2)))
          : new Turn(0, 0);
    }
  }
}
