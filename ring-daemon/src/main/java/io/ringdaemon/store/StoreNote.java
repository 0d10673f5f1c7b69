package io.ringdaemon.store;

import io.ringdaemon.table.StoredMap;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Backoff;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A key in which the daemons of a ring note what has happened to their store, such as a restore.
 * All of them follow it and warn while it exists, so the operator ends the warning on every host by
 * deleting it (docs/dev/formats.md, "The note of a restore").
 *
 * <p><b>Threading:</b> confined to the loop; {@link #key} and {@link #lines} from any thread.
 * <b>Bounds:</b> {@value #MAX_LINES} lines of {@value #MAX_TEXT} characters; one write at a time.
 */
public final class StoreNote {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");
  private static final int MAX_LINES = 8;
  private static final int MAX_TEXT = 200;
  private static final long MAX_MEMORY = 1 << 20;

  /** Daemons that notice an event within this time have noticed the same one. */
  private static final Duration SAME_EVENT = Duration.ofSeconds(10);

  /** The note is the entry without a name of a map whose prefix is the note's key. */
  private static final String NAME = "";

  private final World world;
  private final String key;
  private final String logFormat; // takes the key and a line
  private final RemoteMap<Map<String, Instant>> map;
  private final Backoff pause;

  /** What this daemon has noticed, and the store hasn't taken yet. */
  private final Map<String, Instant> unwritten = new LinkedHashMap<>();

  private Map<String, Instant> stored = Map.of();
  private volatile Map<String, Instant> lines = Map.of();
  private Runnable unwrittenChanged = () -> {};
  private boolean writing;
  private boolean stopped;

  StoreNote(Link link, String key, String logFormat) {
    this.logFormat = logFormat;
    this.world = link.world();
    this.key = key;
    this.pause = new Backoff(world.chance(), Duration.ofMillis(200), Duration.ofSeconds(5));
    this.map = new RemoteMap<>(link, key, new Text(), MAX_MEMORY, /* ofHosts= */ false);
    map.watch(changes -> {
      if (changes.containsKey(NAME)) {
        stored = changes.get(NAME).orElse(Map.of());
        lines = joined(stored, unwritten);
      }
    });
  }

  public String key() {
    return key;
  }

  /** What has happened, and when that was noticed. Empty if there is nothing to warn of. */
  public Map<String, Instant> lines() {
    return lines;
  }

  /** The lines that would be lost if this daemon ended now. */
  public Map<String, Instant> unwritten() {
    return new LinkedHashMap<>(unwritten);
  }

  /** Sets the one listener that is called when {@link #unwritten} changes. */
  public void onUnwrittenChanged(Runnable listener) {
    unwrittenChanged = listener;
  }

  /** Adds a line, and tries to write it until the store takes it. */
  public void add(String what, Instant noticedAt) {
    String text = Printable.text(what, MAX_TEXT, ' ');
    if (unwritten.containsKey(text) || unwritten.size() == MAX_LINES) {
      return;
    }
    LOG.log(Level.WARNING, logFormat, key, text);
    unwritten.put(text, noticedAt.truncatedTo(ChronoUnit.SECONDS));
    publish();
    if (!writing) {
      write();
    }
  }

  void stop() {
    stopped = true;
    map.stop();
  }

  private void publish() {
    lines = joined(stored, unwritten);
    unwrittenChanged.run();
  }

  private void write() {
    writing = !stopped && !unwritten.isEmpty();
    if (!writing) {
      return;
    }
    Map<String, Instant> sent = unwritten();
    var _ =
        map.change(NAME, held -> withLines(held.orElse(Map.of()), sent))
            .whenComplete((written, failure) -> {
              if (failure == null) {
                unwritten.keySet().removeAll(sent.keySet());
                pause.reset();
                publish();
                write();
              } else {
                world.loop().after(pause.next(), this::write);
              }
            });
  }

  /** Empty if other daemons have written all these lines already. */
  private static Optional<Map<String, Instant>> withLines(
      Map<String, Instant> held, Map<String, Instant> more) {
    Map<String, Instant> next = joined(held, more);
    return next.equals(held) ? Optional.empty() : Optional.of(next);
  }

  private static Map<String, Instant> joined(Map<String, Instant> held, Map<String, Instant> more) {
    Map<String, Instant> all = new LinkedHashMap<>(held);
    more.forEach((what, at) -> {
      Instant before = all.get(what);
      if (before == null ? all.size() < MAX_LINES : at.minus(SAME_EVENT).isAfter(before)) {
        all.put(what, at);
      }
    });
    return all;
  }

  /** Each line has a time, a space, and what has happened. Other lines are skipped. */
  private static final class Text implements StoredMap.ValueCodec<Map<String, Instant>> {
    @Override
    public byte[] encode(Map<String, Instant> note) {
      return note.entrySet().stream()
          .map(line -> line.getValue() + " " + line.getKey() + "\n")
          .collect(Collectors.joining())
          .getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public Map<String, Instant> decode(byte[] bytes) {
      Map<String, Instant> note = new LinkedHashMap<>();
      new String(bytes, StandardCharsets.UTF_8)
          .lines()
          .limit(MAX_LINES)
          .map(line -> line.split(" ", 2))
          .filter(words -> words.length == 2)
          .forEach(words ->
              time(words[0])
                  .ifPresent(at -> note.put(Printable.text(words[1], MAX_TEXT, ' '), at)));
      return note;
    }

    private static Optional<Instant> time(String text) {
      try {
        return Optional.of(Instant.parse(text));
      } catch (DateTimeParseException other) {
        return Optional.empty();
      }
    }
  }
}
