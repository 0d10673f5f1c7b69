package io.ringdaemon.feature.pairs;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.MalformedValueException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An uncompressed remote write request. It knows which replica each series comes from, and copies
 * the series that are kept, without the replica label. They are copied as bytes, so fields that are
 * unknown here survive. The {@link DaemonMetrics}, and other series with a cluster's label of their
 * own, count for the replica that has scraped them.
 *
 * <p><b>Bounds:</b> {@link #MEMORY} times the size of the request, whatever it contains, and {@link
 * #MAX_SOURCES} replicas.
 */
abstract class WriteRequest {
  /** The memory for a request and a copy of it, as a multiple of its size. */
  static final int MEMORY = 6;

  private static final int MAX_SOURCES = 1_000;
  private static final int MAX_SCRAPES = 10_000;
  private static final int MAX_DAEMON_SERIES = 10_000;
  private static final int SMALL_TABLE = 256 << 10;

  // Columns of a series: its bytes, its source (until that is known, its scrape), the bytes left
  // out of it, and the list around them.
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

  /**
   * The labels of a series, and the time of its first sample; the largest number if it has none.
   */
  record Identity(Map<String, String> labels, long time) {}

  /**
   * One of the {@link DaemonMetrics}. {@code previous}: the row of the last other series, or -1.
   */
  private record DaemonSeries(int row, Content content, int previous) {}

  /**
   * The series of a request that have the same cluster, replica, job and instance. A series without
   * an instance, such as the result of a rule, is one by itself.
   */
  static final class Scrape {
    /** The target of all series beyond {@link WriteRequest#MAX_SCRAPES}. */
    static final long UNKNOWN = 0;

    private record Key(Source labeled, long target, boolean hasInstance) {}

    private final Key key;
    private final int index;
    private final Content content = new Content();
    private OptionalLong upTime = OptionalLong.empty();

    private Scrape(Key key, int index) {
      this.key = key;
      this.index = index;
      content.isSignOfLife = true;
    }

    /** The sender, if the labels tell the truth. */
    Source labeled() {
      return key.labeled;
    }

    /** A hash of job and instance. Without an instance, of all labels but cluster and replica. */
    long target() {
      return key.target;
    }

    boolean hasInstance() {
      return key.hasInstance;
    }

    /** Of the earliest sample. */
    long time() {
      return content.earliest;
    }

    /** Of the first series {@code up}. */
    OptionalLong upTime() {
      return upTime;
    }
  }

  /** What a source sent. */
  static final class Content {
    int samples;
    int histograms;
    int exemplars;

    /** False if it has only {@link DaemonMetrics}, which another pair may have sent. */
    boolean isSignOfLife;

    private boolean isEmpty = true;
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

    /** Whether it has no series. */
    boolean isEmpty() {
      return isEmpty;
    }

    /** Samples of both kinds. */
    long values() {
      return (long) samples + histograms;
    }

    void add(Content other) {
      isEmpty = false;
      isSignOfLife |= other.isSignOfLife;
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
  private final Map<Scrape.Key, Scrape> scrapes = new LinkedHashMap<>();
  private @Nullable Scrape lastScrape;
  private final Set<String> ownLabels = new HashSet<>();

  // About the series that is being parsed.
  private boolean isDaemonMetric;
  private boolean isUp;
  private long jobHash;
  private long instanceHash; // 0 if it has no instance

  // Most series have an instance, so the other labels are only noted at first, and hashed later.
  private final int[] unhashed = new int[4 * 32]; // where each name and value begins and ends
  private int unhashedLength;
  private long labelsHash;

  /** The rows of the daemon's metrics that describe another pair than their sender's. */
  private final List<Integer> aboutOthers = new ArrayList<>();

  WriteRequest(byte[] bytes, Labels labels, int seriesField) {
    this.bytes = bytes;
    this.labels = labels;
    this.clusterName = labels.cluster().getBytes(StandardCharsets.UTF_8);
    this.replicaName = labels.replica().getBytes(StandardCharsets.UTF_8);
    this.seriesField = seriesField;
    this.series = table(8);
    this.others = table(2);
  }

  /**
   * Fails with {@link MalformedValueException}, whatever the bytes are, if they are no request.
   *
   * @param senders finds the senders of the scrapes whose labels name another one
   */
  static WriteRequest parse(
      byte[] bytes,
      WriteFormat format,
      Labels labels,
      Function<List<Scrape>, Map<Scrape, Source>> senders) {
    WriteRequest request =
        format == WriteFormat.V1
            ? new WriteRequestV1(bytes, labels)
            : new WriteRequestV2(bytes, labels);
    request.assign(request.parse(), senders);
    return request;
  }

  /**
   * Each byte belongs to one table, so that two of them can be full, with twice the size of the
   * request each.
   */
  final IntTable table(int columns) {
    return new IntTable(columns, SMALL_TABLE + 2L * bytes.length);
  }

  /** Returns the {@link DaemonMetrics}, which belong to no scrape. */
  private List<DaemonSeries> parse() {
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
    List<DaemonSeries> ofDaemon = new ArrayList<>();
    int lastOwn = -1;
    for (int row = 0; row < series.rows(); row++) {
      reader.read(series.get(row, FROM), series.get(row, TO));
      Content content = new Content();
      isDaemonMetric = false;
      isUp = false;
      jobHash = 0;
      instanceHash = 0;
      unhashedLength = 0;
      labelsHash = 0;
      int source = parseSeries(reader, row, content);
      if (!isDaemonMetric) {
        series.set(row, SOURCE, addToScrape(sources.get(source), content).index);
        lastOwn = row;
      } else if (ofDaemon.size() < MAX_DAEMON_SERIES) {
        series.set(row, SOURCE, ~source); // negative, to tell it from a scrape
        ofDaemon.add(new DaemonSeries(row, content, lastOwn));
      } else {
        throw new MalformedValueException(
            "more than " + MAX_DAEMON_SERIES + " of the daemon's metrics about pairs in a request");
      }
    }
    return ofDaemon;
  }

  /** In a request with very many targets, the last ones aren't told apart. */
  private Scrape addToScrape(Source labeled, Content content) {
    boolean hasInstance = instanceHash != 0;
    long target = hasInstance ? instanceHash + Long.reverse(jobHash) : hashLabels();
    Scrape scrape = lastScrape;
    if (scrape == null || scrape.target() != target || !scrape.labeled().equals(labeled)) {
      Scrape.Key key = new Scrape.Key(labeled, target, hasInstance);
      boolean fits = scrapes.size() < MAX_SCRAPES || scrapes.containsKey(key);
      scrape =
          scrapes.computeIfAbsent(
              fits ? key : new Scrape.Key(labeled, Scrape.UNKNOWN, hasInstance),
              it -> new Scrape(it, scrapes.size()));
      lastScrape = scrape;
    }
    scrape.content.add(content);
    if (isUp && scrape.upTime.isEmpty()) {
      scrape.upTime = OptionalLong.of(content.earliest);
    }
    return scrape;
  }

  /** Gives each series to its sender. */
  private void assign(
      List<DaemonSeries> ofDaemon, Function<List<Scrape>, Map<Scrape, Source>> senders) {
    List<Scrape> all = List.copyOf(scrapes.values());
    Map<Scrape, Source> found = senders.apply(all);
    int[] sourceOfScrape = new int[all.size()];
    for (Scrape scrape : all) {
      int source = indexOf(found.getOrDefault(scrape, scrape.labeled()));
      sourceOfScrape[scrape.index] = source;
      contents.get(source).add(scrape.content);
      if (!sources.get(source).equals(scrape.labeled())) {
        ownLabels.add(scrape.labeled().cluster());
      }
    }
    for (int row = 0; row < series.rows(); row++) {
      int parsed = series.get(row, SOURCE);
      series.set(row, SOURCE, parsed < 0 ? ~parsed : sourceOfScrape[parsed]);
    }
    ofDaemon.forEach(this::giveToSender);
  }

  /**
   * The series of one scrape follow each other, so the sender is that of the series before, or else
   * the first with the same replica. In a request without other series, only the labels are left.
   */
  private void giveToSender(DaemonSeries one) {
    int labeled = series.get(one.row, SOURCE);
    String replica = sources.get(labeled).replica;
    int sender =
        IntStream.concat(
                IntStream.of(one.previous < 0 ? -1 : series.get(one.previous, SOURCE)),
                IntStream.range(0, sources.size()))
            .filter(it ->
                it >= 0 && contents.get(it).isSignOfLife && sources.get(it).replica.equals(replica))
            .findFirst()
            .orElse(labeled);
    series.set(one.row, SOURCE, sender);
    contents.get(sender).add(one.content);
    if (sender != labeled) {
      aboutOthers.add(one.row);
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

  /** Is shown each label that tells neither the cluster nor the replica. */
  final void onOtherLabel(int nameFrom, int nameTo, int valueFrom, int valueTo) {
    isDaemonMetric |= DaemonMetrics.isMark(bytes, nameFrom, nameTo, valueFrom, valueTo);
    if (DaemonMetrics.isText("__name__", bytes, nameFrom, nameTo)) {
      isUp = DaemonMetrics.isText("up", bytes, valueFrom, valueTo);
    } else if (DaemonMetrics.isText("job", bytes, nameFrom, nameTo)) {
      jobHash = hash(valueFrom, valueTo);
    } else if (DaemonMetrics.isText("instance", bytes, nameFrom, nameTo)) {
      instanceHash = hash(valueFrom, valueTo);
    }
    if (instanceHash == 0) {
      if (unhashedLength == unhashed.length) {
        hashLabels();
      }
      unhashed[unhashedLength++] = nameFrom;
      unhashed[unhashedLength++] = nameTo;
      unhashed[unhashedLength++] = valueFrom;
      unhashed[unhashedLength++] = valueTo;
    }
  }

  /** Adds the noted labels to the hash of the series, and returns that. */
  private long hashLabels() {
    for (int at = 0; at < unhashedLength; at += 2) {
      labelsHash = Hashes.mixed(labelsHash + hash(unhashed[at], unhashed[at + 1]));
    }
    unhashedLength = 0;
    return labelsHash;
  }

  private long hash(int from, int to) {
    long hash = 0;
    for (int at = from; at < to; at++) {
      hash = hash * 1_000_003 + bytes[at];
    }
    return hash;
  }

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
    last[0] = clusterFrom;
    last[1] = clusterTo;
    last[2] = replicaFrom;
    last[3] = replicaTo;
    lastSource = indexOf(new Source(text(clusterFrom, clusterTo), text(replicaFrom, replicaTo)));
    return lastSource;
  }

  private int indexOf(Source source) {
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
    return known;
  }

  final String text(int from, int to) {
    return new String(bytes, from, to - from, StandardCharsets.UTF_8);
  }

  /** Every replica that series come from. */
  final List<Source> sources() {
    return sources.stream().filter(source -> !content(source).isEmpty).toList();
  }

  final Content content(Source source) {
    return contents.get(Objects.requireNonNull(indexes.get(source)));
  }

  /** The values of the cluster's label that don't name the sender of their series. */
  final Set<String> ownLabels() {
    return ownLabels;
  }

  /** How many series the request has. */
  final int size() {
    return series.rows();
  }

  final Source sourceOf(int row) {
    return sources.get(series.get(row, SOURCE));
  }

  /** Reads a series again. That is slow, so it is only done for a few requests. */
  abstract Identity identity(int row);

  final FieldReader fields(int row) {
    FieldReader fields = new FieldReader(bytes);
    fields.read(series.get(row, FROM), series.get(row, TO));
    return fields;
  }

  /**
   * A series without its replica label, and with one more in the order of the names. A series that
   * has that label already keeps it. What it needs before all series is added to {@code head}.
   */
  abstract byte[] withLabel(int row, String name, String value, FieldWriter head);

  /** The request with the series of these sources only, and without replica labels. */
  final byte[] copy(Predicate<Source> kept) {
    boolean[] keep = new boolean[sources.size()];
    for (int i = 0; i < keep.length; i++) {
      keep[i] = kept.test(sources.get(i));
    }
    FieldWriter out = new FieldWriter(bytes.length);
    for (int row = 0; row < others.rows(); row++) {
      out.bytes(bytes, others.get(row, 0), others.get(row, 1));
    }
    // Some receivers need all symbols before the first series.
    Map<Integer, byte[]> relabeled = new HashMap<>();
    for (int row : aboutOthers) {
      if (keep[series.get(row, SOURCE)]) {
        relabeled.put(row, withLabel(row, DaemonMetrics.SENDER_LABEL, sourceOf(row).cluster, out));
      }
    }
    for (int row = 0; row < series.rows(); row++) {
      if (!relabeled.isEmpty() && relabeled.containsKey(row)) {
        out.field(seriesField, relabeled.get(row));
      } else if (keep[series.get(row, SOURCE)]) {
        copySeries(row, out);
      }
    }
    return out.toArray();
  }

  private void copySeries(int row, FieldWriter out) {
    int from = series.get(row, FROM);
    int to = series.get(row, TO);
    int cutFrom = series.get(row, CUT_FROM);
    int cutTo = series.get(row, CUT_TO);
    int cut = cutTo - cutFrom;
    int listStart = series.get(row, LIST_START);
    if (listStart == 0) {
      out.begin(seriesField, to - from - cut).bytes(bytes, from, cutFrom);
    } else {
      int listFrom = series.get(row, LIST_FROM);
      int listLength = series.get(row, LIST_TO) - listFrom - cut;
      int listHead = 1 + FieldWriter.size(listLength);
      out.begin(seriesField, to - from - (listFrom - listStart) - cut + listHead)
          .bytes(bytes, from, listStart)
          .begin(WriteRequestV2.LABELS, listLength)
          .bytes(bytes, listFrom, cutFrom);
    }
    out.bytes(bytes, cutTo, to);
  }
}
