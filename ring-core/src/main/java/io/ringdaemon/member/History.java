package io.ringdaemon.member;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The last events of a ring, and the {@link Gaps} in which this node didn't watch it. This is no
 * stable API.
 *
 * <p>All nodes see the same changes, each at a slightly different time. So a node takes from
 * another history, be it its own file or a peer's, only the events of its gaps, and those that say
 * who asked for a change. What is left of its gaps is the time about which neither knows anything.
 *
 * <p><b>Threading:</b> confined to the loop; {@link #events} may be read from anywhere.
 * <b>Bounds:</b> {@value #MAX_EVENTS} events, each with at most 1,000 characters of text.
 */
public final class History {
  public static final int MAX_EVENTS = 500;

  private static final int MAX_TEXT = 1_000;
  private static final int MAX_GAPS = 16;

  /** Events this close to a gap are taken too, because clocks and moments of sight differ. */
  private static final Duration MARGIN = Duration.ofSeconds(10);

  /** Two nodes that record the same words within this time have seen the same event. */
  private static final Duration SAME_EVENT = Duration.ofSeconds(30);

  /** A request that a peer reports within this time has only just happened. */
  private static final Duration IN_TRANSIT = Duration.ofSeconds(5);

  /** Events, newest first, and the times about which they say nothing. */
  public record Excerpt(List<Event> events, Gaps gaps) {}

  /** What a listener is told. */
  public enum Change {
    /** There is a new event. */
    EVENT,
    /** There is a new event that peers can't see by themselves. It is also an {@link #EVENT}. */
    REQUEST,
    /** A gap has ended, so peers may be able to fill it. */
    GAP
  }

  private record Words(String kind, String instance, String text) {
    static Words of(Event event) {
      return new Words(event.kind(), event.instance(), event.text());
    }
  }

  private final List<Consumer<Change>> listeners = new ArrayList<>();
  private volatile List<Event> events = List.of();
  private Gaps gaps = Gaps.ALWAYS;

  /** Newest first. Any thread. */
  public List<Event> events() {
    return events;
  }

  public void listen(Consumer<Change> listener) {
    listeners.add(listener);
  }

  private void tell(Change change) {
    listeners.forEach(it -> it.accept(change));
  }

  /** Adds an event that this node has just seen. */
  void add(Event event) {
    List<Event> next = new ArrayList<>(events);
    next.addFirst(shortened(event));
    keep(next, List.of(next.getFirst()));
  }

  private static Event shortened(Event event) {
    return event.text().length() > MAX_TEXT
        ? event.withText(event.text().substring(0, MAX_TEXT))
        : event;
  }

  private void keep(List<Event> next, List<Event> added) {
    events = List.copyOf(next.subList(0, Math.min(next.size(), MAX_EVENTS)));
    List<Event> kept = added.stream().filter(events::contains).toList();
    if (!kept.isEmpty()) {
      tell(Change.EVENT);
    }
    if (kept.stream().anyMatch(History::isRequest)) {
      tell(Change.REQUEST);
    }
  }

  private static boolean isRequest(Event event) {
    return event.mark() == Event.Mark.REQUESTED;
  }

  /**
   * This node sees all that happens from {@code now} on, but may have missed anything since {@code
   * blindSince}.
   */
  void watch(Instant blindSince, Instant now) {
    gaps = gaps.or(Gaps.since(blindSince)).without(Gaps.since(now)).atMost(MAX_GAPS);
    tell(Change.GAP);
  }

  /** The times about which this node knows nothing. */
  public Gaps gaps() {
    return gaps;
  }

  /** The events of the {@code wanted} times, and all that say who asked for a change. */
  public Excerpt excerpt(Gaps wanted, Instant now) {
    return new Excerpt(
        events.stream().filter(it -> isWanted(it, wanted)).toList(),
        gaps.or(Gaps.since(now)).or(Gaps.ALWAYS.without(wanted)));
  }

  private static boolean isWanted(Event event, Gaps wanted) {
    return isRequest(event) || wanted.isNear(event.at(), MARGIN);
  }

  /**
   * Takes what a peer knows. Streams of events go on after the time of their last one, so no event
   * gets a time in the future, and a request that has only just happened becomes the newest event.
   */
  public void mergeFromPeer(Excerpt excerpt, Instant now) {
    List<Event> dated =
        excerpt.events.stream()
            .filter(it -> it.at().isBefore(now.plus(SAME_EVENT)))
            .map(it ->
                it.at().isAfter(isRequest(it) ? now.minus(IN_TRANSIT) : now)
                    ? it.withTime(now)
                    : it)
            .toList();
    merge(new Excerpt(dated, excerpt.gaps));
  }

  /** Takes what this node has saved, whatever its clock says now. */
  public void merge(Excerpt excerpt) {
    List<Event> added =
        unknown(
            excerpt.events.reversed().stream()
                .filter(it -> isWanted(it, gaps))
                .map(History::shortened)
                .toList());
    gaps = gaps.and(excerpt.gaps).atMost(MAX_GAPS);
    List<Event> next = new ArrayList<>(events);
    for (Event event : added) {
      int place = 0;
      while (place < next.size() && next.get(place).at().isAfter(event.at())) {
        place++;
      }
      next.add(place, event);
    }
    keep(next, added);
  }

  /** Each known event stands for at most one offered event, because the same can happen twice. */
  private List<Event> unknown(List<Event> oldestFirst) {
    Map<Words, List<Instant>> known = new HashMap<>();
    for (Event event : events) {
      known.computeIfAbsent(Words.of(event), any -> new ArrayList<>()).add(event.at());
    }
    List<Event> unknown = new ArrayList<>();
    for (Event event : oldestFirst) {
      List<Instant> times = known.getOrDefault(Words.of(event), List.of());
      times.stream()
          .filter(at -> Duration.between(at, event.at()).abs().compareTo(SAME_EVENT) <= 0)
          .min(Comparator.naturalOrder())
          .ifPresentOrElse(times::remove, () -> unknown.add(event));
    }
    return unknown;
  }
}
