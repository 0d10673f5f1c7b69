package io.ringdaemon.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.console.FakeDaemon;
import io.ringdaemon.daemon.console.ManualTicker;
import io.ringdaemon.daemon.console.Progress;
import io.ringdaemon.daemon.console.Table;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ListCommandsTest {
  private final FakeDaemon daemon = new FakeDaemon();

  @AfterEach
  void close() {
    daemon.close();
  }

  private Outcome ask(String... args) {
    var all = new String[args.length + 1];
    System.arraycopy(args, 0, all, 0, args.length);
    all[args.length] = "--url=" + daemon.url();
    return Outcome.of(new ManualTicker(), all);
  }

  @Test
  void yamlHasWhatJsonHas() {
    daemon.answer("GET /api/v1/rings", 200, "{'rings':[{'ring':'a: b','leaderId':null}]}");

    assertThat(ask("rings", "-o", "yaml"))
        .isEqualTo(new Outcome(0, "rings:\n  - ring: \"a: b\"\n    leaderId: null\n", ""));
    assertThat(ask("rings", "-o", "xml").code()).isEqualTo(2);
  }

  @Test
  void watchingGoesOnWhileTheDaemonIsAway() {
    daemon
        .answer("GET /api/v1/rings", 200, "{'rings':[]}")
        .answer("GET /api/v1/rings", 503, "{'detail':'starting'}")
        .answer("GET /api/v1/rings", 404, "{'detail':'the end'}");

    assertThat(ask("rings", "--watch").err()).containsSubsequence("trying again", "the end");
  }

  @Test
  void eventsOfAllRingsAreListedNewestFirst() {
    daemon.answer("GET /api/v1/rings", 200, "{'rings':[{'ring':'a'},{'ring':'b'}]}");
    daemon.answer(
        "GET /api/v1/rings/a/events",
        200,
        "{'ring':'a','events':[{'at':'2026-01-02T00:00:00Z','kind':'joined','instanceId':'i','text':'joined"
            + " as ACTIVE'}]}");
    daemon.answer(
        "GET /api/v1/rings/b/events",
        200,
        "{'ring':'b','events':[{'at':'2026-01-03T00:00:00Z','kind':'leader','instanceId':'','text':'nobody"
            + " leads'}]}");

    assertThat(ask("events").out())
        .isEqualTo(
            """
            TIME                  RING  INSTANCE  EVENT
            2026-01-03T00:00:00Z  b               nobody leads
            2026-01-02T00:00:00Z  a     i         joined as ACTIVE
            """);
    assertThat(ask("events", "a", "-o", "json").out()).contains("\"ring\" : \"a\"");
    assertThat(ask("events", "c").code()).isEqualTo(1);
  }

  @Test
  void aNameCanBeARingAPoolAndAnElection() {
    String events = "{'ring':'a','events':[{'at':'2026-01-02T00:00:%sZ','text':'%s'}]}";
    daemon
        .answer("GET /api/v1/rings", 200, "{'rings':[{'ring':'a'}]}")
        .answer("GET /api/v1/pools", 200, "{'pools':[{'pool':'p'},{'pool':'removed'}]}")
        .answer("GET /api/v1/elections", 200, "{'elections':[{'election':'a'}]}")
        .answer("GET /api/v1/rings/a/events", 200, events.formatted("00", "joined"))
        .answer("GET /api/v1/pools/a/events", 422, "{'detail':'no pools here'}")
        .answer("GET /api/v1/pools/p/events", 200, events.formatted("01", "moved\\u001b[2J"))
        .answer("GET /api/v1/elections/a/events", 200, events.formatted("00.500", "elected"));

    assertThat(ask("events").out())
        .isEqualTo(
            """
            TIME                      NAME  EVENT
            2026-01-02T00:00:01Z      p     moved?[2J
            2026-01-02T00:00:00.500Z  a     elected
            2026-01-02T00:00:00Z      a     joined
            """);
    assertThat(ask("events", "a").out()).contains("elected", "joined").doesNotContain("moved");
    assertThat(ask("events", "p", "-o", "json").out())
        .contains("\"pool\" : \"p\"", "\"ring\" : \"a\"", "\"instanceId\" : null");
    assertThat(ask("events", "none").err()).contains("a pool or election \"none\"");
  }

  @Test
  void aPreviewShowsTheSharesBeforeAndAfter() {
    daemon.answer(
        "GET /api/v1/rings/r/preview",
        200,
        """
        {'ring':'r','movedShare':0.625,'replicas':{'changedShare':0.9,'now':2,'after':2},
         'added':{'count':2,'tokenCount':128,'share':0.3125},
         'instances':[{'id':'a','now':0.5,'after':0.375},{'id':'b','now':0.5,'after':0}]}\
        """);

    assertThat(ask("ring", "r", "--without=b", "--add=2").out())
        .isEqualTo(
            """
            INSTANCE         SHARE NOW  SHARE AFTER
            a                50.0%      37.5%
            b                50.0%      0.0%
            (each of 2 new)             31.3%

            62.5% of the keys would move.
            With replicas, 90.0% of the keys would get another owner.
            These are averages, for new instances with 128 random tokens.
            """);
    assertThat(ask("ring", "r", "--add=1", "--watch").code()).isEqualTo(2);
  }

  @Test
  void onlyStatesAreColoured() {
    var table = new Table("ID", "STATUS").row("dead", "down").row("b", "healthy");

    assertThat(table.text(true))
        .isEqualTo(
            """
            ID    STATUS
            dead  \033[31mdown\033[0m
            b     \033[32mhealthy\033[0m
            """);
    assertThat(table.text()).doesNotContain("\033");
  }

  @Test
  void progressIsOneLineOnATerminalAndNothingElsewhere() {
    var terminal = new StringWriter();
    var progress = new Progress(new PrintWriter(terminal), 2, true);
    progress.next("copying a");
    progress.next("copying b");
    progress.clear();
    assertThat(terminal.toString())
        .isEqualTo("\r\033[K1 of 2: copying a\r\033[K2 of 2: copying b\r\033[K");

    var file = new StringWriter();
    new Progress(new PrintWriter(file), 2, false).next("copying a");
    assertThat(file.toString()).isEmpty();
  }
}
