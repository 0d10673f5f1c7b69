package io.ringdaemon.daemon.console;

import java.io.Console;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.Charset;
import java.util.Optional;

/** A question to whoever sits at the terminal. */
public interface Prompt {
  /** What was answered; nothing if there is no terminal, or its input ended. */
  Optional<String> ask(String question);

  /** The terminal of this process. */
  static Prompt terminal() {
    return question -> terminalConsole().map(console -> console.readLine("%s", question));
  }

  /** What was typed unseen; nothing if there is no terminal, or its input ended. */
  static Optional<char[]> secret(String question) {
    return terminalConsole().map(console -> console.readPassword("%s", question));
  }

  /**
   * The terminal, if somebody can see a question there and answer it.
   *
   * @param inputIsData whether standard input is needed for something else, and so may be a pipe
   */
  static Optional<Prompt> whileWatched(boolean inputIsData) {
    // Opening /dev/tty fails in a process that has no terminal of its own.
    return holds("test -t 2 && (: </dev/tty) 2>&-" + (inputIsData ? "" : " && test -t 0"))
        ? Optional.of(Prompt::askOnTty)
        : Optional.empty();
  }

  private static Optional<String> askOnTty(String question) {
    try (var tty = new RandomAccessFile("/dev/tty", "rw")) {
      tty.write(question.getBytes(Charset.defaultCharset()));
      return Optional.ofNullable(tty.readLine());
    } catch (IOException hungUp) {
      return Optional.empty();
    }
  }

  /** Whether standard error is a terminal. Java can only tell that of input and output together. */
  static boolean errorsGoToTerminal() {
    return holds("test -t 2");
  }

  /** Whether standard output is a terminal. */
  static boolean outputGoesToTerminal() {
    return holds("test -t 1");
  }

  private static boolean holds(String shellTest) {
    try {
      Process test = new ProcessBuilder("sh", "-c", shellTest).inheritIO().start();
      return test.onExit().join().exitValue() == 0;
    } catch (IOException noShell) {
      return terminalConsole().isPresent();
    }
  }

  /** Some providers of a console also offer one without a terminal. */
  private static Optional<Console> terminalConsole() {
    return Optional.ofNullable(System.console()).filter(Console::isTerminal);
  }
}
