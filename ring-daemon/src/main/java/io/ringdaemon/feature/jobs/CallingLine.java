package io.ringdaemon.feature.jobs;

import io.ringdaemon.feature.jobs.ShellWords.Command;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds out whether the shell's line that has started a job goes on with {@code &&}. Cron passes
 * that line as an argument of {@code sh -c}, so it is among the arguments of a parent process.
 * Wrappers such as {@code flock} and {@code su -c} can stand in between.
 *
 * <p>The lines of a script or of an interactive shell can't be seen, and nothing can without /proc.
 */
final class CallingLine {
  private static final int MAX_CALLERS = 8;

  /** How many lines within quotes can enclose each other. */
  private static final int MAX_NESTING = 4;

  /** These end a compound command, which has the exit code of its last command. */
  private static final Set<String> CLOSING_WORDS = Set.of("}", "fi", "done");

  /** What uses the job's exit code. If a line has the job twice, the later constant counts. */
  private enum Sequel {
    /** The words don't start this job. */
    NO_JOB,
    /** Another operator follows the job. */
    OTHER,
    /** Nothing follows the job, so the exit code goes to the caller of these words. */
    CALLER,
    AND
  }

  private final String name;

  /** Whether a word with an expansion, such as {@code $NAME}, can stand for "job" or the name. */
  private final boolean guesses;

  private CallingLine(String name, boolean guesses) {
    this.name = name;
    this.guesses = guesses;
  }

  /** For the job of this process. */
  static boolean goesOnWithAnd(String name) {
    return goesOnWithAnd(
        name,
        Stream.iterate(
                ProcessHandle.current().parent(),
                Optional::isPresent,
                it -> it.flatMap(ProcessHandle::parent))
            .limit(MAX_CALLERS)
            .map(it -> arguments(it.orElseThrow())));
  }

  /** {@code callers}: the arguments of the parent process, of its parent, and so on. */
  static boolean goesOnWithAnd(String name, Stream<List<String>> callers) {
    return callers
        .map(words -> {
          Sequel literal = new CallingLine(name, false).sequel(words, MAX_NESTING);
          return literal == Sequel.NO_JOB
              ? new CallingLine(name, true).sequel(words, MAX_NESTING)
              : literal;
        })
        .filter(sequel -> sequel != Sequel.CALLER)
        .findFirst()
        .equals(Optional.of(Sequel.AND));
  }

  /** {@link ProcessHandle#info} has no arguments if they are longer than 4 KiB. */
  private static List<String> arguments(ProcessHandle process) {
    try {
      byte[] bytes = Files.readAllBytes(Path.of("/proc/" + process.pid() + "/cmdline"));
      return List.of(new String(bytes, StandardCharsets.UTF_8).split("\0", -1));
    } catch (IOException hidden) {
      return List.of();
    }
  }

  /** {@code words} start the job themselves, or one of them is a line that does. */
  private Sequel sequel(List<String> words, int nesting) {
    if (startsJob(words)) {
      return Sequel.CALLER;
    }
    return strongest(
        words.stream()
            .filter(word -> nesting > 0 && word.chars().anyMatch(Character::isWhitespace))
            .map(line -> sequelInLine(ShellWords.commands(line), nesting - 1)));
  }

  private Sequel sequelInLine(List<Command> line, int nesting) {
    return strongest(
        IntStream.range(0, line.size())
            .mapToObj(at -> {
              Sequel own = sequel(line.get(at).words(), nesting);
              return own == Sequel.CALLER ? sequelOfFirst(line.subList(at, line.size())) : own;
            }));
  }

  private static Sequel strongest(Stream<Sequel> sequels) {
    return sequels.max(Comparator.naturalOrder()).orElse(Sequel.NO_JOB);
  }

  /** Looks past the rest of the first command's pipeline, and past the ends of its groups. */
  private static Sequel sequelOfFirst(List<Command> commands) {
    String before = "";
    for (Command command : commands) {
      List<String> words = command.words();
      if (before.equals(";") && !words.isEmpty() && !CLOSING_WORDS.contains(words.getFirst())) {
        return Sequel.OTHER;
      }
      before = command.operator();
      if (before.equals("&&")) {
        return Sequel.AND;
      }
      if (before.equals("||") || before.equals("&")) {
        return Sequel.OTHER;
      }
    }
    return Sequel.CALLER;
  }

  /** Whether the name follows the word "job", before the job's own command. */
  private boolean startsJob(List<String> words) {
    boolean afterJob = false;
    boolean afterExpansion = false;
    for (String word : words) {
      int expansion = guesses ? word.indexOf(ShellWords.EXPANSION) : -1;
      if (word.equals(name)
          ? afterJob || afterExpansion
          : afterJob && expansion >= 0 && name.startsWith(word.substring(0, expansion))) {
        return true;
      }
      boolean goesOn = !word.equals("--");
      afterJob = goesOn && (afterJob || word.equals("job"));
      afterExpansion = goesOn && (afterExpansion || expansion == 0);
    }
    return false;
  }
}
