package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.pool.PoolLimits;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Refuses a text that is no list, although each of its lines would make a valid name. Each format
 * has a signature: a pattern, and the lines that must match it. A single odd name among others must
 * not match, so only lines that can't be names count anywhere.
 *
 * <p>Real names can match a signature, too. The pool's present items decide that: see {@link
 * Names}.
 *
 * <p>A refusal never quotes the text, which may contain passwords.
 */
final class OtherFormats {
  /** Of a longer line, only the start is looked at. It is too long for a name anyway. */
  private static final int MAX_LINE = 400;

  private static final String CHECK = "Check the command that wrote it.";
  private static final String CONVERT =
      "Convert it to CSV, JSON, or one name on each line, as with \"psql --csv\", \"sqlite3 -csv -header\" or \"kubectl -o name\".";

  /**
   * An error in the form of names, such as "status: 502". Only for texts that match a signature.
   */
  private static final Predicate<String> REPORTS_ERROR =
      Pattern.compile(
              "(?i)(^|[{,] *)[\"']?((errors?|message|detail)[\"']? *[:=]|(status|code)[\"']? *[:=] *[45]\\d\\d\\b)"
                  + "|\\b(not found|no such|timed out|bad gateway|(server|internal) error|\\w+ (denied|refused|unavailable))\\b"
                  + "|\\b(unauthorized|forbidden)\\W*$")
          .asPredicate();

  private enum Format {
    RESPONSE("an HTTP response", CHECK),
    MARKUP("HTML or XML", CHECK),
    ERROR("an error message", CHECK),
    NOTHING("a missing value", CHECK),
    EMBEDDED("JSON or code among other text", "Give only the list."),
    VALUES("values of a program", "Write them as JSON, or as plain names, as with \"jq -r\"."),
    YAML("YAML", "Convert it to JSON, or to one name on each line."),
    BULLETS("text with bullets", "Leave out the bullets."),
    SETTINGS("settings", CONVERT),
    SQL("SQL", CONVERT),
    TABLE("a table for people", CONVERT),
    HEADLESS("a table without a header", CONVERT);

    private final String what;
    private final String advice;

    Format(String what, String advice) {
      this.what = what;
      this.advice = advice;
    }
  }

  private enum Where {
    FIRST,
    /** The text has no other line. */
    ONLY,
    ANY,
    /** More than half of the lines, and at least two. */
    MOST,
    ALL
  }

  /** When lines that match a signature are names nevertheless. */
  private enum Names {
    NEVER,
    /** If the pool has one of these very lines as an item. */
    IF_LISTED,
    /** If the pool has no items, or items of their form. Not with a header, or with an error. */
    IF_SIMILAR
  }

  private record Line(int number, String text) {}

  /** A line matches if it has one of the {@code forms}. */
  private record Signature(Format format, Where where, Names names, List<Predicate<String>> forms) {
    Signature(Format format, Where where, Names names, String... patterns) {
      this(
          format,
          where,
          names,
          Stream.of(patterns).map(it -> Pattern.compile(it).asMatchPredicate()).toList());
    }

    boolean matches(String line) {
      return forms.stream().anyMatch(form -> form.test(line));
    }

    /** The lines that show this format; none if it isn't this one. */
    List<Line> evidence(List<Line> lines) {
      List<Line> found =
          lines.stream()
              .limit(where == Where.FIRST || where == Where.ONLY ? 1 : lines.size())
              .filter(line -> matches(line.text))
              .toList();
      int needed =
          switch (where) {
            case FIRST, ANY -> 1;
            case MOST -> Math.max(2, lines.size() / 2 + 1);
            case ONLY, ALL -> lines.size();
          };
      return found.size() >= needed ? found : List.of();
    }

    boolean areNames(List<String> evidence, List<String> lines, Supplier<Set<String>> listed) {
      return switch (names) {
        case NEVER -> false;
        case IF_LISTED ->
            // One item "null" doesn't let that word replace all the others.
            where == Where.ONLY
                ? listed.get().equals(Set.copyOf(evidence))
                : evidence.stream().anyMatch(listed.get()::contains);
        case IF_SIMILAR ->
            (listed.get().isEmpty() || resembles(evidence, listed.get()))
                && !reportsError(lines, listed.get())
                && (!Headings.beginsPrintedTable(lines) || listed.get().contains(lines.getFirst()));
      };
    }

    /** A few odd items count only if the text has one of them, too. */
    private boolean resembles(List<String> evidence, Set<String> listed) {
      return forms.stream()
              .filter(form -> evidence.stream().anyMatch(form))
              .allMatch(form -> listed.stream().anyMatch(form))
          && (2 * listed.stream().filter(this::matches).count() >= listed.size()
              || evidence.stream().anyMatch(listed::contains));
    }
  }

  /** The first that refuses a text names its format. */
  private static final List<Signature> SIGNATURES =
      List.of(
          new Signature(Format.RESPONSE, Where.FIRST, Names.NEVER, "HTTP/[\\d.]+ \\d{3}.*"),
          new Signature(
              Format.MARKUP,
              Where.FIRST,
              Names.IF_LISTED,
              "(?i)<(head|body|title|h[1-3]|div|pre|p|br|a href=.*)( .*)?>.*"),
          new Signature(
              Format.MARKUP,
              Where.ANY,
              Names.NEVER,
              "(?i)<(!doctype |\\?xml |html[ >]).*|</[\\w:-]+>"),
          new Signature(
              Format.MARKUP, Where.ALL, Names.IF_LISTED, "<[\\w:-]+[ />].*(</[\\w:-]+|/)>"),
          new Signature(
              Format.ERROR,
              Where.FIRST,
              Names.IF_LISTED,
              "(?i)(\\S+: )?(\\w*(error|exception)|fatal|warning|usage)( code| \\d+ \\(\\w+\\))?: .*"),
          new Signature(
              Format.ERROR,
              Where.FIRST,
              Names.NEVER,
              "(?i)(curl: \\(|traceback \\(|an error occurred|error from |no resources found).*"),
          new Signature(
              Format.ERROR,
              Where.ONLY,
              Names.IF_LISTED,
              "(?i)([45]\\d\\d:? )?(error|unauthorized|forbidden|bad (request|gateway)|too many requests)\\.?"),
          new Signature(
              Format.ERROR,
              Where.ONLY,
              Names.IF_LISTED,
              "(?i).*\\b((server|connect|internal) error|not (found|authorized|allowed)|went wrong|no such|no healthy"
                  + "|\\w+ (denied|unavailable|refused|exceeded|expired|failed|required|time-?out)|timed out"
                  + "|(invalid|missing) \\w+)\\b.*"),
          new Signature(
              Format.NOTHING,
              Where.ONLY,
              Names.IF_LISTED,
              "null|NULL|None|nil|undefined|false|<none>|<no value>|\\[object Object]"),
          new Signature(Format.EMBEDDED, Where.ANY, Names.IF_LISTED, "```\\w*|\"[^\"]+\"\\s*: .*,"),
          // An object with a name, or with several fields.
          new Signature(
              Format.EMBEDDED,
              Where.ANY,
              Names.IF_LISTED,
              "\\[?\\{\\s*\"((?i:name)\"\\s*:|\\w+\"\\s*:.*,\\s*\").*"),
          new Signature(
              Format.VALUES,
              Where.ALL,
              Names.IF_SIMILAR,
              "([\"']).*\\1,?",
              "[(\\[{]+\\s*(['\"]|\\w+: ).*[)\\]}],?",
              "\\[\\d+]"),
          new Signature(Format.YAML, Where.FIRST, Names.IF_LISTED, "---|%YAML .*"),
          new Signature(Format.YAML, Where.FIRST, Names.IF_SIMILAR, "[\\w.-]{2,}:"),
          // A rule under the headings or in a frame, a record's title, or psql's count.
          new Signature(
              Format.TABLE,
              Where.ANY,
              Names.IF_LISTED,
              "(?=([+|: ]*+[-=\\u2500-\\u257F]){3})[-=+|: \\u2500-\\u257F]+"),
          new Signature(
              Format.TABLE,
              Where.ANY,
              Names.NEVER,
              "-\\[ RECORD .*|\\*+ \\d+\\. row \\*+|\\(\\d+ rows?\\)"),
          new Signature(
              Format.YAML,
              Where.MOST,
              Names.IF_SIMILAR,
              "-( .*)?",
              "[a-z_][\\w.-]*: .*",
              "[a-z_][\\w.-]*:"),
          new Signature(
              Format.YAML,
              Where.ONLY,
              Names.IF_SIMILAR,
              "- .*",
              "([a-z_][\\w.-]*: )?\\[[^\\]]*,[^\\]]*]"),
          new Signature(Format.BULLETS, Where.MOST, Names.IF_SIMILAR, "[*+\\u2022]\\h.*"),
          new Signature(
              Format.SETTINGS,
              Where.MOST,
              Names.IF_SIMILAR,
              "[\\w.-]+ += .*",
              "(export )?[A-Z]+_[A-Z_]+=.*"),
          new Signature(
              Format.SQL, Where.ANY, Names.IF_LISTED, "(INSERT INTO|CREATE TABLE) .*[(;]"),
          new Signature(Format.TABLE, Where.MOST, Names.IF_SIMILAR, ".*\\S {2,}\\S.*"),
          new Signature(Format.TABLE, Where.FIRST, Names.IF_SIMILAR, ".*\\S {2,}\\S.* {2,}\\S.*"),
          new Signature(
              Format.TABLE, Where.FIRST, Names.IF_LISTED, "(NAME|P?ID)( +[A-Z][A-Z()-]+)+"),
          // What psql and sqlite3 print without a header: one column is a number, address or URL.
          new Signature(
              Format.HEADLESS,
              Where.MOST,
              Names.IF_SIMILAR,
              "(?=.*\\|)(.*\\|)? *([\\d.]+|\\w+://[^|]*) *(\\|.*)?"));

  private OtherFormats() {}

  /** Returns whether the text looks like another format, but its lines are names for this pool. */
  static boolean check(String text, Supplier<Set<String>> listed, ItemRows rows) {
    List<Line> lines = lines(text);
    boolean matched = false;
    for (Signature signature : SIGNATURES) {
      List<Line> evidence = signature.evidence(lines);
      if (!evidence.isEmpty() && !signature.areNames(texts(evidence), texts(lines), listed)) {
        throw rows.refusal(
            evidence.getFirst().number,
            "This looks like %s, not like a list. %s If each line is one item, use --format=lines."
                .formatted(signature.format.what, signature.format.advice));
      }
      matched |= !evidence.isEmpty();
    }
    return matched;
  }

  /** Whether a line has the words of an error, and no item of the pool has such words. */
  static boolean reportsError(List<String> lines, Set<String> listed) {
    return lines.stream().anyMatch(REPORTS_ERROR) && listed.stream().noneMatch(REPORTS_ERROR);
  }

  /** The lines that would be the items. */
  static List<String> names(String text) {
    return texts(lines(text));
  }

  private static List<String> texts(List<Line> lines) {
    return lines.stream().map(Line::text).toList();
  }

  /** Without comments, empty lines and repeated ones, and no more than a pool can have. */
  private static List<Line> lines(String text) {
    List<Line> lines = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    Iterator<String> all = text.lines().iterator();
    for (int number = 1; all.hasNext() && lines.size() <= PoolLimits.MAX_ITEMS; number++) {
      String line = ItemLines.withoutComment(ItemRows.trimmed(all.next()));
      if (!line.isEmpty() && seen.add(line)) {
        lines.add(new Line(number, line.substring(0, Math.min(line.length(), MAX_LINE))));
      }
    }
    return lines;
  }
}
