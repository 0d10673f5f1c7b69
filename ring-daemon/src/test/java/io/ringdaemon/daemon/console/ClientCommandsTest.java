package io.ringdaemon.daemon.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.daemon.cli.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class ClientCommandsTest {
  private static final String RING =
      """
      {'ring':'default','hash':'v1','leaderId':'ring-1','instances':[
       {'id':'ring-1','address':'127.0.0.1:7980','zone':'','state':'ACTIVE','status':'healthy','lastHeartbeatAt':'2000-01-01T00:00:00Z','tokenCount':128},
       {'id':'ring-2','address':'127.0.0.1:7981','zone':'','state':'ACTIVE','status':'down','reason':'its node stopped answering','tokenCount':128}]}
      """;

  private final FakeDaemon daemon = new FakeDaemon();

  @AfterEach
  void close() {
    daemon.close();
  }

  @Test
  void resigningTellsWhoSteppedDown() {
    daemon.answer(
        "POST /api/v1/rings/default/leader/resign",
        200,
        "{'ring':'default','resignedId':'ring-1','epoch':7}");
    daemon.answer("GET /api/v1/rings/default/leader", 200, "{'leaderId':null}");
    daemon.answer(
        "GET /api/v1/rings/default/leader?index=7&wait=1s", 200, "{'leaderId':'ring-2','epoch':8}");

    assertThat(ask("resign", "default"))
        .isEqualTo(new Outcome(0, "ring-1 stepped down. ring-2 is the leader now.\n", ""));
    assertThat(ask("resign", "other").code()).isEqualTo(1);
  }

  @Test
  void readOnlyIsSetForTheDaemonsOwnInstanceUnlessOneIsNamed() {
    daemon.answer("GET /api/v1/rings/default", 200, "{'ring':'default','selfId':'ring/1'}");
    daemon.answer("PUT /api/v1/rings/default/instances/ring%2F1/read-only", 204, "");
    daemon.answer("PUT /api/v1/rings/default/instances/ring-2/read-only", 204, "");

    assertThat(ask("read-only", "default", "on"))
        .isEqualTo(new Outcome(0, "ring/1 is now read-only in the ring \"default\".\n", ""));
    assertThat(daemon.requests())
        .contains("PUT /api/v1/rings/default/instances/ring%2F1/read-only true");
    assertThat(ask("read-only", "default", "off", "--instance=ring-2").code()).isZero();
    daemon.answer(
        "GET /api/v1/health",
        200,
        "{'rings':[{'ring':'default','notSaved':'Its read-only flag can not be written.'}]}");
    assertThat(ask("read-only", "default", "on").err()).contains("can not be written");
    assertThat(ask("read-only", "default", "perhaps").code()).isEqualTo(2);
  }

  @Test
  void ringsAreATable() {
    daemon.answer(
        "GET /api/v1/rings",
        200,
        "{'rings':[{'ring':'default','status':'warning','leaderId':'ring-1','instanceCount':3,'healthyCount':2},"
            + "{'ring':'api','status':'healthy','leaderId':null,'instanceCount':0,'healthyCount':0}]}");

    Outcome outcome = ask("rings");

    assertThat(outcome)
        .isEqualTo(
            new Outcome(
                0,
                """
                RING     STATUS   LEADER  INSTANCES  HEALTHY
                default  warning  ring-1  3          2
                api      healthy  none    0          0
                """,
                ""));
  }

  @Test
  void aRingTellsHealthApartFromStateAndWhoLeads() {
    daemon.answer("GET /api/v1/rings/default", 200, RING);

    String out = ask("ring", "default").out();

    assertThat(out.replaceAll("\\d+d", "9999d"))
        .isEqualTo(
            """
            INSTANCE  STATE   STATUS   ROLE    LAST CONTACT  TOKENS  ADDRESS         REASON
            ring-2    ACTIVE  down                           128     127.0.0.1:7981  its node stopped answering
            ring-1    ACTIVE  healthy  leader  9999d         128     127.0.0.1:7980
            """);
  }

  @Test
  void jsonIsPrintedAsAnswered() {
    daemon.answer("GET /api/v1/rings/default", 200, RING);

    Outcome outcome = ask("ring", "default", "-o", "json");

    assertThat(JsonMapper.shared().readTree(outcome.out()))
        .isEqualTo(JsonMapper.shared().readTree(RING.replace('\'', '"')));
  }

  @Test
  void anUnknownRingIsNoWithTheDaemonsReason() {
    Outcome outcome = ask("ring", "a/b c");

    assertThat(outcome)
        .isEqualTo(new Outcome(1, "", "ring-daemon: no such thing: GET /api/v1/rings/a%2Fb%20c\n"));
  }

  @Test
  void membersAreATable() {
    daemon.answer(
        "GET /api/v1/members",
        200,
        "{'members':[{'name':'ring-1','address':'127.0.0.1:7946','status':'alive'}]}");

    assertThat(ask("members").out())
        .isEqualTo("NAME    STATUS  ADDRESS\nring-1  alive   127.0.0.1:7946\n");
  }

  @Test
  void membersShowWhatIsKnownOfTheirBuilds() {
    daemon.answer(
        "GET /api/v1/members",
        200,
        "{'members':[{'name':'new','protocolLevel':7,'committedAt':'2026-12-29T09:47:17Z','roundTripMillis':0.4},"
            + "{'name':'old','protocolLevel':5,'committedAt':null}]}");

    assertThat(ask("members").out())
        .isEqualTo(
            "NAME  LEVEL  COMMITTED   ROUND TRIP\nnew   7      2026-12-29  0.4ms\nold   5\n");
  }

  @Test
  void membersShowWhichAreReachedThroughAnother() {
    daemon.answer(
        "GET /api/v1/members",
        200,
        "{'members':[{'name':'far','reachedThrough':'hub'},{'name':'hub','reachedThrough':null}]}");

    assertThat(ask("members").out()).isEqualTo("NAME  THROUGH\nfar   hub\nhub\n");
  }

  @Test
  void ownersOfSeveralKeysAreAskedOneByOne() {
    String body =
        "{'ring':'default','key':'k','token':7,'instances':[{'id':'b'},{'id':'a'}],'minSuccess':2,'maxErrors':0}";
    daemon.answer("GET /api/v1/rings/default/owners?key=k%261&operation=read", 200, body);
    daemon.answer("GET /api/v1/rings/default/owners?key=k2&operation=read", 200, body);

    Outcome outcome = ask("owners", "default", "k&1", "k2", "--operation=read");

    assertThat(outcome.out()).isEqualTo("KEY  OWNERS  CAN FAIL\nk&1  b a     0\nk2   b a     0\n");
    assertThat(ask("owners", "default", "k2", "--operation=read", "-o", "json").out())
        .startsWith("[");
  }

  @Test
  void tooFewHealthyOwnersIsNo() {
    daemon.answer(
        "GET /api/v1/rings/default/owners?key=k",
        503,
        "{'title':'too few','detail':'needs 2, found 1'}");

    assertThat(ask("owners", "default", "k"))
        .isEqualTo(new Outcome(1, "", "ring-daemon: needs 2, found 1\n"));
  }

  @Test
  void theLeaderIsTold() {
    daemon.answer(
        "GET /api/v1/rings/default/leader",
        200,
        "{'ring':'default','leaderId':'ring-1','epoch':3,'strength':'advisory'}");

    assertThat(ask("leader", "default"))
        .isEqualTo(new Outcome(0, "LEADER  EPOCH\nring-1  3\n", ""));
  }

  @Test
  void anElectionWithoutALeaderGivesTheReasonOfEachCandidate() {
    daemon.answer("GET /api/v1/rings/billing/leader", 200, "{'ring':'billing','leaderId':null}");
    daemon.answer(
        "GET /api/v1/elections/billing",
        200,
        "{'candidates':[{'id':'a','host':'h','status':'drained','obstacle':'its host is drained'},"
            + "{'id':'b','host':'h','status':'unready'}]}");

    assertThat(ask("leader", "billing"))
        .isEqualTo(
            new Outcome(
                1,
                "",
                """
                ring-daemon: The election "billing" has no leader.
                  a on h: its host is drained
                  b on h: unready
                """));
  }

  @Test
  void nobodyLeadsIsNo() {
    daemon.answer("GET /api/v1/rings/default/leader", 200, "{'ring':'default','leaderId':null}");

    assertThat(ask("leader", "default"))
        .isEqualTo(new Outcome(1, "", "ring-daemon: The ring \"default\" has no leader.\n"));
    assertThat(ask("leader", "default", "-o", "json").code()).isEqualTo(1);
  }

  @Test
  void watchingTellsEachChangeOnceAndWaitsForADaemonThatIsAway() {
    String now = "GET /api/v1/rings/default/leader";
    String next = now + "?index=7&wait=30s";
    daemon.answer(now, 200, "{'leaderId':'a','epoch':1,'changedAt':'T'}");
    daemon.answer(next, 200, "{'leaderId':'a','epoch':1,'changedAt':'T'}");
    daemon.answer(next, 200, "{'leaderId':null,'epoch':1,'changedAt':'U'}");
    daemon.answer(next, 503, "{'detail':'starting'}");
    daemon.answer(now, 200, "{'leaderId':'b','epoch':2,'changedAt':'V'}");
    daemon.answer(next, 404, "{'detail':'no such ring'}");

    assertThat(ask("leader", "default", "--watch"))
        .isEqualTo(
            new Outcome(
                1,
                "T  a is the leader (epoch 1)\nU  no leader\nV  b is the leader (epoch 2)\n",
                """
                ring-daemon: Lost the connection, trying again. starting
                ring-daemon: Connected again.
                ring-daemon: no such ring
                """));
  }

  @Test
  void joiningTellsHowManyWereContacted() {
    daemon.answer(
        "POST /api/v1/members/join",
        200,
        "{'connectedCount':1,'results':[{'address':'a:1','connected':true,'reason':''},"
            + "{'address':'[::1]:2','connected':false,'reason':'connection refused'}]}");
    daemon.answer(
        "POST /api/v1/members/join",
        200,
        "{'connectedCount':0,'results':[{'address':'a:1','connected':false,'reason':'unknown host'}]}");

    assertThat(ask("join", "a:1", "[::1]:2"))
        .isEqualTo(new Outcome(0, "a:1: connected\n[::1]:2: connection refused\n", ""));
    assertThat(ask("join", "a:1"))
        .isEqualTo(
            new Outcome(
                1,
                "a:1: unknown host\n",
                "ring-daemon: Couldn't connect. Is this the gossip port, and is it open?\n"));
    assertThat(daemon.requests())
        .contains("POST /api/v1/members/join {\"addresses\":[\"a:1\",\"[::1]:2\"]}");
  }

  @Test
  void leaveFailsIfTheDaemonKeepsRunning() {
    daemon.answer("POST /api/v1/leave", 202, "").answer("GET /live", 200, "");
    var ticker = new ManualTicker();
    daemon.answer(
        "GET /live",
        503,
        () -> {
          ticker.pause(Duration.ofSeconds(30));
          return "";
        });

    assertThat(Outcome.of(ticker, "leave", "--url=" + daemon.url()))
        .isEqualTo(
            new Outcome(
                1,
                "",
                "ring-daemon: The daemon was told to leave, but still runs after 60 s. See its log.\n"));
  }

  @Test
  void ringsOfApplicationsDoNotCountWhenNoRingIsNamed() {
    daemon
        .forget("GET /api/v1/rings")
        .answer(
            "GET /api/v1/rings",
            200,
            "{'rings':[{'ring':'default'},{'ring':'cache','ofApplications':true}]}");
    daemon.answer("GET /api/v1/rings/default", 200, "{'selfId':'a','instances':[]}");

    for (String command :
        List.of(
            "resign",
            "forget a",
            "forget --all-unhealthy",
            "read-only on",
            "voters --add=10.0.0.1")) {
      int before = daemon.requests().size();
      assertThat(ask(command.split(" ", -1)).err()).as(command).doesNotContain("Name one of");
      assertThat(daemon.requests().stream().skip(before))
          .as(command)
          .anyMatch(request -> request.contains("/rings/default/"))
          .noneMatch(request -> request.contains("cache"));
    }
  }

  @Test
  void leavingIsToldToTheDaemon() {
    daemon.answer("POST /api/v1/leave", 202, "");

    assertThat(ask("leave"))
        .isEqualTo(
            new Outcome(
                0,
                "The daemon has left and stopped. It joins again at its next start, such as after a reboot.\n",
                ""));
  }

  @Test
  void textOfInstancesCannotSteerTheTerminal() {
    daemon.answer(
        "GET /api/v1/members", 200, "{'members':[{'name':'a\\u001b[2J\\nb','address':'x'}]}");

    assertThat(ask("members").out()).isEqualTo("NAME     ADDRESS\na?[2J?b  x\n");
  }

  @Test
  void onlyATerminalGetsCutCells() {
    var table = new Table("NAME", "ADDRESS").row("n".repeat(80), "a".repeat(80));

    assertThat(table.text(false)).contains("n".repeat(80), "a".repeat(80));
    assertThat(table.text(true).lines()).allMatch(line -> line.length() <= Table.WIDEST);
  }

  @Test
  void theStatusIsThatOfThePagesAndDecidesTheExitCode() {
    daemon.answer(
        "GET /api/v1/health",
        200,
        "{'status':'critical','node':{'name':'n','problems':[]},'rings':["
            + "{'ring':'a','verdict':'Healthy.','problems':[]},{'ring':'b','problems':["
            + "{'level':'critical','what':'x is down.','effect':'Slow.','action':null}]}]}");
    daemon.answer("GET /api/v1/health", 200, "{'status':'healthy'}");

    assertThat(ask("status"))
        .isEqualTo(new Outcome(1, "Ring a: Healthy.\nRing b: x is down.\n  Slow.\n", ""));
    assertThat(ask("status", "-o", "json").code()).isZero();
  }

  @Test
  void withoutANameTheFirstRingIsAskedButOfSeveralNoneIsChanged() {
    daemon.answer("GET /api/v1/rings", 200, "{'rings':[{'ring':'default'},{'ring':'b'}]}");
    daemon.answer("GET /api/v1/rings/default", 200, RING);
    daemon.answer("GET /api/v1/rings/default/owners?key=k", 200, "{'instances':[{'id':'b'}]}");

    assertThat(ask("ring")).isEqualTo(ask("ring", "default"));
    assertThat(ask("owners", "k").out()).contains("b");
    assertThat(ask("resign").err()).contains("Name one of the rings: default, b.");
    assertThat(ask("read-only", "on").code()).isEqualTo(2);
  }

  private Outcome ask(String... args) {
    return Outcome.of(
        new ManualTicker(),
        Stream.concat(Stream.of(args), Stream.of("--url=" + daemon.url())).toArray(String[]::new));
  }
}
