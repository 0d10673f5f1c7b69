package io.ringdaemon.feature.registrations;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.model.ApplicationRingCodec;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.model.Spread;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.registration.Registrar;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import io.ringdaemon.whole.LoneDaemon;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The routes, with a real registrar. */
final class RegistrationsTest {
  private static final LoneDaemon NODE = new LoneDaemon();
  private static final KvStore STORE = new InMemoryKvStore(NODE.world);
  private static final AtomicInteger RINGS = new AtomicInteger();

  private final String ring = "cache-" + RINGS.incrementAndGet();
  private final Site site =
      NODE.site(new FakeService().with(Views.ring("default", 1, "a:ACTIVE:1")).with(feature(NODE)));

  /** With a small share of the heap, and a store of its own. */
  private static Feature feature(LoneDaemon node) {
    Registrar registrar =
        node.create(() -> {
          var made =
              new Registrar(
                  node.world,
                  new NodeLife("host", 1),
                  STORE,
                  any -> new Liveness.Report(Liveness.State.ALIVE, Instant.EPOCH),
                  1 << 20,
                  (ring, event) -> {});
          made.onClusterKnown();
          return made;
        });
    return new Registrations(
        node.world,
        Runnable::run,
        Optional.of(registrar),
        Optional.empty(),
        () -> new RegistrationBody.Defaults("10.0.0.5", "zone-a"));
  }

  @AfterAll
  static void stop() {
    NODE.close();
  }

  private String path(String id) {
    return "/api/v1/rings/" + ring + "/registrations/" + id;
  }

  /** {@code fields} has single quotes in place of double ones. */
  private static String body(String fields) {
    return ("{'incarnation':'a'" + (fields.isEmpty() ? "" : ",") + fields + "}").replace('\'', '"');
  }

  private TextResponse put(String id, String fields) {
    return site.ask("PUT", path(id), Map.of(), body(fields));
  }

  private RingDesc stored() {
    return NODE.create(() -> STORE.get(ApplicationRingCodec.key(ring)));
  }

  @Test
  void aRegistrationNeedsOnlyItsIncarnation() {
    assertThat(put("w", "").body())
        .contains("\"state\":\"ACTIVE\"", "\"address\":\"192.0.2.1\"", "\"validMillis\":10000");
    assertThat(stored().instance("w").orElseThrow().registrant().orElseThrow())
        .extracting(Registrant::zone, Registrant::weight, Registrant::replicas, Registrant::spread)
        .containsExactly("zone-a", 1, 1, Spread.HOSTS);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'port':9000                                  | "address":"192.0.2.1:9000"
          'port':'9000','zone':null                    | "address":"192.0.2.1:9000"
          'address':'web-1:9000'                       | "address":"web-1:9000"
          'address':' http://web-1:9000/','port':9000  | "address":"web-1:9000"
          'address':'[fd00::1]','port':80              | "address":"[fd00::1]:80"
          'address':'fd00::1'                          | "address":"fd00::1"
          'state':'joining','spread':'ZONES'           | "state":"JOINING"
          'ttl':30                                     | "validMillis":30000
          'ttl':'1m30s'                                | "validMillis":90000
          """)
  void whatPeopleWriteIsReadAsMeant(String fields, String expected) {
    assertThat(put("w", fields).body()).contains(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'port':0                               | port         | from 1 to 65535
          'port':65536                           | port         | from 1 to 65535
          'port':80.5                            | port         | whole number
          'port':[80]                            | port         | whole number
          'weight':33                            | weight       | from 1 to 32
          'weight':-1                            | weight       | from 1 to 32
          'replicas':17                          | replicas     | from 1 to 16
          'spread':'racks'                       | spread       | hosts, zones or anywhere
          'state':'LEFT'                         | state        | JOINING, ACTIVE or LEAVING
          'state':1                              | state        | a text
          'ttl':'999ms'                          | ttl          | from 1s to 10m
          'ttl':'11m'                            | ttl          | from 1s to 10m
          'ttl':'soon'                           | ttl          | from 1s to 10m
          'address':'a b; c'                     | address      | name or IP address
          'address':'0.0.0.0'                    | address      | name or IP address
          'address':'::'                         | address      | name or IP address
          'address':'web:1','port':2             | address      | without a port
          'zone':'a\\nb'                         | zone         | printable
          'labels':['a']                         | labels       | an object
          'labels':{'a b':'c'}                   | labels       | Invalid label name
          'labels':{'a':7}                       | labels       | must be a text
          'labels':{'a':'x\\r\\ny'}              | labels       | printable
          'registeredAt':'2999-01-01T00:00:00Z'  | registeredAt | last answer
          'registeredAt':'today'                 | registeredAt | last answer
          'process':'a b'                        | process      | 1 to 64 letters
          'process':7                            | process      | a text
          'wieght':2                             | wieght       | Unknown field
          """)
  void badInputIsRefusedWithItsCauseAndChangesNothing(String fields, String field, String cause) {
    assertThat(put("w", fields).body())
        .contains("\"status\":400", "\"parameter\":\"" + field + "\"", cause);
    assertThat(stored().entries()).isEmpty();
  }

  @Test
  void namesBodiesAndSizesAreChecked() {
    assertThat(put("a%0Ab", "").body()).contains("An ID has 1 to 256 printable characters");
    assertThat(put("x".repeat(257), "").status()).isEqualTo(400);
    assertThat(put("w", "'labels':{'a':'" + "é".repeat(512) + "'}").body())
        .contains("The labels can have 1024 bytes in total, not 1025.");
    for (String body : List.of("", "[]", "null", "{", "{}", "{\"incarnation\":\"a b\"}")) {
      assertThat(site.ask("PUT", path("w"), Map.of(), body).status()).as(body).isEqualTo(400);
    }
    assertThat(site.ask("PUT", "/api/v1/rings/-a/registrations/w", Map.of(), body("")).body())
        .contains("The name of a ring has");
    assertThat(stored().entries()).isEmpty();
  }

  @Test
  void aRingOfDaemonsIsRefused() {
    assertThat(site.ask("PUT", "/api/v1/rings/default/registrations/w", Map.of(), body("")).body())
        .contains("\"status\":409", "/problems/not-an-application-ring");
  }

  @Test
  void aSecondProcessLearnsWhoHasTheId() {
    put("w", "'port':9000");

    assertThat(site.ask("PUT", path("w"), Map.of(), "{\"incarnation\":\"b\"}").body())
        .contains("\"status\":409", "/problems/id-taken", "at 192.0.2.1:9000 on host");
  }

  @Test
  void sharingProcessesGetOneIncarnationAndLeaveOneByOne() {
    put("w", "'port':9000,'process':'p1'");
    String second = "{'incarnation':'b','port':9000,'process':'p2','state':'JOINING'}";

    assertThat(site.ask("PUT", path("w"), Map.of(), second.replace('\'', '"')).body())
        .contains("\"incarnation\":\"a\"", "\"state\":\"JOINING\"");
    String leave = path("w") + "?incarnation=a&process=";
    assertThat(site.ask("DELETE", leave + "a%20b", Map.of(), "").status()).isEqualTo(400);
    assertThat(site.ask("DELETE", leave + "p1", Map.of(), "").status()).isEqualTo(204);
    assertThat(stored().instance("w")).isPresent();
    assertThat(site.ask("DELETE", leave + "p2", Map.of(), "").status()).isEqualTo(204);
    assertThat(stored().instance("w")).isEmpty();
  }

  @Test
  void aFullHeapShareIsRefusedWith503() {
    for (int i = 0; i < 3; i++) {
      assertThat(put("w" + i, "'weight':32").status()).isEqualTo(200);
    }

    assertThat(put("w3", "'weight':32").body())
        .contains("\"status\":503", "/problems/too-many-registrations", "-Xmx");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aClientThatDisconnectsWhileItWaitsExpires(boolean isBegun) {
    put("w", "'ttl':'10m'");

    var waiting = site.begin("PUT", path("w") + "?wait=1m", Map.of(), body("'ttl':'10m'"));
    if (isBegun) {
      put("later", "");
    }
    waiting.cancel(false);
    long left = NODE.world.nanoTime();

    NODE.runUntil(() -> stored().instance("w").orElseThrow().registrant().orElseThrow().expired());
    assertThat(Duration.ofNanos(NODE.world.nanoTime() - left)).isLessThan(Duration.ofMinutes(1));
  }

  @Test
  void anUnknownProgressOfTheHandoverIsRefused() {
    assertThat(put("w?handover=soon", "").body()).contains("none, pending, failing or done");
    assertThat(stored().instance("w")).isEmpty();
    assertThat(put("w?handover=done", "").status()).isEqualTo(200);
  }
}
