package io.ringdaemon.pool.internal;

import io.ringdaemon.proto.PoolEventRecord;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What has happened in a pool or an election. An event takes in later ones of its {@linkplain
 * #subject subject}, so a mass move is one event, and so is work that keeps failing. It has neither
 * error lines nor data, because all readers see it.
 */
public record PoolEvent(PoolEventRecord stored) {
  /** Longer than the steps of one mass move are apart. */
  private static final Duration BURST = Duration.ofSeconds(15);

  /** Longer than a failing item pauses. */
  private static final Duration SERIES = Duration.ofMinutes(6);

  private static final int MAX_WORKERS = 3;
  private static final int MAX_ITEMS = 3;

  /** Of the names of one kind of change, so that an event fits into a pool's smallest share. */
  private static final int MAX_ITEM_BYTES = 200;

  /** The first three happen in pools, the others in elections. */
  public enum Kind {
    LIST,
    JOINED,
    RELEASED,
    ELECTED,
    ENDED;

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** As many of these items as an event names, without passwords. */
  public static List<String> firstItems(List<String> items) {
    List<String> first = new ArrayList<>();
    int bytes = 0;
    for (String item : items.stream().map(Passwords::masked).distinct().limit(MAX_ITEMS).toList()) {
      bytes += item.getBytes(StandardCharsets.UTF_8).length;
      if (bytes <= MAX_ITEM_BYTES) {
        first.add(item);
      }
    }
    return first;
  }

  private static List<String> firstItems(List<String> earlier, List<String> later) {
    return firstItems(Stream.concat(earlier.stream(), later.stream()).toList());
  }

  public Kind kind() {
    return switch (stored.getKind()) {
      case LIST -> Kind.LIST;
      case JOINED -> Kind.JOINED;
      case RELEASED -> Kind.RELEASED;
      case ELECTED -> Kind.ELECTED;
      case ENDED -> Kind.ENDED;
      case UNKNOWN, UNRECOGNIZED -> throw new IllegalStateException("Timeline drops such events");
    };
  }

  private Cause storedCause() {
    return Cause.of(stored.getCauseValue());
  }

  /** Why items were released, or a term has ended. */
  public Optional<Cause> cause() {
    return Optional.of(storedCause())
        .filter(any -> kind() == Kind.RELEASED || kind() == Kind.ENDED);
  }

  public Instant since() {
    return Instant.ofEpochMilli(stored.getFirst());
  }

  /** When it last grew. */
  public Instant at() {
    return Instant.ofEpochMilli(stored.getLast());
  }

  /** Of edits, joins, grants or releases. */
  public long count() {
    return stored.getCount();
  }

  /** The IDs of the latest three. */
  public List<String> workers() {
    return stored.getWorkersList();
  }

  /** Empty if there are several. */
  public String host() {
    return stored.getHost();
  }

  /** Who has changed the list; empty for other events, and if that wasn't stored. */
  public String actor() {
    return stored.getActor();
  }

  /** Together with {@link #since}, it identifies an event of a pool while that grows. */
  public String subject() {
    return kind() + " " + storedCause() + " " + (storedCause().isOfWorker() ? host() : actor());
  }

  /** For how long after {@link #at} it takes in later events. Terms are otherwise told apart. */
  public Duration openFor() {
    if (storedCause().isOfWork()) {
      return SERIES;
    }
    return kind() == Kind.ELECTED || kind() == Kind.ENDED ? Duration.ZERO : BURST;
  }

  public boolean takesIn(PoolEvent later) {
    return later.at().isBefore(at().plus(openFor())) && subject().equals(later.subject());
  }

  /** {@code again}: whether {@code later} is about an item that this event has counted. */
  public PoolEvent with(PoolEvent later, boolean again) {
    List<String> all =
        Stream.concat(later.workers().stream(), workers().stream()).distinct().toList();
    return new PoolEvent(
        later.stored.toBuilder()
            .setFirst(stored.getFirst())
            .setCount(count() + later.count())
            .clearWorkers()
            .addAllWorkers(all.subList(0, Math.min(all.size(), MAX_WORKERS)))
            .setMoreWorkers(stored.getMoreWorkers() || all.size() > MAX_WORKERS)
            .setHost(host().equals(later.host()) ? host() : "")
            .setAgain(stored.getAgain() || again)
            .setAdded(stored.getAdded() + later.stored.getAdded())
            .setRemoved(stored.getRemoved() + later.stored.getRemoved())
            .setChanged(stored.getChanged() + later.stored.getChanged())
            .clearFirstAdded()
            .addAllFirstAdded(
                firstItems(stored.getFirstAddedList(), later.stored.getFirstAddedList()))
            .clearFirstRemoved()
            .addAllFirstRemoved(
                firstItems(stored.getFirstRemovedList(), later.stored.getFirstRemovedList()))
            .clearFirstChanged()
            .addAllFirstChanged(
                firstItems(stored.getFirstChangedList(), later.stored.getFirstChangedList()))
            .build());
  }

  /** One line. The cause comes first, because a terminal cuts off the end. */
  public String text() {
    String cause = storedCause().word();
    String times = number(count()) + " times in " + length();
    String latest = workers().isEmpty() ? "" : workers().getFirst();
    return Printable.text(
        switch (kind()) {
          case LIST ->
              "the list changed: %s, %s, %s%s"
                  .formatted(
                      change(stored.getAdded(), "added", stored.getFirstAddedList()),
                      change(stored.getRemoved(), "removed", stored.getFirstRemovedList()),
                      change(stored.getChanged(), "with other data", stored.getFirstChangedList()),
                      actor().isEmpty() ? "" : "; by " + actor());
          case JOINED -> who() + " joined";
          case RELEASED ->
              stored.getAgain()
                  ? "%s: an item was taken from %s %s, most recently the item %s"
                      .formatted(cause, who(), times, stored.getItem())
                  : "%s: %s taken from %s".formatted(cause, items(), who());
          case ELECTED ->
              count() == 1
                  ? "%s became the leader (epoch %s)".formatted(who(), stored.getLast())
                  : "a leader was elected %s, most recently %s (epoch %s)"
                      .formatted(times, latest, stored.getLast());
          case ENDED ->
              count() == 1
                  ? "%s: the term of %s ended".formatted(cause, who())
                  : "%s: a term ended %s, most recently that of %s".formatted(cause, times, latest);
        });
  }

  /** From the first to the last of the events that this one sums up, rounded up. */
  private String length() {
    long seconds = Math.max(1, Math.ceilDiv(Duration.between(since(), at()).toMillis(), 1_000));
    if (seconds < 120) {
      return seconds + " s";
    }
    return seconds < 2 * 3_600
        ? Math.ceilDiv(seconds, 60) + " min"
        : Math.ceilDiv(seconds, 3_600) + " h";
  }

  private static String change(long count, String how, List<String> first) {
    String names = String.join(", ", first) + (count > first.size() ? ", ..." : "");
    return number(count) + " " + how + (first.isEmpty() ? "" : " (" + names + ")");
  }

  private String items() {
    return count() == 1 ? "the item " + stored.getItem() : number(count()) + " items";
  }

  private String who() {
    return String.join(", ", workers())
        + (stored.getMoreWorkers() ? " and others" : "")
        + (host().isEmpty() ? "" : " on " + host());
  }

  private static String number(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }
}
