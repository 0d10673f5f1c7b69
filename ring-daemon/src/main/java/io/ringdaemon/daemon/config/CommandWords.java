package io.ringdaemon.daemon.config;

import java.util.List;

/** A command as a list of words. */
final class CommandWords {
  private static final int MAX_WORDS = 64;
  private static final int MAX_LENGTH = 4096;

  private CommandWords() {}

  /** Refuses what no system would start; an empty list is no command and is left to the caller. */
  static void check(String field, List<String> words) {
    InvalidSetting.unless(
        words.size() <= MAX_WORDS,
        field,
        words.size() + " words",
        "at most " + MAX_WORDS + " words");
    InvalidSetting.unless(
        words.isEmpty() || !words.getFirst().isBlank(), field, "", "a program and its arguments");
    for (String word : words) {
      InvalidSetting.unless(
          word.length() <= MAX_LENGTH && word.indexOf('\0') < 0,
          field,
          word.length() + " characters",
          "words of at most " + MAX_LENGTH + " characters");
    }
  }
}
