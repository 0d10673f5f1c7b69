package io.ringdaemon.client;

import static io.ringdaemon.client.TestViews.LIMIT;
import static io.ringdaemon.client.TestViews.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.client.TestDaemon.Call;
import io.ringdaemon.client.TestDaemon.Handler;
import io.ringdaemon.client.internal.ClientKind;
import io.ringdaemon.client.internal.DaemonFinder;
import io.ringdaemon.client.internal.Json;
import io.ringdaemon.model.Spread;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The requests of a registration, and what it makes of a daemon's answers. */
@Timeout(120)
class RegistrationHttpTest {
  private static final String PATH = "/api/v1/rings/cache/registrations/";
  private static final String TAKEN = "/problems/id-taken";

  private final TestTime time = new TestTime();
  private final Map<String, String> variables = new HashMap<>();
  private final BlockingQueue<Call> renewals = new LinkedBlockingQueue<>();
  private final List<Call> changes = new CopyOnWriteArrayList<>(); // the requests that don't wait
  private final List<Call> streams = new CopyOnWriteArrayList<>();
  private final List<Registration> registrations = new CopyOnWriteArrayList<>();
  private volatile Handler onChange = this::accept;
  private volatile String status = "healthy";
  private volatile boolean hasDisappeared;
  private String view = TestViews.json(1, true); // guarded by this
  private TestDaemon daemon;

  @TempDir Path folder;

  @BeforeEach
  void listen() throws IOException {
    daemon = new TestDaemon(this::handle);
  }

  @AfterEach
  void end() throws IOException {
    registrations.forEach(one -> one.ring().close());
    daemon.close();
  }

  private synchronized void handle(Call call) throws IOException {
    if (call.request().startsWith("GET ") && hasDisappeared) {
      call.refuse(404, "/problems/unknown-ring", "no such ring");
    } else if (call.request().startsWith("GET ")) {
      call.begin();
      call.event("ring", view);
      streams.add(call);
    } else if (call.request().contains("?wait=")) {
      renewals.add(call);
    } else {
      changes.add(call);
      onChange.handle(call);
    }
  }

  /** Shows the state of a request in the ring, and confirms it. */
  private synchronized void accept(Call call) throws IOException {
    if (call.request().startsWith("DELETE ")) {
      call.reply(204, "");
      return;
    }
    Json.Fields body = Json.object(call.body());
    String own = "w:%s:%s:%s:h:5".formatted(body.text("incarnation"), body.text("state"), status);
    view = TestViews.json(1, true, own);
    for (Call stream : streams) {
      try {
        stream.event("ring", view);
      } catch (IOException closed) {
        // after a stall the client has asked again
      }
    }
    confirm(call, 10);
  }

  private static void confirm(Call call, int seconds) throws IOException {
    call.reply(200, "{\"registeredAt\": \"then\", \"validMillis\": " + seconds * 1_000 + "}");
  }

  private Registration.Builder builder() {
    return Registration.builder(
            "cache", new DaemonFinder(ClientKind.APPLICATION, variables, folder), time.timing)
        .daemon(daemon.url());
  }

  private Registration register(Registration.Builder builder) throws Exception {
    Registration me = builder.register();
    registrations.add(me);
    return me;
  }

  private Registration active() throws Exception {
    Registration me = register(builder().id("w"));
    until(() -> !renewals.isEmpty()); // so the first renewal is older than the change of state
    me.ready(LIMIT);
    confirm(renewals.take(), 10);
    until(() -> !renewals.isEmpty());
    return me;
  }

  /** Answers the renewal that waits, and returns when the client has sent the next one. */
  private void renew(Handler answer) throws Exception {
    answer.handle(renewals.take());
    until(() -> !renewals.isEmpty());
  }

  @Test
  void everyRequestSaysEverythingAndRenewalsShareAConnection() throws Exception {
    Registration me =
        register(
            builder()
                .id("a/ß 1")
                .address("10.0.0.5")
                .port(9000)
                .zone("z")
                .weight(2)
                .label("city", "東京")
                .replicas(3)
                .spread(Spread.ZONES)
                .ttl(Duration.ofMillis(1_500))
                .token("secret\n"));
    String body =
        """
        {"incarnation":"%s","state":"JOINING","address":"10.0.0.5","port":9000,"zone":"z",\
        "weight":2,"labels":{"city":"東京"},"replicas":3,"spread":"zones","ttl":"1500ms"%s}\
        """;
    assertThat(changes.get(0).request()).startsWith("PUT " + PATH + "a%2F%C3%9F%201 ");
    assertThat(changes.get(0).headers())
        .contains("Content-Type: application/json\n", "Authorization: Bearer secret\n")
        .doesNotContain("User-Agent"); // a daemon would take it for the command "register"
    assertThat(changes.get(0).body()).isEqualTo(body.formatted(me.incarnation(), ""));

    Call first = renewals.take();
    assertThat(first.request()).contains("?wait=3s&handover=none ");
    assertThat(first.body())
        .isEqualTo(body.formatted(me.incarnation(), ",\"registeredAt\":\"then\""));
    confirm(first, 10);
    assertThat(renewals.take().socket()).isSameAs(first.socket());
    assertThat(time.pausesOf("renewal"))
        .as("after an answer that came at once")
        .containsExactly(100L);
  }

  @Test
  void aRingThatHasDisappearedHasNoHoldersOnceItsViewIsOld() throws Exception {
    RingClient client = active().ring();
    time.advanceSeconds(39);
    hasDisappeared = true;
    for (Call stream : streams) {
      stream.hangUp();
    }
    until(() -> client.problem().orElse("").contains("no such ring"));
    assertThat(client.holders("key")).hasSize(1);

    time.advanceSeconds(1); // the daemon's restart_grace and 10 s are over
    until(() -> client.holders("key").isEmpty());
    assertThat(client.owner("key").id()).as("from the last usable ring").isEqualTo("w");
  }

  @Test
  void thePathOfTheUrlComesBeforeThatOfEachRequest() throws Exception {
    variables.put("RING_DAEMON_URL", daemon.url() + "/rings/");
    var finder = new DaemonFinder(ClientKind.APPLICATION, variables, folder);
    register(Registration.builder("cache", finder, time.timing).id("w")).ready(LIMIT);
    assertThat(changes.get(0).request()).startsWith("PUT /rings" + PATH + "w ");
    assertThat(streams.get(0).request()).startsWith("GET /rings/api/v1/rings/cache?");
  }

  @Test
  void aLifeIsJoiningActiveLeavingAndADelete() throws Exception {
    Registration me = register(builder().id("w").onHandover(change -> {}));
    me.ready(LIMIT);
    assertThat(time.pausesOf("handover")).as("before the first call").containsExactly(1_000L);
    assertThat(me.isMine("k")).isTrue();
    me.leave(LIMIT);

    String body = "{\"incarnation\":\"" + me.incarnation() + "\",\"state\":";
    assertThat(changes)
        .extracting(Call::body)
        .containsExactly(
            body + "\"JOINING\"}",
            body + "\"ACTIVE\",\"registeredAt\":\"then\"}",
            body + "\"LEAVING\",\"registeredAt\":\"then\"}",
            "");
    assertThat(changes.get(3).request())
        .startsWith("DELETE " + PATH + "w?incarnation=" + me.incarnation() + " ");
    until(() -> streams.get(0).socket().isClosed());
    until(() -> renewals.stream().allMatch(call -> call.socket().isClosed()));
  }

  @ParameterizedTest
  @CsvSource({
    "400, /problems/bad-request, the cause",
    "401, /problems/unauthorized, RING_DAEMON_TOKEN_FILE",
    "403, /problems/forbidden, the cause",
    "404, /problems/not-found, the cause",
    "409, /problems/not-an-application-ring, the cause",
    "503, /problems/too-many-registrations, the cause"
  })
  void aRefusalThatWillNotPassFailsAtOnce(int code, String type, String message) {
    onChange = call -> call.refuse(code, type, "the cause");
    assertThatThrownBy(builder().id("w")::register)
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll("w in ring cache", daemon.url(), message);
    assertThat(changes).hasSize(1);
    assertThat(streams).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "409, /problems/id-taken, the cause",
    "503, /problems/starting, the cause",
    "500, about:blank, the cause",
    "0, no answer, closed the connection"
  })
  void otherFailuresAreRepeatedForTwiceTheTtl(int code, String type, String message) {
    onChange =
        call -> {
          time.advanceSeconds(1);
          if (code == 0) {
            call.hangUp();
          } else {
            call.refuse(code, type, "the cause");
          }
        };
    assertThatThrownBy(builder().port(9000).ttl(Duration.ofSeconds(3))::register)
        .hasMessageContainingAll("-9000 in ring cache", message);
    assertThat(changes).hasSize(6);
    assertThat(time.pausesOf("")).hasSize(5).containsOnly(250L);
  }

  @Test
  void ringDaemonWaitSetsTheTimeForADaemonButNotForAnId() {
    variables.put("RING_DAEMON_WAIT", "5m");
    onChange =
        call -> {
          time.advanceSeconds(10);
          call.refuse(503, "/problems/starting", "starting");
        };
    try (CapturedLog log = new CapturedLog()) {
      assertThatThrownBy(builder().id("a")::register).hasMessageContaining("starting");
      assertThat(log.count("can't register in ring cache yet")).isOne();
    }
    assertThat(changes).hasSize(30);

    changes.clear();
    onChange =
        call -> {
          time.advanceSeconds(10);
          call.refuse(changes.size() <= 10 ? 503 : 409, changes.size() <= 10 ? "" : TAKEN, "no");
        };
    assertThatThrownBy(builder().id("a")::register).isInstanceOf(IOException.class);
    assertThat(changes).hasSize(12);

    for (String wrong : List.of("300", "-5m", "soon")) {
      variables.put("RING_DAEMON_WAIT", wrong);
      assertThatThrownBy(builder()::register).hasMessageContaining("RING_DAEMON_WAIT must be");
    }
  }

  @Test
  void withoutIdAndPortTheFirstFreeNumberIsTaken() throws Exception {
    onChange = call -> call.refuse(409, TAKEN, "taken");
    assertThatThrownBy(builder()::register).hasMessageContaining("-256 in ring cache");

    onChange =
        call -> {
          if (call.request().contains("-3 HTTP")) {
            accept(call);
          } else {
            call.refuse(409, TAKEN, "taken");
          }
        };
    assertThat(register(builder()).id()).matches(".+-3");
  }

  @Test
  void aConfirmationCountsFromItsRequestAndReplacesTheOneBefore() throws Exception {
    Registration me = active();
    time.advanceSeconds(3);
    renew(call -> confirm(call, 10));
    time.advanceSeconds(6);
    assertThat(me.isMine("k")).isTrue();
    time.advanceSeconds(1);
    assertThat(me.isMine("k")).isFalse();
    assertThat(me.holds("k")).isFalse();

    renew(call -> confirm(call, 40));
    assertThat(me.isMine("k")).isTrue();
    renew(call -> confirm(call, 0));
    assertThat(me.isMine("k")).isFalse();
  }

  @Test
  void aConfirmationDoesNotHelpIfTheViewIsTooOld() throws Exception {
    Registration me = active();
    renew(call -> confirm(call, 600));
    time.advanceSeconds(40);
    assertThat(me.isMine("k")).isFalse();
  }

  @Test
  void aLateAnswerToAnEarlierRequestIsIgnored() throws Exception {
    Registration me = register(builder().id("w"));
    until(() -> !renewals.isEmpty());
    me.ready(LIMIT);
    renew(call -> confirm(call, 0));
    assertThat(me.isMine("k")).isTrue();
    assertThat(renewals.take().body()).contains("ACTIVE");
  }

  @Test
  void renewalsContinueThroughAnyOtherFailureThanATakenId() throws Exception {
    Registration me = active();
    int before = time.pausesOf("renewal").size();
    renew(Call::hangUp);
    assertThat(time.pausesOf("renewal")).as("the first is repeated at once").hasSize(before);
    for (int code : new int[] {400, 401, 404, 409, 500, 503}) {
      renew(call -> call.refuse(code, "/problems/too-many-registrations", "the cause"));
    }
    assertThat(time.pausesOf("renewal").stream().skip(before))
        .hasSize(6)
        .allMatch(millis -> millis >= 100 && millis <= 500);
    assertThat(me.problem().orElseThrow()).contains("can't renew", "the cause");
    assertThat(me.isMine("k")).as("until the confirmation runs out").isTrue();

    renew(call -> confirm(call, 10));
    assertThat(me.problem()).isEmpty();
  }

  @Test
  void aTakenIdEndsTheRegistrationForGood() throws Exception {
    Registration me = active();
    renewals.take().refuse(409, TAKEN, "web-2 has it");
    until(() -> me.problem().isPresent());
    assertThat(me.problem().orElseThrow()).contains("lost its registration", "web-2 has it");
    assertThat(me.isMine("k")).as("although the view still shows it").isFalse();
    assertThatThrownBy(me::ready).hasMessageContaining("web-2 has it");
    me.leave(LIMIT);
    assertThat(changes).as("JOINING and ACTIVE").hasSize(2);
    assertThat(renewals).isEmpty();
  }

  @Test
  void aProcessOnADrainedHostIsNotReady() throws Exception {
    status = "failing";
    Registration me = register(builder().id("w"));
    until(() -> me.ring().ring().hasInstance("w"));
    assertThatThrownBy(() -> me.ready(Duration.ofMillis(1)))
        .isInstanceOf(TimeoutException.class)
        .hasMessageContaining("drained");
    assertThat(changes).hasSize(1);
  }

  @Test
  @Tag("slow")
  void leavingReportsADaemonThatCanNotBeTold() throws Exception {
    Registration me = active();
    onChange = Call::hangUp;
    assertThatThrownBy(me::leave).isInstanceOf(IOException.class).hasMessageContaining("expires");
    assertThat(me.isMine("k")).isFalse();
  }

  @Test
  void theTokenIsReadAgainWhenItIsRefused() throws Exception {
    Path file = Files.writeString(folder.resolve("token"), "old\n");
    variables.put("RING_DAEMON_TOKEN_FILE", file.toString());
    active();
    Files.writeString(file, "new\n");
    renew(call -> call.refuse(401, "", "Who are you?"));
    assertThat(renewals.take().headers()).contains("Bearer new\n");
  }

  @Test
  void aRegisteredClientAsksForItsRingAboutTwiceASecond() throws Exception {
    active();
    daemon.close();
    until(() -> time.pausesOf("ring-client-cache").size() > 10);
    assertThat(time.pausesOf("ring-client-cache")).allMatch(millis -> millis <= 525);
  }

  @Test
  void renewalsSayDoneOnlyAfterTheListenerHasSentTheKeysToAnotherInstance() throws Exception {
    AtomicBoolean fails = new AtomicBoolean();
    Registration me =
        register(
            builder()
                .id("w")
                .onHandover(change -> {
                  if (fails.get()) {
                    throw new IOException("refused");
                  }
                }));
    me.ready(LIMIT);
    awaitReport("pending");

    String drained = "w:%s:ACTIVE:failing:h:5".formatted(me.incarnation());
    fails.set(true);
    show(drained);
    awaitReport("failing");
    fails.set(false);
    awaitReport("pending"); // it has finished, but nobody could take the keys

    show(drained, "x:b:ACTIVE:healthy:i:9");
    awaitReport("done");
    show(drained.replace("failing", "healthy"), "x:b:ACTIVE:healthy:i:9");
    awaitReport("pending");
  }

  private synchronized void show(String... instances) throws IOException {
    view = TestViews.json(1, true, instances);
    streams.get(streams.size() - 1).event("ring", view);
  }

  /** Confirms renewals until one reports this progress. */
  private void awaitReport(String progress) throws Exception {
    Call renewal;
    do {
      renewal = renewals.take();
      confirm(renewal, 10);
    } while (!renewal.request().contains("&handover=" + progress + " "));
  }
}
