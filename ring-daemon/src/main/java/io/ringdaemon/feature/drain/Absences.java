package io.ringdaemon.feature.drain;

import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.Mergeable.Merged;
import io.ringdaemon.kv.Mergeable.Purged;
import io.ringdaemon.kv.SmallValue;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;

/**
 * The planned absences of hosts, by their names (docs/dev/formats.md, "Maintenance"). Of two
 * entries for one host, the later wins. Immutable.
 */
public record Absences(NavigableMap<String, Entry> byHost) implements SmallValue<Absences> {
  public static final Codec<Absences> CODEC = new Lines();
  static final Absences NONE = new Absences(new TreeMap<>());

  /** A claim that no drain follows ends after this time. */
  static final Duration CLAIM = Duration.ofSeconds(60);

  /** The latest are kept. */
  private static final int MAX_ENTRIES = 200;

  private static final int MAX_NAME = 1_024;

  /** The states of an entry. */
  public enum State {
    /** The host asks for maintenance. */
    CLAIMED,
    /** It has maintenance, until somebody ends that. */
    GRANTED,
    /** The others still wait for it if {@code until} is after {@code written}. */
    ENDED,
    /** It has left for good, and only one other host remains. */
    LEFT_ONE
  }

  /** Both times are Unix milliseconds. {@code until}: when the state lapses, or is overdue. */
  public record Entry(State state, long written, long until) {
    static final Comparator<Entry> ORDER =
        Comparator.comparingLong(Entry::written)
            .thenComparing(Entry::state)
            .thenComparingLong(Entry::until);
  }

  public Absences {
    NavigableMap<String, Entry> kept = new TreeMap<>();
    byHost.entrySet().stream()
        .sorted(Map.Entry.comparingByValue(Entry.ORDER.reversed()))
        .limit(MAX_ENTRIES)
        .forEach(it -> kept.put(it.getKey(), it.getValue()));
    byHost = Collections.unmodifiableNavigableMap(kept);
  }

  /** With an entry that replaces the host's last one, whatever the clocks say. */
  Absences with(String host, State state, Instant now, Duration length) {
    Entry last = byHost.get(host);
    long written = Math.max(now.toEpochMilli(), last == null ? 0 : last.written + 1);
    NavigableMap<String, Entry> next = new TreeMap<>(byHost);
    next.put(host, new Entry(state, written, now.plus(length).toEpochMilli()));
    return new Absences(next);
  }

  /** The hosts in this state, and their {@link Entry#until}. */
  NavigableMap<String, Instant> in(State state) {
    return where(entry -> entry.state == state);
  }

  /** The hosts whose maintenance has ended, but whose return isn't complete: {@link HostReturn}. */
  NavigableMap<String, Instant> returning() {
    return where(entry -> entry.state == State.ENDED && entry.until > entry.written);
  }

  private NavigableMap<String, Instant> where(Predicate<Entry> wanted) {
    NavigableMap<String, Instant> found = new TreeMap<>();
    byHost.forEach((host, entry) -> {
      if (wanted.test(entry)) {
        found.put(host, Instant.ofEpochMilli(entry.until));
      }
    });
    return found;
  }

  @Override
  public Merged<Absences> merge(Absences other) {
    NavigableMap<String, Entry> all = new TreeMap<>(byHost);
    other.byHost.forEach(
        (host, entry) -> all.merge(host, entry, BinaryOperator.maxBy(Entry.ORDER)));
    Absences merged = new Absences(all);
    return merged.equals(this)
        ? new Merged<>(this, Optional.empty())
        : new Merged<>(merged, Optional.of(merged));
  }

  @Override
  public Absences corrected(Instant now) {
    NavigableMap<String, Entry> kept = new TreeMap<>(byHost);
    return kept.values().removeIf(it -> it.written > DateLimit.millis(now))
        ? new Absences(kept)
        : this;
  }

  /** Ended entries stay, because a host may return with the earlier ones at any time. */
  @Override
  public Purged<Absences> withoutTombstones(Instant before, int limit) {
    return new Purged<>(this, 0, 0);
  }

  @Override
  public Absences afterDeletion() {
    return NONE;
  }

  @Override
  public long memory() {
    return 100 + byHost.keySet().stream().mapToLong(it -> 150 + 2L * it.length()).sum();
  }

  @Override
  public boolean isEmpty() {
    return byHost.isEmpty();
  }

  @Override
  public long hash() {
    return Hashes.fnv64(CODEC.encode(this));
  }

  List<String> lines() {
    return byHost.entrySet().stream()
        .map(it ->
            it.getValue().state
                + " "
                + it.getValue().written
                + " "
                + it.getValue().until
                + " "
                + it.getKey())
        .toList();
  }

  /** Throws {@link MalformedValueException}. */
  static Absences ofLines(List<String> lines) {
    NavigableMap<String, Entry> entries = new TreeMap<>();
    for (String line : lines) {
      String[] words = line.split(" ", 4);
      if (words.length < 4 || line.length() > MAX_NAME || lines.size() > MAX_ENTRIES) {
        throw new MalformedValueException("the maintenance of hosts is cut off or too long");
      }
      try {
        entries.put(
            words[3],
            new Entry(State.valueOf(words[0]), Long.parseLong(words[1]), Long.parseLong(words[2])));
      } catch (IllegalArgumentException wrong) {
        throw new MalformedValueException("the maintenance of a host has an invalid state or time");
      }
    }
    return new Absences(entries);
  }

  private static final class Lines implements Codec<Absences> {
    @Override
    public String id() {
      return "maintenance";
    }

    @Override
    public Absences empty() {
      return NONE;
    }

    @Override
    public byte[] encode(Absences value) {
      return text(value).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public Absences decode(byte[] bytes) {
      return ofLines(
          new String(bytes, StandardCharsets.UTF_8).lines().limit(MAX_ENTRIES + 1).toList());
    }

    @Override
    public String text(Absences value) {
      return String.join("\n", value.lines());
    }
  }
}
