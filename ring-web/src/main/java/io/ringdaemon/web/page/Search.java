package io.ringdaemon.web.page;

import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a user has typed above a table. It finds the rows that have all its words, in any case. A
 * word of one or two letters counts only where it stands alone, because nearly every row has it
 * inside some other word. A pasted URL also finds its host and port.
 */
final class Search {
  /** Further words count as a part of the last one. */
  private static final int MAX_WORDS = 10;

  private static final Pattern SHORT = Pattern.compile("[a-z]{1,2}");
  private static final Pattern URL = Pattern.compile("[a-z]+://(?:[^/?#@]*@)?([^/?#@]+).*");

  private final List<Predicate<String>> words;

  Search(String typed) {
    words =
        typed.isBlank()
            ? List.of()
            : Stream.of(typed.strip().toLowerCase(Locale.ROOT).split("\\s+", MAX_WORDS))
                .map(Search::finder)
                .toList();
  }

  private static Predicate<String> finder(String word) {
    if (SHORT.matcher(word).matches()) {
      return Pattern.compile("(?<![a-z])" + word + "(?![a-z])").asPredicate();
    }
    Matcher url = URL.matcher(word);
    String host = url.matches() ? url.group(1) : "";
    return row -> row.contains(word) || (!host.isEmpty() && row.contains(host));
  }

  boolean isEmpty() {
    return words.isEmpty();
  }

  boolean finds(String row) {
    String text = row.toLowerCase(Locale.ROOT);
    for (Predicate<String> word : words) {
      if (!word.test(text)) {
        return false;
      }
    }
    return true;
  }
}
