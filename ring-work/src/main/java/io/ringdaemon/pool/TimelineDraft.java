package io.ringdaemon.pool;

import com.google.protobuf.ByteString;
import io.ringdaemon.pool.internal.Cause;
import io.ringdaemon.pool.internal.PoolEvent;
import io.ringdaemon.pool.internal.Term;
import io.ringdaemon.pool.internal.Timeline;
import io.ringdaemon.pool.internal.Timeline.Move;
import io.ringdaemon.proto.PoolChange;
import io.ringdaemon.proto.PoolEventRecord;
import io.ringdaemon.proto.PoolEventRecord.Kind;
import io.ringdaemon.proto.PoolEvents;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Passwords;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link PoolDraft} that notes who has had each item, and why that has changed. It is
 * stored in the same version as the change, so the two never disagree. Pure.
 *
 * <p><b>Bounds:</b> the timeline doesn't count towards the {@link PoolLimits}. It has a share that
 * shrinks with the number of pools, and its oldest parts give way.
 */
final class TimelineDraft {
  /** Divided among the pools, this is the share of each: once for events, and once for terms. */
  private static final int SHARED_BYTES = 128 << 10;

  private static final int MIN_SHARE = 1 << 10;
  private static final int MAX_SHARE = 12 << 10;

  /** Of the events, and of the terms that aren't the last of their item. */
  private static final int MAX_PART_BYTES = 4 << 10;

  /** Beyond the share. Enough for the last term of each item, even if no two are alike. */
  private static final int ITEM_BYTES = 10;

  private static final int MAX_EVENTS = 50;

  /** So many of the largest moves give way last. */
  private static final int MASS_MOVES = 3;

  private final Set<Kind> kinds;
  private final Room room;
  private final Pool before;
  private final long version;

  /** Why each recalled item was recalled, if that was stored. */
  private final Map<String, Cause> recalls = new HashMap<>();

  /** The terms that end with this version, each with its items. */
  private final Map<Term, List<String>> ended = new LinkedHashMap<>();

  private final List<PoolEventRecord.Builder> arrivals = new ArrayList<>(); // edits and joins
  private Optional<PoolWorker> elected = Optional.empty();

  /** {@code kinds}: those of the events that are kept. */
  TimelineDraft(Set<Kind> kinds, Room room, long version) {
    this.kinds = kinds;
    this.room = room;
    this.before = room.before();
    this.version = version;
    ByteString causes = before.record().getRecallCauses();
    if (causes.size() == before.recalled().size()) {
      before.recalled().forEach(item -> recalls.put(item, Cause.of(causes.byteAt(recalls.size()))));
    }
  }

  /** Does nothing unless the {@code result} of a request says that items have changed. */
  void onListChanged(PoolResult result, String actor) {
    PoolChange change = result.getChange();
    if (result.getAdded() + result.getRemoved() + change.getChanged() > 0) {
      arrivals.add(
          event(Kind.LIST)
              .setActor(actor)
              .setAdded(result.getAdded())
              .setRemoved(result.getRemoved())
              .setChanged(change.getChanged())
              .addAllFirstAdded(PoolEvent.firstItems(change.getFirstAddedList()))
              .addAllFirstRemoved(PoolEvent.firstItems(change.getFirstRemovedList()))
              .addAllFirstChanged(PoolEvent.firstItems(change.getFirstChangedList())));
    }
  }

  void onJoined(PoolWorker worker) {
    arrivals.add(event(Kind.JOINED, worker.getId(), worker.getNode()));
  }

  void onGranted(PoolWorker worker) {
    elected = Optional.of(worker);
  }

  void onRecalled(String item, Cause cause) {
    recalls.put(item, cause);
  }

  Cause whyRecalled(String item) {
    return recalls.getOrDefault(item, Cause.UNKNOWN);
  }

  void onFreed(String item, PoolWorker worker, long epoch, Cause cause) {
    Term term = new Term(worker.getId(), worker.getNode(), epoch, version, cause);
    ended.computeIfAbsent(term, any -> new ArrayList<>()).add(item);
  }

  private PoolEventRecord.Builder event(Kind kind) {
    return PoolEventRecord.newBuilder()
        .setKind(kind)
        .setFirst(version)
        .setLast(version)
        .setCount(1);
  }

  private PoolEventRecord.Builder event(Kind kind, String worker, String host) {
    return event(kind).addWorkers(worker).setHost(host);
  }

  /**
   * Returns the record of the next version with its timeline, unless some daemon would then refuse
   * it for its size.
   */
  PoolRecord addTo(PoolRecord next, Items items) {
    PoolRecord.Builder record =
        next.toBuilder()
            .setEvents(before.record().getEvents())
            .setTerms(before.record().getTerms())
            .setRecallCauses(recallCauses(next, items));
    List<String> list = items.listed().names();
    boolean termsChange = !ended.isEmpty() || !list.equals(before.items());
    boolean eventsChange = !ended.isEmpty() || !arrivals.isEmpty() || elected.isPresent();
    if (termsChange || eventsChange) {
      int share = Math.clamp(SHARED_BYTES / (room.others().size() + 1), MIN_SHARE, MAX_SHARE);
      int part = Math.min(share, MAX_PART_BYTES);
      List<Move> earlier = before.timeline().moves();
      if (termsChange) {
        int maxBytes = share + ITEM_BYTES * list.size();
        record.setTerms(Timeline.encode(moves(earlier, list), list.size(), maxBytes, part));
      }
      record.setEvents(encode(events(earlier), part));
    }
    PoolRecord whole = record.build();
    return whole.getSerializedSize() <= PoolCodec.MAX_BYTES ? whole : next;
  }

  private ByteString recallCauses(PoolRecord next, Items items) {
    int[] recalled = BitSet.valueOf(next.getRecalled().asReadOnlyByteBuffer()).stream().toArray();
    byte[] causes = new byte[recalled.length];
    for (int i = 0; i < causes.length; i++) {
      causes[i] = (byte) whyRecalled(items.at(recalled[i])).number();
    }
    return ByteString.copyFrom(causes);
  }

  /** All moves, by their positions in {@code list}. Items that aren't on it are forgotten. */
  private List<Move> moves(List<Move> earlier, List<String> list) {
    Map<String, Integer> positions = new HashMap<>(2 * list.size());
    list.forEach(item -> positions.put(item, positions.size()));
    List<Move> moves = new ArrayList<>();
    ended.forEach((term, items) -> moves.add(move(term, items.stream(), positions)));
    List<String> old = before.items();
    boolean same = list.equals(old);
    for (Move move : earlier) {
      moves.add(
          same
              ? move
              : move(move.term(), Arrays.stream(move.positions()).mapToObj(old::get), positions));
    }
    return moves;
  }

  private static Move move(Term term, Stream<String> items, Map<String, Integer> positions) {
    return new Move(
        term,
        items
            .mapToInt(it -> positions.getOrDefault(it, -1))
            .filter(it -> it >= 0)
            .sorted()
            .toArray());
  }

  /** All events, the one that changed last first. */
  private List<PoolEvent> events(List<Move> earlier) {
    List<PoolEvent> events = new ArrayList<>(before.timeline().events());
    arrivals.forEach(event -> add(events, event, any -> false));
    Map<String, Term> lastTerms = lastTermsOfFreed(earlier);
    ended.forEach((term, items) -> {
      Kind kind = kinds.contains(Kind.ENDED) ? Kind.ENDED : Kind.RELEASED;
      add(
          events,
          event(kind, term.worker(), term.host())
              .setCauseValue(term.cause().number())
              .setCount(items.size())
              .setItem(kind == Kind.ENDED ? "" : Passwords.masked(items.getFirst())),
          open -> items.stream().map(lastTerms::get).anyMatch(last -> isIn(open, last)));
    });
    Cause vacancy =
        Stream.concat(ended.keySet().stream(), earlier.stream().map(Move::term))
            .findFirst()
            .map(Term::cause)
            .orElse(Cause.UNKNOWN);
    elected.ifPresent(it ->
        add(
            events,
            event(Kind.ELECTED, it.getId(), it.getNode()).setCauseValue(vacancy.number()),
            any -> false));
    return events;
  }

  /** For each item that this version frees, its last earlier term with the same cause. */
  private Map<String, Term> lastTermsOfFreed(List<Move> earlier) {
    Map<String, Cause> freed = new HashMap<>();
    ended.forEach((term, items) -> items.forEach(item -> freed.put(item, term.cause())));
    Map<String, Term> last = new HashMap<>();
    for (Move move : earlier) {
      for (int position : move.positions()) {
        String item = before.items().get(position);
        if (freed.get(item) == move.term().cause()) {
          last.putIfAbsent(item, move.term());
        }
      }
    }
    return last;
  }

  private static boolean isIn(PoolEvent event, @Nullable Term term) {
    return term != null
        && !term.until().isBefore(event.since())
        && (event.host().isEmpty() || event.host().equals(term.host()));
  }

  /** {@code again}: whether an open event has already counted one of the new event's items. */
  private void add(
      List<PoolEvent> events, PoolEventRecord.Builder record, Predicate<PoolEvent> again) {
    if (kinds.contains(record.getKind())) {
      PoolEvent event = new PoolEvent(record.build());
      Optional<PoolEvent> open = events.stream().filter(it -> it.takesIn(event)).findFirst();
      open.ifPresent(events::remove);
      events.add(0, open.map(it -> it.with(event, again.test(it))).orElse(event));
    }
  }

  /** The oldest events give way, but the largest moves only after all others except the latest. */
  private static ByteString encode(List<PoolEvent> events, int maxBytes) {
    Stream<PoolEvent> largest =
        events.stream()
            .filter(it -> it.count() > 1 && it.cause().filter(why -> !why.isOfWork()).isPresent())
            .sorted(Comparator.comparingLong(PoolEvent::count).reversed())
            .limit(MASS_MOVES);
    Set<PoolEvent> kept = new HashSet<>();
    int bytes = 0;
    for (PoolEvent event :
        Stream.of(events.stream().limit(1), largest, events.stream())
            .flatMap(it -> it)
            .distinct()
            .limit(MAX_EVENTS)
            .toList()) {
      bytes += event.stored().getSerializedSize() + 3;
      if (bytes <= maxBytes) {
        kept.add(event);
      }
    }
    return PoolEvents.newBuilder()
        .addAllEvents(events.stream().filter(kept::contains).map(PoolEvent::stored).toList())
        .build()
        .toByteString();
  }
}
