package io.ringdaemon.feature.silences;

import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Hashes;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.SmallValue;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Silence;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The silences of a cluster, and those that have ended (docs/dev/formats.md, "Silences"). Of two
 * entries for one code and subject, the later wins. Immutable.
 */
public record SilenceTable(List<Entry> entries) implements SmallValue<SilenceTable> {
  public static final Codec<SilenceTable> CODEC = new Lines();
  static final SilenceTable NONE = new SilenceTable(List.of());

  /** Those that are needed longest are kept. */
  static final int MAX_ENTRIES = 200;

  private static final int MAX_LINE = 6_000;

  /**
   * A {@link Silence}. Times are Unix milliseconds.
   *
   * @param code may be one of a later release
   * @param needed until then, a host may return with an earlier version that hasn't ended
   */
  public record Entry(
      String code,
      String subject,
      long written,
      long until,
      long needed,
      String by,
      String reason,
      List<Integer> critical) {
    private static final Comparator<Entry> VERSIONS =
        Comparator.comparingLong(Entry::written).thenComparing(Entry::line);

    private String id() {
      return code + " " + subject;
    }

    private String line() {
      String hashes = critical.stream().map(Object::toString).collect(Collectors.joining(","));
      return String.join(
          " ",
          code,
          encode(subject),
          Long.toString(written),
          Long.toString(until),
          Long.toString(needed),
          encode(by),
          encode(reason),
          hashes);
    }

    private static Entry parse(String line) {
      String[] words = line.split(" ", -1);
      if (words.length < 8 || line.length() > MAX_LINE) {
        throw new MalformedValueException("a silence is cut off or too long");
      }
      try {
        return new Entry(
            words[0],
            decode(words[1]),
            Long.parseLong(words[2]),
            Long.parseLong(words[3]),
            Long.parseLong(words[4]),
            decode(words[5]),
            decode(words[6]),
            Stream.of(words[7].split(","))
                .filter(it -> !it.isEmpty())
                .map(Integer::valueOf)
                .toList());
      } catch (IllegalArgumentException wrong) {
        throw new MalformedValueException("a silence has an invalid number or text");
      }
    }

    private static String encode(String text) {
      return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String decode(String word) {
      return new String(Base64.getDecoder().decode(word), StandardCharsets.UTF_8);
    }
  }

  public SilenceTable {
    entries =
        entries.stream()
            .collect(Collectors.toMap(Entry::id, it -> it, BinaryOperator.maxBy(Entry.VERSIONS)))
            .values()
            .stream()
            .sorted(Comparator.comparingLong(Entry::needed).reversed().thenComparing(Entry::id))
            .limit(MAX_ENTRIES)
            .toList();
  }

  /** With an entry that replaces the last one for its problem, whatever the clocks say. */
  SilenceTable with(Silence silence, Instant now) {
    String code = silence.code().word();
    Optional<Entry> last =
        entries.stream()
            .filter(it -> it.code.equals(code) && it.subject.equals(silence.subject()))
            .findAny();
    long until = silence.until().toEpochMilli();
    var next =
        new Entry(
            code,
            silence.subject(),
            Math.max(now.toEpochMilli(), last.map(it -> it.written + 1).orElse(0L)),
            until,
            Math.max(until, last.map(Entry::needed).orElse(0L)),
            silence.by(),
            silence.reason(),
            silence.critical().stream().sorted().toList());
    return merge(new SilenceTable(List.of(next))).value();
  }

  /** Those that haven't ended, the one that ends first first. */
  List<Silence> active(Instant now) {
    return entries.stream()
        .filter(it -> it.until > now.toEpochMilli())
        .sorted(Comparator.comparingLong(Entry::until))
        .flatMap(it ->
            ProblemCode.named(it.code).stream()
                .map(code ->
                    new Silence(
                        code,
                        it.subject,
                        Instant.ofEpochMilli(it.until),
                        it.by,
                        it.reason,
                        Set.copyOf(it.critical))))
        .toList();
  }

  /** Whether any entry still mutes something, or outranks one that would. */
  boolean isNeeded(Instant now) {
    return !isEmpty() && entries.getFirst().needed > now.toEpochMilli();
  }

  @Override
  public Merged<SilenceTable> merge(SilenceTable other) {
    var merged = new SilenceTable(Stream.concat(entries.stream(), other.entries.stream()).toList());
    return merged.equals(this)
        ? new Merged<>(this, Optional.empty())
        : new Merged<>(merged, Optional.of(merged));
  }

  @Override
  public SilenceTable corrected(Instant now) {
    return new SilenceTable(
        entries.stream().filter(it -> it.written <= DateLimit.millis(now)).toList());
  }

  @Override
  public Purged<SilenceTable> withoutTombstones(Instant before, int limit) {
    return new Purged<>(this, 0, 0);
  }

  @Override
  public SilenceTable afterDeletion() {
    return NONE;
  }

  @Override
  public long memory() {
    return 100 + lines().stream().mapToLong(it -> 200 + 2L * it.length()).sum();
  }

  @Override
  public boolean isEmpty() {
    return entries.isEmpty();
  }

  @Override
  public long hash() {
    return Hashes.fnv64(CODEC.encode(this));
  }

  List<String> lines() {
    return entries.stream().map(Entry::line).toList();
  }

  /** Throws {@link MalformedValueException}. */
  static SilenceTable ofLines(List<String> lines) {
    return new SilenceTable(lines.stream().limit(MAX_ENTRIES).map(Entry::parse).toList());
  }

  private static final class Lines implements Codec<SilenceTable> {
    @Override
    public String id() {
      return "silences";
    }

    @Override
    public SilenceTable empty() {
      return NONE;
    }

    @Override
    public byte[] encode(SilenceTable value) {
      return text(value).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public SilenceTable decode(byte[] bytes) {
      return ofLines(new String(bytes, StandardCharsets.UTF_8).lines().limit(MAX_ENTRIES).toList());
    }

    @Override
    public String text(SilenceTable value) {
      return String.join("\n", value.lines());
    }
  }
}
