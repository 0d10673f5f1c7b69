package io.ringdaemon.web.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.Build;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.Predecessor;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.health.Judge;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The JSON of the API, field by field. */
final class ShapesTest {
  private static final String LINE =
      "a:ACTIVE:10,4294967295:z1 b:ACTIVE:2000000000:z2 c:LEAVING:4000000000:z3:dead";
  private final FakeService service =
      new FakeService().with(Views.ring("default", 3, LINE), "a").with(Views.ring("bare", 3, ""));
  private final Site site = new Site(service);

  @Test
  void listOfRings() {
    String version = service.rings().get(0).ring().version();
    String empty = service.rings().get(1).ring().version();

    assertThat(site.get("/api/v1/rings").body())
        .isEqualTo(
            """
            {"rings":[{"ring":"default","hash":"%s","status":"%s","leaderId":"a",\
            "instanceCount":3,"healthyCount":2,"store":"memberlist","selfRegistered":true,\
            "ofApplications":false},\
            {"ring":"bare","hash":"%s","status":"%s","leaderId":null,\
            "instanceCount":0,"healthyCount":0,"store":"memberlist","selfRegistered":false,\
            "ofApplications":false}]}
            """
                .formatted(version, status(0), empty, status(1)));
  }

  private String status(int ring) {
    return HealthApi.status(
        service.rings().get(ring),
        service.snapshot().node(),
        new Judge(service.snapshot(), Optional.empty()));
  }

  @Test
  void ring() {
    TextResponse response = site.get("/api/v1/rings/default");

    assertThat(response.headers())
        .containsEntry("X-Ring-Index", "10")
        .hasEntrySatisfying(
            "ETag",
            tag ->
                assertThat(tag) // c is dead, which no entry says
                    .startsWith('"' + service.rings().get(0).ring().version() + '+'));
    assertThat(response.body())
        .startsWith(
            """
            {"ring":"default","hash":"%s","leaderId":"a","epoch":7,"selfId":"a",\
            "replicationFactor":3,"zoneAware":false,"keyHash":"fnv1a",\
            "restartGraceMillis":0,"instances":[\
            """
                .formatted(service.rings().get(0).ring().version()))
        .contains(
            """
            {"id":"c","address":"10.0.0.100:9095","zone":"z3","state":"LEAVING","status":"down",\
            """)
        .contains(
            """
            "readOnly":false,"registeredAt":"2026-11-21T06:00:00Z",\
            "lastHeartbeatAt":"2026-11-21T08:58:59Z","tokenCount":1,\
            """)
        .doesNotContain("\"tokens\"");
    assertThat(site.get("/api/v1/rings/default?tokens=true").body())
        .contains("\"tokens\":[10,4294967295]");
  }

  @Test
  void theHashOfTokensFollowsTheirCountAndTellsInstancesApart() {
    Pattern hash = Pattern.compile("\"tokenCount\":\\d+,\"tokensHash\":\"([0-9a-f]{16})\"");
    List<String> inRing =
        hash.matcher(site.get("/api/v1/rings/default").body())
            .results()
            .map(found -> found.group(1))
            .toList();

    assertThat(inRing).hasSize(3).doesNotHaveDuplicates();
    assertThat(site.get("/api/v1/rings/default/instances/a?tokens=true").body())
        .contains(inRing.get(0));
  }

  @Test
  void instances() {
    assertThat(site.get("/api/v1/rings/default/instances").body())
        .startsWith("{\"ring\":\"default\",\"instances\":[{\"id\":\"a\"");
    assertThat(site.get("/api/v1/rings/default/instances/b").body()).startsWith("{\"id\":\"b\"");
    assertThat(site.get("/api/v1/rings/default/instances/nobody").status()).isEqualTo(404);
  }

  @Test
  void ownersOfAToken() {
    assertThat(site.get("/api/v1/rings/default/owners?token=5&operation=read").body())
        .isEqualTo(
            """
            {"ring":"default","key":null,"token":5,"operation":"read","instances":[\
            {"id":"a","address":"10.0.0.98:9095","zone":"z1","state":"ACTIVE"},\
            {"id":"b","address":"10.0.0.99:9095","zone":"z2","state":"ACTIVE"}],\
            "minSuccess":2,"maxErrors":0}
            """);
  }

  @Test
  void ownersOfATextKeyAreThoseOfItsHash() {
    assertThat(site.get("/api/v1/rings/default/owners?key=hello").body())
        .contains("\"key\":\"hello\",\"token\":1335831723,\"operation\":\"live\"");
  }

  @Test
  void tooFewHealthyOwnersIsAProblemWithFacts() {
    service.with(Views.ring("default", 3, "a:ACTIVE:10 b:ACTIVE:20::dead c:ACTIVE:30::heartbeat"));
    TextResponse response = site.get("/api/v1/rings/default/owners?key=k&operation=write");

    assertThat(response.status()).isEqualTo(503);
    assertThat(response.headers()).containsEntry("Content-Type", "application/problem+json");
    assertThat(response.body())
        .contains("\"type\":\"/problems/too-few-healthy-instances\"")
        .contains("\"needed\":2,\"found\":1,\"unhealthy\":[");
    assertThat(site.get("/api/v1/rings/default/owners?key=k").body())
        .contains("\"instances\":[{\"id\":\"a\"")
        .contains("\"minSuccess\":1,\"maxErrors\":0");
  }

  @Test
  void afterAStartTheOwnersAreNotKnownYet() {
    service.loading = true;
    TextResponse response = site.get("/api/v1/rings/bare/owners?key=k");

    assertThat(response.status()).isEqualTo(503);
    assertThat(response.body()).contains("\"type\":\"/problems/starting\"");
    assertThat(response.headers()).containsEntry("Retry-After", "1");
    assertThat(site.get("/api/v1/rings/bare").status()).isEqualTo(200);
    assertThat(site.get("/api/v1/rings/bare?tokens=true").status()).isEqualTo(503);
    assertThat(site.get("/api/v1/rings/bare?loaded=true").status()).isEqualTo(503);
  }

  @Test
  void aNodeClaimsNoKeyBeforeItKnowsItsRingAndItsCluster() {
    FakeService alone = new FakeService().with(Views.ring("a:ACTIVE:10"), "a");
    Site own = new Site(alone);
    assertThat(own.get("/owner?key=k").status()).isEqualTo(200);
    alone.loading = true;
    assertThat(own.get("/owner?key=k").status()).isEqualTo(503);
    alone.loading = false;
    alone.clusterTrouble = Optional.of("no seed answers");
    assertThat(own.get("/owner?key=k").status()).isEqualTo(503);
  }

  @Test
  void emptyRingIsAProblemOfItsOwn() {
    TextResponse response = site.get("/api/v1/rings/bare/owners?key=k");

    assertThat(response.status()).isEqualTo(503);
    assertThat(response.body()).contains("\"type\":\"/problems/empty-ring\"");
  }

  @Test
  void manyKeysAreAnsweredInOrderEvenIfSomeHaveNoOwners() {
    TextResponse response =
        site.postJson(
            "/api/v1/rings/default/owners", "{\"keys\":[\"x\",\"y\"],\"operation\":\"read\"}");

    assertThat(response.status()).isEqualTo(200);
    assertThat(response.body()).matches("(?s)\\{\"results\":\\[.*\"key\":\"x\".*\"key\":\"y\".*\n");
    assertThat(site.postJson("/api/v1/rings/bare/owners", "{\"keys\":[\"x\"]}").body())
        .contains("\"error\":{\"type\":\"/problems/empty-ring\"");
  }

  @Test
  void malformedQuestionsAreRefusedInWords() {
    String tooMany =
        IntStream.range(0, 10_001).mapToObj(i -> "\"k\"").collect(Collectors.joining(","));
    String owners = "/api/v1/rings/default/owners";

    assertThat(site.get(owners).status()).isEqualTo(400);
    assertThat(site.get(owners + "?key=a&token=1").status()).isEqualTo(400);
    assertThat(site.get(owners + "?token=4294967296").status()).isEqualTo(400);
    assertThat(site.get(owners + "?key=a&operation=x").status()).isEqualTo(400);
    assertThat(site.get(owners + "?key=" + "k".repeat(4097)).status()).isEqualTo(400);
    assertThat(site.postJson(owners, "{\"keys\":[" + tooMany + "]}").status()).isEqualTo(400);
    assertThat(site.postJson(owners, "{\"keys\":[null]}").status()).isEqualTo(400);
    assertThat(site.postJson(owners, "{\"keys\":").status()).isEqualTo(400);
    assertThat(site.postJson(owners, "null").status()).isEqualTo(400);
    assertThat(site.postJson(owners, "[".repeat(100_000)).status()).isEqualTo(400);
    assertThat(site.get("/api/v1/rings/default?index=x").status()).isEqualTo(400);
    assertThat(site.get("/api/v1/rings/default?index=10&wait=x").status()).isEqualTo(400);
  }

  @Test
  void ownership() {
    assertThat(site.get("/api/v1/rings/default/ownership").body())
        .startsWith(
            "{\"ring\":\"default\",\"instances\":[{\"id\":\"a\",\"zone\":\"z1\",\"tokenCount\":2,")
        .contains("{\"id\":\"b\",\"zone\":\"z2\",\"tokenCount\":1,\"share\":0.465");
  }

  @Test
  void preview() {
    String path = "/api/v1/rings/default/preview";

    assertThat(site.get(path + "?without=a").body())
        .contains("\"added\":null")
        .containsPattern("\\{\"id\":\"a\",\"now\":[0-9.]+,\"after\":0.0}");
    assertThat(site.get(path + "?add=2").body()).contains("\"added\":{\"count\":2,");
    assertThat(site.get(path + "?without=nobody").status()).isEqualTo(404);
    for (String wrong : List.of("-1", "20001", "x", "", "99999999999")) {
      assertThat(site.get(path + "?add=" + wrong).status()).as(wrong).isEqualTo(400);
    }
  }

  @Test
  void leader() {
    assertThat(site.get("/api/v1/rings/default/leader").body())
        .isEqualTo(
            """
            {"ring":"default","leaderId":"a","address":"10.0.0.98:9095","selfId":"a","isLeader":true,\
            "epoch":7,"changedAt":"2026-11-21T08:55:00Z","strength":"advisory","policy":"lowest-token",\
            "lowestTokenOwner":"a","obstacle":null,"previous":null}
            """);
    assertThat(site.get("/leader").status()).isEqualTo(200);
  }

  @Test
  void leadershipThatIsNoLongerConfirmedIsNobodys() {
    service.confirmed = false;
    service.with(Views.ring("default", 3, LINE), "a");

    assertThat(site.get("/api/v1/rings/default/leader").body())
        .contains(
            "\"leaderId\":null,\"address\":null,\"selfId\":\"a\",\"isLeader\":false,\"epoch\":7");
    assertThat(site.get("/leader?ring=default").status()).isEqualTo(503);
  }

  @Test
  void ringWithoutElectionHasNoLeaderPage() {
    TextResponse response = site.get("/api/v1/rings/bare/leader");

    assertThat(response.status()).isEqualTo(404);
    assertThat(response.body()).contains("Leader election is off");
  }

  @Test
  void aDaemonThatFindsNoRingsSaysSoAndNotThatItIsStarting() {
    Site empty = new Site(new FakeService());

    for (String path :
        List.of("/api/v1/rings/a/leader", "/a/ring", "/ring", "/leader", "/leader?ring=a")) {
      TextResponse response = empty.get(path);
      assertThat(response.status()).as(path).isEqualTo(404);
      assertThat(response.body()).as(path).contains("has no rings", "memberlist.join_members");
    }
  }

  @Test
  void theLeadIsLentAndGivenBack() {
    service.predecessor =
        Optional.of(new Predecessor("b", 6, Views.NOW.minus(Duration.ofMinutes(5)), true));
    service.with(Views.ring("default", 3, LINE), "a");
    String lease = "/api/v1/rings/default/leader/lease";

    assertThat(site.postJson(lease + "?holder=x", "").body())
        .isEqualTo(
            """
            {"ring":"default","granted":true,"leaderId":"a","epoch":7,"leaseMillis":3000,\
            "waitMillis":0,"reason":null}
            """);
    assertThat(service.holders).containsExactly("x");
    assertThat(site.delete(lease + "?holder=x").status()).isEqualTo(204);
    assertThat(site.delete(lease + "?holder=x").status()).isEqualTo(404);
    assertThat(site.postJson(lease, "").status()).isEqualTo(400);
    assertThat(site.postJson(lease + "?holder=" + "x".repeat(129), "").status()).isEqualTo(400);
    assertThat(site.postJson("/api/v1/rings/bare/leader/lease?holder=x", "").status())
        .isEqualTo(404);
    assertThat(site.get("/api/v1/rings/default/leader").body())
        .contains(
            "\"previous\":{\"leaderId\":\"b\",\"epoch\":6,"
                + "\"replacedAt\":\"2026-11-21T08:55:00Z\",\"workEnded\":true}");
  }

  @Test
  void unknownRingListsThoseThereAre() {
    for (String path : new String[] {"", "/leader", "/owners?key=a", "/instances"}) {
      TextResponse response = site.get("/api/v1/rings/nope" + path);

      assertThat(response.status()).isEqualTo(404);
      assertThat(response.body()).contains("\"rings\":[\"default\",\"bare\"]");
    }
  }

  @Test
  void members() {
    service.members.add(
        new MemberStatus(
            "ring-1",
            Views.NOW,
            "127.0.0.1:7946",
            "dead",
            "z1",
            Views.NOW,
            Views.NOW,
            "127.0.0.1:7980",
            Build.parse("0.1.0"),
            false));

    assertThat(site.get("/api/v1/members").body())
        .startsWith(
            """
            {"members":[{"name":"ring-1","address":"127.0.0.1:7946","httpAddress":"127.0.0.1:7980",\
            "status":"down","zone":"z1","lastContactAt":"2026-11-21T09:00:00Z",\
            """);
  }

  @Test
  void joinAndLeave() {
    assertThat(site.postJson("/api/v1/members/join", "{\"addresses\":[\"a:1\",\"b:2\"]}").body())
        .isEqualTo(
            """
            {"connectedCount":1,"results":[{"address":"a:1","connected":true,"reason":null},\
            {"address":"b:2","connected":false,"reason":"connection refused"}]}
            """);
    assertThat(site.postJson("/api/v1/members/join", "{\"addresses\":[]}").status()).isEqualTo(400);
    assertThat(site.postJson("/api/v1/leave", "").status()).isEqualTo(202);
    assertThat(service.left).isTrue();
  }

  @Test
  void liveReadyVersionConfig() {
    assertThat(site.get("/live").status()).isEqualTo(200);
    service.notLive = Optional.of("the ring loop has not run for 7 s");
    assertThat(site.get("/live").status()).isEqualTo(503);
    assertThat(site.get("/live").body()).contains("the ring loop has not run for 7 s");
    assertThat(site.get("/ready").status()).isEqualTo(200);
    service.notReady.add("ring default: a is JOINING");
    assertThat(site.get("/ready").status()).isEqualTo(503);
    assertThat(site.get("/ready").body()).contains("\"reasons\":[\"ring default: a is JOINING\"]");
    assertThat(site.get("/version").body())
        .startsWith("{\"name\":\"ring-daemon\",\"version\":\"0.1.0\",\"java\":\"");
    assertThat(site.get("/config").body()).isEqualTo("node_name: ring-1\n");
  }

  @Test
  void health() {
    String healthy =
        """
        {"status":"healthy","node":{"name":"ring-1","status":"healthy","problems":[]},\
        "rings":[{"ring":"ok","status":"healthy","verdict":"\
        """;
    FakeService well = new FakeService();
    well.with(Views.ring("ok", 1, "a:ACTIVE:1"), "a");
    assertThat(new Site(well).get("/api/v1/health").body())
        .startsWith(healthy)
        .endsWith("\"problems\":[],\"notSaved\":null}]}\n");

    service.notReady.add("a is JOINING");
    assertThat(site.get("/api/v1/health").body())
        .doesNotStartWith("{\"status\":\"healthy\"")
        .contains("\"node\":{\"name\":\"ring-1\",\"status\":\"warning\",")
        .contains(
            "{\"code\":\"not_ready\",\"level\":\"warning\",\"subject\":\"ring-1\",\"what\":\"Not ready: a is JOINING.\",")
        .contains("{\"ring\":\"default\",\"status\":\"" + status(0) + "\",");
    assertThat(status(0)).isNotEqualTo("healthy");

    service.notReady.clear();
    service.notReady.add("disk full");
    service.alerts.add("disk full");
    assertThat(site.get("/api/v1/health").body())
        .contains("\"what\":\"disk full.\"")
        .doesNotContain("Not ready: disk full");
  }

  @Test
  void threadDumpShowsStacks() {
    assertThat(site.get("/debug/threads").body())
        .contains("\"" + Thread.currentThread().getName() + "\"")
        .contains("threadDumpShowsStacks");
  }

  @Test
  void valueOfAKeyIsText() {
    service.keys.add(Views.key("collectors/default"));

    assertThat(site.get("/memberlist?viewKey=collectors%2Fdefault").body()).isEqualTo("a ACTIVE\n");
    assertThat(site.get("/memberlist?viewKey=x").status()).isEqualTo(404);
  }

  @Test
  void metricsCarryDskitsNamesAndOurs() {
    site.get("/ring");

    assertThat(site.get("/metrics").body())
        .contains("ring_members{name=\"default\",state=\"Unhealthy\"} 1.0")
        .contains("ring_members{name=\"default\",state=\"ACTIVE\"} 2.0")
        .contains("ring_tokens_total{name=\"default\"} 4.0")
        .contains("ring_oldest_member_timestamp{name=\"default\",state=\"ACTIVE\"} 1.7")
        .contains("ring_daemon_leader_known{name=\"default\"} 1.0")
        .contains("ring_daemon_build_info{")
        .contains("jvm_memory_used_bytes{area=\"heap\"}")
        .contains("process_cpu_seconds_total ")
        .doesNotContain("jvm_memory_pool_")
        .contains("ring_daemon_http_requests_total{route=\"/ring\",status=\"200\"} 1.0")
        .contains(
            "ring_daemon_http_request_duration_seconds_count{route=\"/ring\",status=\"200\"} 1");
  }

  @Test
  void longPollWakesWhenTheRingChanges() {
    var answer =
        site.begin("GET", "/api/v1/rings/default/leader?index=10&wait=1m", java.util.Map.of(), "");

    assertThat(answer).isNotDone();
    service.with(Views.ring("default", 3, LINE), "b");
    assertThat(answer).isCompleted();
    assertThat(answer.join().headers()).containsEntry("X-Ring-Index", "11");
    assertThat(TextResponse.of(answer.join()).body()).contains("\"leaderId\":\"b\"");
  }

  @Test
  @Tag("slow")
  void refusedLongPollsTakeNoPlace() {
    for (int i = 0; i <= RingPoll.MAX; i++) {
      assertThat(site.get("/api/v1/rings/default?index=x").status()).isEqualTo(400);
      assertThat(site.get("/api/v1/rings/default?index=1&wait=x").status()).isEqualTo(400);
    }
    assertThat(site.get("/api/v1/rings/default?index=1&wait=1ms").status()).isEqualTo(200);
  }

  @Test
  void thereIsRoomForLongPollsAgainOnceThoseWhoWaitedAreAnswered() {
    String poll = "/api/v1/rings/default?index=";
    for (int i = 0; i < RingPoll.MAX; i++) {
      assertThat(site.begin("GET", poll + 10, java.util.Map.of(), "")).isNotDone();
    }
    for (int i = 0; i < RingPoll.MAX; i++) {
      assertThat(site.get(poll + 10).status()).isEqualTo(503);
    }
    service.with(Views.ring("default", 3, LINE), "b");

    assertThat(site.begin("GET", poll + 11, java.util.Map.of(), "")).isNotDone();
  }

  @Test
  void thereIsRoomForLongPollsAgainOnceTheirClientsHaveGone() {
    String poll = "/api/v1/rings/default?index=10";
    for (int i = 0; i < RingPoll.MAX; i++) {
      site.begin("GET", poll, java.util.Map.of(), "").cancel(false);
    }

    assertThat(site.begin("GET", poll, java.util.Map.of(), "")).isNotDone();
  }

  @Test
  void longPollThatNobodyAwaitsIsGivenUp() {
    var answer = site.begin("GET", "/api/v1/rings/default?index=10", java.util.Map.of(), "");
    assertThat(service.waiting()).isEqualTo(1);

    answer.cancel(false);

    assertThat(service.waiting()).isZero();
  }

  @Test
  void indexFromTheFutureIsAnsweredAtOnce() {
    assertThat(site.get("/api/v1/rings/default?index=99&wait=1m").status()).isEqualTo(200);
  }
}
