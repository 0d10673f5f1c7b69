package io.ringdaemon.feature.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.LoneMember;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.World;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Work;
import io.ringdaemon.web.http.Response;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The routes of jobs on a lone node, in virtual time. */
class JobApiTest {
  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node node = time.node();
  private Site site;
  private JobMember member;

  private Feature jobs;
  private RingMember ring;

  private void start() {
    World world = node.world();
    KvStore store = new InMemoryKvStore(world);
    ring = LoneMember.start(world, store);
    member =
        new JobMember(
            world,
            new TableStore.Values(store, ValueStore.IN_MEMORY),
            LoneMember.NODE,
            ring,
            new NoDisk<>(JobTable.EMPTY));
    jobs = JobsTest.feature(world, store, ring, member);
    site = new Site(new FakeService().with(jobs));
  }

  private CompletableFuture<Response> post(String action) {
    var response = site.begin("POST", "/api/v1/jobs/report/" + action, Map.of(), "");
    time.runFor(Duration.ofMillis(500));
    return response;
  }

  /** Returns the present time as a due time. */
  private long startAndLead() {
    node.enter(this::start);
    time.runFor(Duration.ofSeconds(30));
    return time.now().toEpochMilli();
  }

  private JsonNode answer(String action, int status) {
    TextResponse response = TextResponse.of(post(action).join());
    assertThat(response.status()).as(response.body()).isEqualTo(status);
    return new JsonMapper().readTree(response.body());
  }

  private JsonNode job() {
    return new JsonMapper().readTree(site.get("/api/v1/jobs/report").body());
  }

  private List<String> problems() {
    return jobs.summary().orElseThrow().problems().stream().map(Finding::tag).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "every=1h&due=tomorrow, Unix milliseconds",
    "every=1h&due=, Unix milliseconds",
    "every=1h&due=-5, Unix milliseconds",
    "every=1h&due=1800000000000.5, Unix milliseconds",
    "every=1h&due=1800000000000000000, Unix milliseconds",
    "every=1h&due=1800000000, looks like Unix seconds",
    "every=1h&due=1800000000000&next=1800000000000, must be later",
    "every=1h&next=1800000000000, needs \"due\"",
    "every=1h&process=, unique name",
    "holder=h&due=1800000000000, Only a cron job"
  })
  void aMalformedDueTimeGetsItsCauseAndTakesNoTurn(String query, String cause) {
    startAndLead();
    assertThat(answer("begin?" + query, 400).path("detail").asString()).contains(cause);
    assertThat(member.table().jobs()).isEmpty();
  }

  @Test
  void dueTimesAreShownAndOutlastExtraRuns() {
    long due = startAndLead();
    long next = due + Duration.ofDays(3).toMillis();
    answer("begin?every=1d&application=shop&due=" + due + "&next=" + next, 200);
    for (int i = 0; i < 12; i++) {
      answer("begin?every=1d&now&due=" + next, 200);
    }
    JsonNode job = job();
    assertThat(job.path("runs")).hasSize(10);
    assertThat(job.at("/runs/0/dueAt").isNull()).isTrue();
    assertThat(job.at("/runs/9/application").asString()).isEqualTo("shop");
    assertThat(Instant.parse(job.at("/runs/9/dueAt").asString()).toEpochMilli()).isEqualTo(due);
    assertThat(Instant.parse(job.path("nextDueAt").asString()).toEpochMilli()).isEqualTo(next);
    assertThat(site.page("/jobs?job=report").body())
        .contains("Next due", JobPage.utc(due), JobPage.utc(next));
    assertThat(site.page("/jobs").body()).contains(JobPage.utc(next));
  }

  @Test
  void aDueTimeInTheFutureIsAWarning() {
    long due = startAndLead() + 60_000;
    assertThat(answer("begin?every=1h&due=" + due, 200).path("warning").asString())
        .contains("clocks");
    assertThat(problems()).containsExactly("wrong due time");
  }

  @Test
  void aDrainedHostSaysSoInItsRefusal() {
    startAndLead();
    node.enter(() -> ring.drain(true));
    JsonNode refusal = answer("begin?every=1h", 409);
    assertThat(refusal.path("type").asString()).isEqualTo("/problems/job-refused");
    assertThat(refusal.path("drained").asBoolean()).isTrue();
    assertThat(refusal.path("skipped").asBoolean()).isFalse();
  }

  @Test
  void aTurnCanBeGivenBackAfterItsGrantOrBefore() {
    String begin = "begin?every=1h&due=" + startAndLead() + "&holder=";
    answer(begin + "granted", 200);
    answer("end?holder=granted&unstarted", 204);
    answer("end?holder=overtaken&unstarted", 404);
    answer(begin + "overtaken", 409);
    answer(begin + "third", 200);
    assertThat(job().findValuesAsString("unstarted")).containsExactly("false", "true", "true");
    assertThat(problems()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"true, 200", "false, 204"})
  void anOverlapIsAProblemAndOnlyAHolderThatSendsItsEpochGetsABody(boolean sendsEpoch, int status) {
    startAndLead();
    long epoch = answer("begin?every=10s&holder=stalled", 200).path("epoch").asLong();
    time.runFor(Duration.ofSeconds(35));
    answer("begin?every=10s&holder=next", 200);
    assertThat(answer("renew?holder=stalled", 409).path("warning").asString()).contains("beside");
    JsonNode ended = answer("end?holder=stalled" + (sendsEpoch ? "&epoch=" + epoch : ""), status);
    assertThat(ended.has("warning")).isEqualTo(sendsEpoch);
    assertThat(job().at("/runs/1/overlapped").asBoolean()).isTrue();
    assertThat(problems()).containsExactly("1 overlapped");
  }

  @Test
  void theStoredStopTimeIncludesTheLease() {
    node.enter(this::start);
    time.runFor(Duration.ofSeconds(30));
    assertThat(post("begin?holder=h&lease=4s").join().status()).isEqualTo(400);
    assertThat(post("begin?every=1h&lease=15s").join().status()).isEqualTo(400);
    assertThat(post("begin?holder=h&lease=20s&stop_time=3s").join().status()).isEqualTo(200);
    JobRun run = member.table().job("report").getRuns(0);
    assertThat(List.of(run.getLease(), run.getKillDelay(), run.getStopTime()))
        .containsExactly(20_000L, 3_000L, 23_000L);
  }

  @Test
  void aServiceIsServedOnceARenewalSaysThatItHasPassedItsCheck() {
    node.enter(this::start);
    time.runFor(Duration.ofSeconds(30));
    for (String holder : List.of("first", "second")) {
      post("begin?lease=15s&holder=" + holder).join();
      assertThat(offer()).isNotEqualTo(Work.Offer.SERVES);
      post("renew?starting=true&holder=" + holder).join();
      assertThat(offer()).isNotEqualTo(Work.Offer.SERVES);
      post("renew?holder=" + holder).join();
      assertThat(offer()).isEqualTo(Work.Offer.SERVES);
      post("end?stopped&holder=" + holder).join();
      assertThat(offer()).isNotEqualTo(Work.Offer.SERVES);
    }
  }

  @Test
  void aRequestForAnotherPeriodOrWithoutACommandIsNoOffer() {
    node.enter(this::start);
    time.runFor(Duration.ofSeconds(30));
    post("begin?every=1h").join();
    assertThat(offer()).isEqualTo(Work.Offer.ASKS);
    assertThat(post("begin?every=24h").join().status()).isEqualTo(409);
    assertThat(offer()).isEqualTo(Work.Offer.REFUSED);
    assertThat(post("begin?every=1h").join().status()).as("it has had its turn").isEqualTo(409);
    assertThat(offer()).isEqualTo(Work.Offer.ASKS);
    post("fail?every=1h&holder=h&exit_code=127").join();
    assertThat(offer()).isEqualTo(Work.Offer.REFUSED);
  }

  private Work.Offer offer() {
    return jobs.work().get(0).share().offer();
  }

  @Test
  void aTurnIsShorterWhenDaylightSavingTimeBegins() {
    TimeZone usual = TimeZone.getDefault();
    TimeZone.setDefault(TimeZone.getTimeZone("Europe/Berlin"));
    try {
      node.skew(Duration.between(time.now(), Instant.parse("2027-03-28T00:10:00Z")));
      node.enter(this::start);
      time.runFor(Duration.ofSeconds(30));
      assertThat(post("begin?every=2h").join().status()).isEqualTo(200);

      time.runFor(Duration.ofHours(1)); // from 01:10 to 03:10 in local time

      assertThat(post("begin?every=2h").join().status()).isEqualTo(200);
    } finally {
      TimeZone.setDefault(usual);
    }
  }

  @Test
  void aClientThatVanishesWhileItWaitsDoesNotGetTheJob() {
    node.enter(this::start);
    time.runFor(Duration.ofSeconds(30));
    assertThat(post("begin?holder=first")).isCompletedWithValueMatching(it -> it.status() == 200);
    assertThat(post("begin?holder=vanished").cancel(false)).as("it was waiting").isTrue();
    assertThat(post("end?holder=first&stopped"))
        .isCompletedWithValueMatching(it -> it.status() == 204);
    assertThat(post("begin?holder=next")).isCompletedWithValueMatching(it -> it.status() == 200);
  }

  @Test
  void aRefusalSaysThatTheHostsClockIsIgnored() {
    startAndLead();
    answer("begin?every=24h", 200);
    assertThat(answer("begin?every=24h", 409).has("warning")).isFalse();

    World kept = node.world();
    World host =
        new World(
            InstantSource.offset(kept.clock(), Duration.ofDays(1)), kept.loop(), kept.chance());
    node.enter(() ->
        site =
            new Site(
                new FakeService()
                    .with(JobsTest.feature(host, new InMemoryKvStore(kept), ring, member))));

    assertThat(answer("begin?every=24h", 409).path("warning").asString())
        .contains("24 hours ahead");
  }
}
