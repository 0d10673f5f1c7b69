package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.pool.PoolLimits;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Refuses a text that is no list, although each of its lines would make a valid name. Each format
 * has a signature: a pattern, and the lines that must match it. A single odd name among others must
 * not match, so only lines that can't be names count anywhere.
 *
 * <p>A refusal never quotes the text, which may contain passwords.
 */
final class OtherFormats {
  /** Of a longer line, only the start is looked at. It is too long for a name anyway. */
  private static final int MAX_LINE = 400;

  private static final String CHECK = "Check the command that wrote it.";
  private static final String CONVERT =
      "Convert it to CSV, JSON, or one name on each line, as with \"psql --csv\", \"sqlite3 -csv -header\" or \"kubectl -o name\".";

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

  private record Line(int number, String text) {}

  private record Signature(Format format, Where where, Pattern pattern) {
    Signature(Format format, Where where, String pattern) {
      this(format, where, Pattern.compile(pattern));
    }

    /** The lines that show this format; none if it isn't this one. */
    List<Line> evidence(List<Line> lines) {
      List<Line> found =
          lines.stream()
              .limit(where == Where.FIRST || where == Where.ONLY ? 1 : lines.size())
              .filter(line -> pattern.matcher(line.text).matches())
              .toList();
      int needed =
          switch (where) {
            case FIRST, ANY -> 1;
            case MOST -> Math.max(2, lines.size() / 2 + 1);
            case ONLY, ALL -> lines.size();
          };
      return found.size() >= needed ? found : List.of();
    }
  }

  /** The first that matches names the format. */
  private static final List<Signature> SIGNATURES =
      List.of(
          new Signature(Format.RESPONSE, Where.FIRST, "HTTP/[\\d.]+ \\d{3}.*"),
          new Signature(
              Format.MARKUP,
              Where.FIRST,
              "(?i)<(head|body|title|h[1-3]|div|pre|p|br|a href=.*)( .*)?>.*"),
          new Signature(
              Format.MARKUP, Where.ANY, "(?i)<(!doctype |\\?xml |html[ >]).*|</[\\w:-]+>"),
          new Signature(Format.MARKUP, Where.ALL, "<[\\w:-]+[ />].*(</[\\w:-]+|/)>"),
          new Signature(
              Format.ERROR,
              Where.FIRST,
              "(?i)(\\S+: )?(\\w*(error|exception)|fatal|warning|usage)( code| \\d+ \\(\\w+\\))?: .*"),
          new Signature(
              Format.ERROR,
              Where.FIRST,
              "(?i)(curl: \\(|traceback \\(|an error occurred|error from |no resources found).*"),
          new Signature(
              Format.ERROR,
              Where.ONLY,
              "(?i)([45]\\d\\d:? )?(error|unauthorized|forbidden|bad (request|gateway)|too many requests)\\.?"),
          new Signature(
              Format.ERROR,
              Where.ONLY,
              "(?i).*\\b((server|connect|internal) error|not (found|authorized|allowed)|went wrong|no such|no healthy"
                  + "|\\w+ (denied|unavailable|refused|exceeded|expired|failed|required|time-?out)|timed out"
                  + "|(invalid|missing) \\w+)\\b.*"),
          new Signature(
              Format.NOTHING,
              Where.ONLY,
              "null|NULL|None|nil|undefined|false|<none>|<no value>|\\[object Object]"),
          new Signature(Format.EMBEDDED, Where.ANY, "```\\w*|\"[^\"]+\"\\s*: .*,"),
          // An object with a name, or with several fields.
          new Signature(
              Format.EMBEDDED, Where.ANY, "\\[?\\{\\s*\"((?i:name)\"\\s*:|\\w+\"\\s*:.*,\\s*\").*"),
          new Signature(
              Format.VALUES,
              Where.ALL,
              "([\"']).*\\1,?|[(\\[{]+\\s*(['\"]|\\w+: ).*[)\\]}],?|\\[\\d+]"),
          new Signature(Format.YAML, Where.FIRST, "---|%YAML .*|[\\w.-]{2,}:"),
          // A rule under the headings or in a frame, a record's title, or psql's count.
          new Signature(
              Format.TABLE,
              Where.ANY,
              "(?=([+|: ]*+[-=\\u2500-\\u257F]){3})[-=+|: \\u2500-\\u257F]+"),
          new Signature(
              Format.TABLE, Where.ANY, "-\\[ RECORD .*|\\*+ \\d+\\. row \\*+|\\(\\d+ rows?\\)"),
          new Signature(Format.YAML, Where.MOST, "-( .*)?|[a-z_][\\w.-]*:( .*)?"),
          new Signature(Format.YAML, Where.ONLY, "- .*|([a-z_][\\w.-]*: )?\\[[^\\]]*,[^\\]]*]"),
          new Signature(Format.BULLETS, Where.MOST, "[*+\\u2022]\\h.*"),
          new Signature(Format.SETTINGS, Where.MOST, "[\\w.-]+ += .*|(export )?[A-Z]+_[A-Z_]+=.*"),
          new Signature(Format.SQL, Where.ANY, "(INSERT INTO|CREATE TABLE) .*[(;]"),
          new Signature(Format.TABLE, Where.MOST, ".*\\S {2,}\\S.*"),
          new Signature(
              Format.TABLE,
              Where.FIRST,
              ".*\\S {2,}\\S.* {2,}\\S.*|(NAME|P?ID)( +[A-Z][A-Z()-]+)+"),
          // What psql and sqlite3 print without a header: one column is a number, address or URL.
          new Signature(
              Format.HEADLESS, Where.MOST, "(?=.*\\|)(.*\\|)? *([\\d.]+|\\w+://[^|]*) *(\\|.*)?"));

  private OtherFormats() {}

  static void refuse(String text, ItemRows rows) {
    List<Line> lines = lines(text);
    for (Signature signature : SIGNATURES) {
      List<Line> evidence = signature.evidence(lines);
      if (!evidence.isEmpty()) {
        throw rows.refusal(
            evidence.get(0).number,
            "This looks like %s, not like a list. %s If each line is one item, use --format=lines."
                .formatted(signature.format.what, signature.format.advice));
      }
    }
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
