package io.ringdaemon.daemon.work;

import io.ringdaemon.text.Passwords;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Explains a command's first word that is no program, but that a shell would understand. */
final class ShellSyntax {
  private static final Pattern ASSIGNMENT = Pattern.compile("[A-Za-z_]\\w*=");
  private static final Pattern SPECIAL = Pattern.compile("^~|[\\s|&;<>()$`*?]");

  private static final Set<String> BUILT_IN =
      Set.of(
          "!", ".", ":", "[[", "{", "alias", "case", "cd", "command", "declare", "eval", "exec",
          "exit", "export", "for", "if", "pushd", "read", "set", "source", "time", "trap", "ulimit",
          "umask", "unset", "until", "wait", "while");

  private static final String USE_A_SHELL =
      "Put the whole line into a script, or into quotes after sh -c, as in: -- sh -c 'cd /srv && ./run'";

  private ShellSyntax() {}

  /** Empty if the word has no such syntax. Never shows a variable's value, which can be secret. */
  static Optional<String> explain(String word) {
    Matcher assignment = ASSIGNMENT.matcher(word);
    if (assignment.lookingAt()) {
      return Optional.of(
          "Can't run %1$s...: only a shell sets a variable this way. Put env before it, as in: -- env %1$sVALUE COMMAND"
              .formatted(assignment.group()));
    }
    if (BUILT_IN.contains(word)) {
      return Optional.of(
          "Can't run %s: it is a part of the shell, not a program. %s"
              .formatted(word, USE_A_SHELL));
    }
    return SPECIAL.matcher(word).find()
        ? Optional.of(
            "Can't run \"%s\": no such command. It looks like shell syntax, but no shell reads the command. %s"
                .formatted(Passwords.masked(word), USE_A_SHELL))
        : Optional.empty();
  }
}
