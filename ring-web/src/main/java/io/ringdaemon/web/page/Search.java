package io.ringdaemon.web.page;

import java.util.List;
import java.util.Locale;

/** What a user has typed above a table. It finds the rows that have all its words, in any case. */
final class Search {
  /** Further words count as a part of the last one. */
  private static final int MAX_WORDS = 10;

  private final List<String> words;

  Search(String typed) {
    words =
        typed.isBlank()
            ? List.of()
            : List.of(typed.strip().toLowerCase(Locale.ROOT).split("\\s+", MAX_WORDS));
  }

  boolean isEmpty() {
    return words.isEmpty();
  }

  boolean finds(String row) {
    String text = row.toLowerCase(Locale.ROOT);
    for (String word : words) {
      if (!text.contains(word)) {
        return false;
      }
    }
    return true;
  }
}
