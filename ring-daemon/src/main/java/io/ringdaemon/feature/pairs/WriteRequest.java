package io.ringdaemon.feature.pairs;

import io.ringdaemon.kv.MalformedValueException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * An uncompressed remote write request. It knows which replica each series comes from, and copies
 * the series that are kept, without the replica label. They are copied as bytes, so fields that are
 * unknown here survive.
 *
 * <p><b>Bounds:</b> {@link #MEMORY} times the size of the request, whatever it contains, and {@link
 * #MAX_SOURCES} replicas.
 */
abstract class WriteRequest {
  /** The memory for a request and a copy of it, as a multiple of its size. */
  static final int MEMORY = 6;

  private static final int MAX_SOURCES = 1_000;
  private static final int SMALL_TABLE = 256 << 10;

  // Columns of a series: its bytes, its source, the bytes left out of it, and the list around them.
  static final int FROM = 0;
  static final int TO = 1;
  static final int SOURCE = 2;
  static final int CUT_FROM = 3;
  static final int CUT_TO = 4;
  static final int LIST_START = 5;
  static final int LIST_FROM = 6;
  static final int LIST_TO = 7;

  /** The names of the labels that tell the cluster and the replica. */
  record Labels(String cluster, String replica) {}

  /** A replica of a cluster. A name is empty if series don't have its label. */
  record Source(String cluster, String replica) {}

  /** What a source sent. */
  static final class Content {
    int samples;
    int histograms;
    int exemplars;
    private long earliest = Long.MAX_VALUE;
    private long newest = Long.MIN_VALUE;

    void time(long millis) {
      earliest = Math.min(earliest, millis);
      newest = Math.max(newest, millis);
    }

    /** The earliest timestamp; {@code now} if there is none. */
    long earliest(long now) {
      return Math.min(now, earliest);
    }

    /** The latest timestamp, at most {@code now}: a clock that is ahead must not win for long. */
    long newest(long now) {
      return newest == Long.MIN_VALUE ? now : Math.min(now, newest);
    }

    /** Samples of both kinds. */
    long values() {
      return (long) samples + histograms;
    }

    void add(Content other) {
      samples += other.samples;
      histograms += other.histograms;
      exemplars += other.exemplars;
      earliest = Math.min(earliest, other.earliest);
      newest = Math.max(newest, other.newest);
    }
  }

  final byte[] bytes;
  final IntTable series;
  private final Labels labels;
  private final byte[] clusterName;
  private final byte[] replicaName;
  private final int seriesField;
  private final IntTable others;
  private final Map<Source, Integer> indexes = new HashMap<>();
  private final List<Source> sources = new ArrayList<>();
  private final List<Content> contents = new ArrayList<>();

  /** Where the labels of the last source are. */
  private final int[] last = new int[4];

  private int lastSource = -1;

  WriteRequest(byte[] bytes, Labels labels, int seriesField) {
    this.bytes = bytes;
    this.labels = labels;
    this.clusterName = labels.cluster().getBytes(StandardCharsets.UTF_8);
    this.replicaName = labels.replica().getBytes(StandardCharsets.UTF_8);
    this.seriesField = seriesField;
    this.series = table(8);
    this.others = table(2);
  }

  /** Fails with {@link MalformedValueException}, whatever the bytes are, if they are no request. */
  static WriteRequest parse(byte[] bytes, WriteFormat format, Labels labels) {
    WriteRequest request =
        format == WriteFormat.V1
            ? new WriteRequestV1(bytes, labels)
            : new WriteRequestV2(bytes, labels);
    request.parse();
    return request;
  }

  /**
   * Each byte belongs to one table, so that two of them can be full, with twice the size of the
   * request each.
   */
  final IntTable table(int columns) {
    return new IntTable(columns, SMALL_TABLE + 2L * bytes.length);
  }

  private void parse() {
    FieldReader reader = new FieldReader(bytes);
    while (reader.next()) {
      if (reader.field() == seriesField && reader.hasBytes()) {
        int row = series.add();
        series.set(row, FROM, reader.from());
        series.set(row, TO, reader.at());
      } else {
        addOther(reader);
        parseOther(reader);
      }
    }
    for (int row = 0; row < series.rows(); row++) {
      reader.read(series.get(row, FROM), series.get(row, TO));
      Content content = new Content();
      series.set(row, SOURCE, parseSeries(reader, row, content));
      contents.get(series.get(row, SOURCE)).add(content);
    }
  }

  /** Fields that follow each other are copied together. */
  private void addOther(FieldReader reader) {
    int row = others.rows() - 1;
    if (row < 0 || others.get(row, 1) != reader.start()) {
      row = others.add();
      others.set(row, 0, reader.start());
    }
    others.set(row, 1, reader.at());
  }

  /** Is shown each field of the request that isn't a series. */
  abstract void parseOther(FieldReader field);

  /** Finds source, content and replica label of a series. Returns the {@link #source}. */
  abstract int parseSeries(FieldReader fields, int row, Content content);

  final boolean isClusterLabel(int from, int to) {
    return Arrays.equals(bytes, from, to, clusterName, 0, clusterName.length);
  }

  final boolean isReplicaLabel(int from, int to) {
    return Arrays.equals(bytes, from, to, replicaName, 0, replicaName.length);
  }

  /** Leaves bytes out of the copy of a series: its replica label. */
  final void cut(int row, int from, int to) {
    if (series.get(row, CUT_TO) != 0) {
      throw new MalformedValueException(
          "a series has the label \"%s\" twice".formatted(labels.replica()));
    }
    series.set(row, CUT_FROM, from);
    series.set(row, CUT_TO, to);
  }

  /** The index of the source with these labels. An empty label is a missing one. */
  final int source(int clusterFrom, int clusterTo, int replicaFrom, int replicaTo) {
    if (lastSource >= 0
        && Arrays.equals(bytes, clusterFrom, clusterTo, bytes, last[0], last[1])
        && Arrays.equals(bytes, replicaFrom, replicaTo, bytes, last[2], last[3])) {
      return lastSource;
    }
    Source source = new Source(text(clusterFrom, clusterTo), text(replicaFrom, replicaTo));
    Integer known = indexes.get(source);
    if (known == null) {
      if (sources.size() == MAX_SOURCES) {
        throw new MalformedValueException("more than " + MAX_SOURCES + " replicas in a request");
      }
      known = sources.size();
      indexes.put(source, known);
      sources.add(source);
      contents.add(new Content());
    }
    last[0] = clusterFrom;
    last[1] = clusterTo;
    last[2] = replicaFrom;
    last[3] = replicaTo;
    lastSource = known;
    return known;
  }

  private String text(int from, int to) {
    return new String(bytes, from, to - from, StandardCharsets.UTF_8);
  }

  /** Every replica that series come from. */
  final List<Source> sources() {
    return sources;
  }

  final Content content(Source source) {
    return contents.get(Objects.requireNonNull(indexes.get(source)));
  }

  /** The request with the series of these sources only, and without replica labels. */
  final byte[] copy(Predicate<Source> kept) {
    boolean[] keep = new boolean[sources.size()];
    for (int i = 0; i < keep.length; i++) {
      keep[i] = kept.test(sources.get(i));
    }
    Copy copy = new Copy();
    for (int row = 0; row < others.rows(); row++) {
      copy.bytes(others.get(row, 0), others.get(row, 1));
    }
    for (int row = 0; row < series.rows(); row++) {
      if (keep[series.get(row, SOURCE)]) {
        copy.series(row);
      }
    }
    return Arrays.copyOf(copy.out, copy.length);
  }

  /** Never longer than the request, for something is left out of each series. */
  private final class Copy {
    private final byte[] out = new byte[bytes.length];
    private int length;

    private void series(int row) {
      int from = series.get(row, FROM);
      int to = series.get(row, TO);
      int cutFrom = series.get(row, CUT_FROM);
      int cutTo = series.get(row, CUT_TO);
      int cut = cutTo - cutFrom;
      int listStart = series.get(row, LIST_START);
      varint(seriesField << 3 | 2);
      if (listStart == 0) {
        varint(to - from - cut);
        bytes(from, cutFrom);
      } else {
        int listFrom = series.get(row, LIST_FROM);
        int listLength = series.get(row, LIST_TO) - listFrom - cut;
        varint(to - from - (listFrom - listStart) - cut + 1 + size(listLength));
        bytes(from, listStart);
        varint(WriteRequestV2.LABELS << 3 | 2);
        varint(listLength);
        bytes(listFrom, cutFrom);
      }
      bytes(cutTo, to);
    }

    private void bytes(int from, int to) {
      System.arraycopy(bytes, from, out, length, to - from);
      length += to - from;
    }

    private void varint(int number) {
      int rest = number;
      for (; rest > 0x7F; rest >>>= 7) {
        out[length++] = (byte) (rest | 0x80);
      }
      out[length++] = (byte) rest;
    }

    private static int size(int number) {
      return number == 0 ? 1 : (38 - Integer.numberOfLeadingZeros(number)) / 7;
    }
  }
}
