package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Ticker;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Which words of {@code job} and {@code lead} belong to their command. */
class CommandStartTest {
  @ParameterizedTest
  @CsvSource({
    "job j --every=1h dump -h db1, dump -h db1, ''",
    "job --every 1h j dump --user=app shop, dump --user=app shop, ''",
    "job j --every=1h sync --retry --now, sync --retry --now, ''",
    "job j --every=1h git log -- file, git log -- file, ''",
    "job j --every=1h grep -r -- -x, grep -r -- -x, ''",
    "job j --every=1h -- a -- --every=2h, a -- --every=2h, ''",
    "job j mysqld --user=mysql, mysqld --user=mysql, ''",
    "job j --url http://a server --help, server --help, ''",
    "lead r worker -v --timeout=3, worker -v --timeout=3, ''",
    "lead r --once worker --timeout=3, worker --timeout=3, ''",
    // as in released versions
    "job j dump shop --every=1h, dump shop, ''",
    "job j dump --every 1h -- -x, dump -x, ''",
    "job j dump --every=1h --retry, dump, get --retry.",
    "job j --every=1h ls -- -l, ls -l, get --.",
    "lead --url=http://a r worker --once, worker, get --once.",
    "job --every=1h -- nightly-dump dump -x, dump -x, ''",
    "job --every=1h -- nice dump, dump, is taken as NAME"
  })
  void theCommandGetsItsWordsOrAWarningSaysWhichNot(String line, String command, String warning) {
    String[] args = line.split(" ", -1);
    StringWriter err = new StringWriter();
    CommandLine parser = Main.commandLineFor(Ticker.SYSTEM, args).setErr(new PrintWriter(err));

    List<String> words = parser.parseArgs(args).subcommand().matchedPositionalValue(1, List.of());

    assertThat(String.join(" ", words)).isEqualTo(command);
    assertThat(err.toString()).contains(warning).hasLineCount(warning.isEmpty() ? 0 : 1);
  }

  @Test
  void aCronJobIsNotTakenForAService() {
    Outcome outcome = Outcome.of("job", "j", "dump", "-h", "db1", "--every=1h");

    assertThat(outcome.code()).isEqualTo(ExitCode.USAGE);
    assertThat(outcome.err()).contains("Put --every before the command");
  }
}
