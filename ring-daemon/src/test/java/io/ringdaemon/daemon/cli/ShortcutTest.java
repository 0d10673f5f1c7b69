package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.FakeDaemon;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/** A command does the same with and without picocli. */
class ShortcutTest {
  private static final String RINGS = "GET /api/v1/rings";

  @ParameterizedTest
  @CsvSource({
    "leader, 0, first",
    "leader other, 1, has no leader",
    "leader unknown, 1, no such thing",
    "owners müller, 0, müller",
    "owners first @file ${env:HOME}, 0, ${env:HOME}",
    "owners other a b, 1, ring-daemon: no such thing",
    "status, 1, Too few",
    "rings, 0, other",
    "members, 0, alive"
  })
  void bothWaysAskAndPrintTheSame(String line, int code, String printed) {
    try (var daemon = new FakeDaemon()) {
      daemon
          .answer(RINGS, 200, "{'rings':[{'ring':'first'},{'ring':'other'}]}")
          .answer(RINGS + "/first/leader", 200, "{'leaderId':'first-1','epoch':3}")
          .answer(RINGS + "/other/leader", 200, "{}")
          .answer(RINGS + "/first/owners", 200, "{'instances':[{'id':'a'}],'maxErrors':0}")
          .answer("GET /api/v1/health", 200, "{'node':{'problems':[{'what':'Too few.'}]}}")
          .answer("GET /api/v1/members", 200, "{'members':[{'name':'a','status':'alive'}]}");
      compare(daemon, line, code, printed);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"leader", "owners key"})
  void wrongUsageThatOnlyTheDaemonShowsIsReportedAlike(String line) {
    try (var daemon = new FakeDaemon().answer(RINGS, 200, "{'rings':[]}")) {
      compare(daemon, line, 2, "no rings yet.\nSee \"ring-daemon " + line.split(" ", 2)[0]);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"leader", "owners key", "status", "rings", "members"})
  void noOptionHasADefaultThatOnlyPicocliKnows(String line) {
    CommandSpec spec = CommandSpec.forAnnotatedObject(Shortcut.find(line.split(" ")).orElseThrow());
    assertThat(spec.args()).extracting(ArgSpec::defaultValue).containsOnlyNulls();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "leader --self",
        "leader -h",
        "leader a b",
        "owners",
        "owners -1",
        "owners -- key",
        "status a",
        "rings a",
        "members a",
        "leave",
        "Leader"
      })
  void allOtherLinesAreLeftToPicocli(String line) {
    assertThat(Shortcut.find(line.split(" "))).isEmpty();
  }

  private static void compare(FakeDaemon daemon, String line, int code, String printed) {
    String connection = " --request-timeout=1m --url=" + daemon.url();
    Outcome parsed = Outcome.of((line + connection).split(" "));
    List<String> asked = daemon.requests();

    String[] args = line.split(" ");
    ClientCommand command = Shortcut.find(args).orElseThrow();
    // In place of the environment, which a test can't set
    Object options =
        CommandSpec.forAnnotatedObject(command).mixins().get(ClientCommand.CONNECTION).userObject();
    CommandLine.populateCommand(options, connection.strip().split(" "));
    var out = new StringWriter();
    var err = new StringWriter();
    int direct = Shortcut.run(command, args[0], new PrintWriter(out), new PrintWriter(err));

    assertThat(new Outcome(direct, out.toString(), err.toString())).isEqualTo(parsed);
    assertThat(daemon.requests().subList(asked.size(), daemon.requests().size())).isEqualTo(asked);
    assertThat(parsed.code()).isEqualTo(code);
    assertThat(parsed.out() + parsed.err()).contains(printed);
  }
}
