package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.config.Defaults;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

class UsageTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "rnig x              | Unknown command \"rnig\". Did you mean \"ring\"? | ring-daemon",
        "owners a k --ulr=x  | Unknown option \"--ulr=x\". Did you mean \"--url\"? | ring-daemon owners",
        "run --htp=1:2       | Unknown option \"--htp=1:2\". Did you mean \"--http\"? | ring-daemon run",
        "ring a b            | Unexpected argument \"b\". | ring-daemon ring",
        "config prnt         | Unknown command \"prnt\". Did you mean \"print\"? | ring-daemon config",
        "-o json rings       | Unknown option \"-o\". Options go after the command. | ring-daemon",
        "rings -o xml        | Invalid --output \"xml\". Choose from: table, json, yaml. | ring-daemon rings",
        "config              | Use \"config check\" or \"config print\".          | ring-daemon config"
      })
  void wrongUsageIsTwoWithASuggestion(String args, String problem, String help) {
    assertThat(Outcome.of(args.split(" +")))
        .isEqualTo(
            new Outcome(2, "", "ring-daemon: " + problem + "\nSee \"" + help + " --help\".\n"));
  }

  @ParameterizedTest
  @CsvSource({"ftp://x", "http://", "'http://a b'", "http://x?y"})
  void anAddressThatIsNoneIsTwo(String url) {
    assertThat(Outcome.of("rings", "--url=" + url))
        .isEqualTo(
            new Outcome(
                2, "", "ring-daemon: Invalid --url \"" + url + "\": use http://HOST:PORT.\n"));
  }

  @ParameterizedTest
  @CsvSource({"keygen, 32", "keygen --bits=128, 16", "keygen --bits=192, 24"})
  void keygenPrintsANewKeyAndNothingElse(String args, int bytes) {
    Outcome one = Outcome.of(args.split(" "));
    Outcome other = Outcome.of(args.split(" "));

    assertThat(one.code()).isZero();
    assertThat(Base64.getDecoder().decode(one.out().strip())).hasSize(bytes);
    assertThat(one.out()).isNotEqualTo(other.out()).endsWith("\n");
    assertThat(Outcome.of("keygen", "--bits=100").code()).isEqualTo(2);
  }

  @Test
  void numbersHaveAsciiDigitsInEveryLanguage() {
    Locale before = Locale.getDefault();
    try {
      Locale.setDefault(Locale.forLanguageTag("ar-EG"));
      Main.main(new String[] {"version"});
      assertThat("%d".formatted(1234)).isEqualTo("1234");
    } finally {
      Locale.setDefault(before);
    }
  }

  static Stream<String> commands() {
    var names = new ArrayList<String>();
    collect("", Main.newCommandLine(), names);
    return names.stream();
  }

  private static void collect(String prefix, CommandLine line, List<String> names) {
    line.getSubcommands()
        .forEach((name, below) -> {
          names.add(prefix + name);
          collect(prefix + name + " ", below, names);
        });
  }

  @ParameterizedTest
  @MethodSource("commands")
  void everyHelpHasTwoExamplesAndTheExitCodesAndIsNarrow(String command) {
    Outcome outcome = Outcome.of((command + " --help").split(" "));

    assertThat(outcome.code()).isZero();
    assertThat(outcome.out())
        .containsPattern("Examples:\n  ring-daemon [^\n]*\n  ring-daemon ")
        .contains("Exit codes: 0");
    assertThat(outcome.out().lines()).allMatch(line -> line.length() <= 100);
  }

  @Test
  void theHelpListsEveryCommandInOneLine() {
    String help = Outcome.of("--help").out();

    for (String command : Main.newCommandLine().getSubcommands().keySet()) {
      assertThat(help).containsPattern("(?m)^  " + command + " +[A-Z][^.…]{5,60}$");
      assertThat(Outcome.of("help", command)).isEqualTo(Outcome.of(command, "--help"));
    }
  }

  @Test
  void theHelpBeginsWithSettingUp() {
    assertThat(Outcome.of("--help").out())
        .containsPattern("ZooKeeper.\n\nSet up\n  init ")
        .containsPattern("\nRun a program on one host\n  job .*\n  jobs .*\n  lead .*\n\n");
  }

  @Test
  void versionAsksNobody() {
    assertThat(Outcome.of("version").out())
        .matches("ring-daemon \\S+ \\(Java \\S+\\) protocol level \\d+(, committed \\S+Z)?\n");
  }

  @Test
  void aConfigurationIsCheckedWithoutStarting(@TempDir Path directory) throws Exception {
    Path good =
        Files.writeString(
            directory.resolve("good.yaml"),
            "{restart_grace: 0s, quick_failover: true, table_log: false}");
    Path bad =
        Files.writeString(directory.resolve("bad.yaml"), "server: {http_listen_address: 0.0.0.0}");

    assertThat(Outcome.of("config", "check", good.toString()))
        .isEqualTo(new Outcome(0, good + ": OK\n", ""));
    assertThat(Outcome.of("config", "check", bad.toString()).code()).isEqualTo(2);
    assertThat(Outcome.of("config", "check", bad.toString()).err())
        .startsWith("ring-daemon: server.http_listen_address: ");
  }

  /** Before an upgrade, the chart checks its files in a pod that has no volume and no peers. */
  @Test
  void aCheckExpandsVariablesAndNeedsNeitherDataNorPeers(@TempDir Path directory) throws Exception {
    Path data = directory.resolve("data");
    String text =
        """
        data_dir: %s
        restart_grace: ${UNSET_GRACE:60s}
        rings: {default: {register: false, leader_election: {voters: [voter.invalid:7946]}}}
        """
            .formatted(data);
    String good = Files.writeString(directory.resolve("good.yaml"), text).toString();
    String bad =
        Files.writeString(directory.resolve("bad.yaml"), text + "pools: {min_leas: 0s}").toString();

    assertThat(Outcome.of("config", "check", good, "--config.expand-env").code()).isZero();
    assertThat(data).doesNotExist();
    Outcome refused = Outcome.of("config", "check", bad, "--config.expand-env");
    assertThat(refused.code()).isEqualTo(2);
    assertThat(refused.err()).contains("min_leas", "min_lease");
  }

  @Test
  void aConfigurationIsPrintedAsRunWouldUseIt() {
    assertThat(Outcome.of("config", "print", "--diff", "--node-name=a", "--http=127.0.0.1:1").out())
        .isEqualTo("node_name: a\nserver:\n  http_listen_port: 1\n");
    assertThat(Outcome.of("config", "print", "--defaults").out()).isEqualTo(Defaults.TEXT);
  }

  @Test
  void runRefusesAWrongConfigurationWithTwo() {
    assertThat(Outcome.of("run", "--http=0.0.0.0:7980").code()).isEqualTo(2);
  }
}
