package io.ringdaemon.pool.internal;

import com.google.protobuf.ByteString;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.proto.PoolEventRecord;
import io.ringdaemon.proto.PoolEvents;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolTerms;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The events and the former terms that one version of a pool has, and their stored form. Nothing is
 * decided by them, so a part that can't be read counts as empty. Each call decodes anew. Immutable.
 */
public final class Timeline {
  private static final int MAX_TERMS_OF_ITEM = 20;

  /** The tags and lengths of the lists of {@link PoolTerms}. */
  private static final int FRAME_BYTES = 24;

  /** A term that several items have had. {@code positions}: in the list, ascending. */
  @SuppressWarnings("ArrayRecordComponent") // there may be 10,000, and moves are never compared
  public record Move(Term term, int[] positions) {}

  private final PoolRecord record;

  public Timeline(PoolRecord record) {
    this.record = record;
  }

  /** The one that changed last comes first. */
  public List<PoolEvent> events() {
    try {
      return ProtobufLimit.parse(record.getEvents().toByteArray(), PoolEvents.getDefaultInstance())
          .getEventsList()
          .stream()
          .filter(it -> it.getKind() != PoolEventRecord.Kind.UNRECOGNIZED && it.getKindValue() > 0)
          .map(PoolEvent::new)
          .toList();
    } catch (MalformedValueException unreadable) {
      return List.of();
    }
  }

  /** By item, the latest first. {@code items} is the version's list. */
  public Map<String, List<Term>> terms(List<String> items) {
    Map<String, List<Term>> terms = new HashMap<>();
    for (Move move : moves()) {
      for (int position : move.positions) {
        terms.computeIfAbsent(items.get(position), any -> new ArrayList<>(1)).add(move.term);
      }
    }
    return terms;
  }

  /** The latest first. */
  public List<Move> moves() {
    try {
      return decode(
          ProtobufLimit.parse(record.getTerms().toByteArray(), PoolTerms.getDefaultInstance()));
    } catch (MalformedValueException unreadable) {
      return List.of();
    }
  }

  private List<Move> decode(PoolTerms terms) {
    int count = terms.getHoldersCount();
    check(
        terms.getHostsCount() == terms.getWorkersCount()
            && IntStream.of(
                    terms.getCausesCount(),
                    terms.getEndsCount(),
                    terms.getLengthsCount(),
                    terms.getSizesCount())
                .allMatch(it -> it == count));
    List<Move> moves = new ArrayList<>();
    long end = 0;
    int next = 0;
    for (int i = 0; i < count; i++) {
      int worker = terms.getHolders(i);
      check(worker >= 0 && worker < terms.getWorkersCount());
      check(terms.getSizes(i) >= 0 && terms.getSizes(i) <= terms.getItemsCount() - next);
      int[] positions = new int[terms.getSizes(i)];
      for (int k = 0; k < positions.length; k++) {
        positions[k] = terms.getItems(next++) + (k == 0 ? 0 : positions[k - 1]);
        check(positions[k] >= 0 && positions[k] < record.getListed());
      }
      end = i == 0 ? terms.getEnds(i) : end - terms.getEnds(i);
      moves.add(
          new Move(
              new Term(
                  terms.getWorkers(worker),
                  terms.getHosts(worker),
                  end - terms.getLengths(i),
                  end,
                  Cause.of(terms.getCausesValue(i))),
              positions));
    }
    return moves;
  }

  private static void check(boolean valid) {
    if (!valid) {
      throw new MalformedValueException("terms with an invalid size or position");
    }
  }

  /**
   * Encodes the latest moves. An item's terms have no gap: once one is left out, so are all earlier
   * ones.
   *
   * @param items the length of the list
   * @param maxBytes for all terms
   * @param maxEarlierBytes of that, for those that aren't the last of their item
   */
  public static ByteString encode(List<Move> moves, int items, int maxBytes, int maxEarlierBytes) {
    Encoder encoder = new Encoder();
    int[] kept = new int[items]; // how many terms of each item; the limit once one is left out
    int earlierBytes = 0;
    for (Move move : moves) {
      int[] last = Arrays.stream(move.positions).filter(it -> kept[it] == 0).toArray();
      int[] all =
          Arrays.stream(move.positions).filter(it -> kept[it] < MAX_TERMS_OF_ITEM).toArray();
      int extra = encoder.bytes(move.term, all) - encoder.bytes(move.term, last);
      boolean whole = earlierBytes + extra <= maxEarlierBytes;
      int[] positions = whole ? all : last;
      if (!encoder.add(move.term, positions, maxBytes)) {
        break;
      }
      earlierBytes += whole ? extra : 0;
      for (int position : all) {
        kept[position] = whole || kept[position] == 0 ? kept[position] + 1 : MAX_TERMS_OF_ITEM;
      }
    }
    return encoder.terms.build().toByteString();
  }

  /** Adds moves, and knows how many bytes they take. */
  private static final class Encoder {
    private final PoolTerms.Builder terms = PoolTerms.newBuilder();
    private final Map<List<String>, Integer> workers = new HashMap<>();
    private long lastEnd;
    private int bytes = FRAME_BYTES;

    private long endOf(Term term) {
      return terms.getEndsCount() == 0 ? term.end() : lastEnd - term.end();
    }

    private int bytes(Term term, int[] positions) {
      if (positions.length == 0) {
        return 0;
      }
      Integer known = workers.get(List.of(term.worker(), term.host()));
      int sum =
          known == null
              ? size(workers.size()) + size(term.worker()) + size(term.host())
              : size(known);
      sum += 1 + size(endOf(term)) + size(term.end() - term.epoch()) + size(positions.length);
      for (int k = 0; k < positions.length; k++) {
        sum += size(positions[k] - (k == 0 ? 0 : positions[k - 1]));
      }
      return sum;
    }

    /** Returns false if the move doesn't fit. */
    private boolean add(Term term, int[] positions, int maxBytes) {
      bytes += bytes(term, positions);
      if (positions.length == 0 || bytes > maxBytes) {
        return bytes <= maxBytes;
      }
      int worker =
          workers.computeIfAbsent(
              List.of(term.worker(), term.host()), any -> terms.getWorkersCount());
      if (worker == terms.getWorkersCount()) {
        terms.addWorkers(term.worker()).addHosts(term.host());
      }
      terms
          .addHolders(worker)
          .addCausesValue(term.cause().number())
          .addEnds(endOf(term))
          .addLengths(term.end() - term.epoch())
          .addSizes(positions.length);
      for (int k = 0; k < positions.length; k++) {
        terms.addItems(positions[k] - (k == 0 ? 0 : positions[k - 1]));
      }
      lastEnd = term.end();
      return true;
    }

    private static int size(long varint) {
      return (Long.SIZE - Long.numberOfLeadingZeros(varint | 1) + 6) / 7;
    }

    private static int size(String text) {
      int length = ByteString.copyFromUtf8(text).size();
      return 1 + size(length) + length;
    }
  }
}
