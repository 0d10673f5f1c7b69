package io.ringdaemon.feature.jobs;

import java.util.ArrayList;
import java.util.List;

/**
 * Splits a line of a POSIX shell into its simple commands. It knows quotes, comments, redirections
 * and the operators between commands. It expands nothing, and accepts any text.
 */
final class ShellWords {
  /** Stands in a word where the shell expands something. No argument can contain it. */
  static final char EXPANSION = '\0';

  /**
   * A simple command.
   *
   * @param words without their quotes. The text of a {@code $(…)} is a word of its own
   * @param operator what follows the words; ";" for a line end, and empty at the end of the text
   */
  record Command(List<String> words, String operator) {}

  private static final List<String> OPERATORS =
      List.of("&&", "||", "|&", "|", "&", ";", "\n", "(", ")");

  /** Their "&" or "|" is no operator. */
  private static final List<String> REDIRECTIONS = List.of(">&", "<&", "&>", ">|");

  private final String line;
  private final List<Command> commands = new ArrayList<>();
  private final List<String> words = new ArrayList<>();
  private final StringBuilder word = new StringBuilder();
  private int at;

  private ShellWords(String line) {
    this.line = line;
  }

  static List<Command> commands(String line) {
    ShellWords reader = new ShellWords(line);
    while (reader.at < line.length()) {
      reader.readNext();
    }
    reader.endCommand("");
    return reader.commands;
  }

  private void readNext() {
    if (REDIRECTIONS.stream().anyMatch(it -> line.startsWith(it, at))) {
      endWord();
      at += 2;
      return;
    }
    for (String operator : OPERATORS) {
      if (line.startsWith(operator, at)) {
        endCommand(operator.replace('\n', ';'));
        at += operator.length();
        return;
      }
    }
    char next = line.charAt(at++);
    switch (next) {
      case ' ', '\t', '<', '>' -> endWord();
      case '\'' -> word.append(readUntil('\''));
      case '"' -> {
        while (at < line.length() && line.charAt(at) != '"') {
          addCharacter(line.charAt(at++));
        }
        at++;
      }
      default -> {
        if (next == '#' && word.isEmpty()) {
          var _ = readUntil('\n');
          endCommand(";");
        } else {
          addCharacter(next);
        }
      }
    }
  }

  /** Handles what is special both inside and outside of double quotes. */
  private void addCharacter(char next) {
    if (next == '\\' && at < line.length()) {
      char escaped = line.charAt(at++);
      if (escaped != '\n') {
        word.append(escaped);
      }
    } else if (next == '`') {
      word.append(EXPANSION);
      words.add(readUntil('`'));
    } else if (next == '$') {
      word.append(EXPANSION);
      if (line.startsWith("(", at)) {
        words.add(readParentheses());
      }
    } else {
      word.append(next);
    }
  }

  private String readUntil(char end) {
    int found = line.indexOf(end, at);
    String text = line.substring(at, found < 0 ? line.length() : found);
    at += text.length() + 1;
    return text;
  }

  private String readParentheses() {
    int from = ++at;
    for (int depth = 1; at < line.length(); at++) {
      depth += line.charAt(at) == '(' ? 1 : line.charAt(at) == ')' ? -1 : 0;
      if (depth == 0) {
        return line.substring(from, at++);
      }
    }
    return line.substring(from);
  }

  private void endWord() {
    if (!word.isEmpty()) {
      words.add(word.toString());
      word.setLength(0);
    }
  }

  private void endCommand(String operator) {
    endWord();
    commands.add(new Command(List.copyOf(words), operator));
    words.clear();
  }
}
