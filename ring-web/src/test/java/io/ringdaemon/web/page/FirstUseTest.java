package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.election.Policy;
import io.ringdaemon.internal.Build;
import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import java.time.Instant;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** What the page of a small ring explains and offers. */
final class FirstUseTest {
  private static final String ONE_OF_TWO = "a:ACTIVE:20 b:ACTIVE:10::dead";

  private static Site site(Ring ring) {
    return new Site(new FakeService().with(ring, "a"));
  }

  private static Ring changed(String line, int replicas, UnaryOperator<InstanceDesc> change) {
    return Views.ring(
        "default",
        replicas,
        Views.instances(line).stream()
            .map(one ->
                new Instance(
                    change.apply(one.desc()), one.owned(), one.health(), one.stateSince(), false))
            .toList());
  }

  private static Ring electing(String line, Policy policy) {
    return changed(
        line,
        3,
        one ->
            one.withVersions(
                Map.of(
                    InstanceDesc.RING_DAEMON,
                    ProtocolLevel.latest().number(),
                    InstanceDesc.REPLICATION,
                    6L,
                    InstanceDesc.LEADER_POLICY,
                    policy.number())));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        ONE_OF_TWO + " | they need 2 healthy instances, and the ring has 1",
        "a:ACTIVE:20::dead b:ACTIVE:10::dead | because no instance is healthy",
        ONE_OF_TWO + " c:ACTIVE:30::dead | it may be the one that is cut off"
      })
  void whereForgettingWontHelpTheButtonLeadsToTheReason(String line, String reason) {
    Site site = site(Views.ring(line));

    assertThat(site.page("/ring").body()).contains("ring?confirm=b\">Forget…");
    assertThat(site.page("/ring?confirm=b").body()).contains(reason, "name=\"forget\" value=\"b\"");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a:ACTIVE:20",
        "a:ACTIVE:10 b:ACTIVE:20",
        "a:ACTIVE:10 b:ACTIVE:20 c:ACTIVE:30",
        ONE_OF_TWO
      })
  void aRingThatOnlyElectsGetsNoAdviceOnKeys(String line) {
    Site site = site(electing(line, Policy.LOWEST_TOKEN));

    assertThat(site.page("/ring").body() + site.page("/health").body())
        .doesNotContain("replication_factor", "num_tokens", "Replicated", "Key lookups", "Forget…");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "LOWEST_TOKEN | a:ACTIVE:10 b:ACTIVE:20 | it owns the lowest token (10).",
        "LOWEST_TOKEN | "
            + ONE_OF_TWO
            + " | it owns the lowest token (20) among the healthy daemons.",
        "LOWEST_TOKEN | a:ACTIVE:20 b:ACTIVE:10 | b, which owns a lower token, has",
        "STICKY_LOWEST_TOKEN | a:ACTIVE:20 b:ACTIVE:10 | sticky-lowest-token keeps a leader",
        "OLDEST | a:ACTIVE:20 b:ACTIVE:10 | it registered first."
      })
  void thePageSaysWhyTheLeaderLeads(Policy policy, String line, String reason) {
    assertThat(site(electing(line, policy)).page("/ring").body())
        .contains("a leads because " + reason, "observe period is 5s");
  }

  @ParameterizedTest
  @CsvSource({
    "read, b, READONLY",
    "reporting, b, READONLY",
    "live, a, ACTIVE",
    "write, a, ACTIVE",
    "write-no-extend, a, ACTIVE"
  })
  void aReadOnlyIngesterServesOnlyReads(String operation, String first, String state) {
    Site site =
        site(
            changed(
                "a:ACTIVE:1 c:ACTIVE:2 b:ACTIVE:4294967295",
                2,
                one -> one.id().equals("b") ? one.withStateName("READONLY") : one));

    JsonNode owners =
        JsonMapper.shared()
            .readTree(site.page("/api/v1/rings/default/owners?key=k&operation=" + operation).body())
            .path("instances");
    assertThat(owners).hasSize(2);
    assertThat(owners.at("/0/id").asString()).isEqualTo(first);
    assertThat(owners.at("/0/state").asString()).isEqualTo(state);
    assertThat(site.page("/ring").body()).contains(">READONLY<");
  }

  @Test
  void aMemberOfAnotherProgramHasNoUptime() {
    FakeService service = new FakeService();
    service.members.add(
        new MemberStatus(
            "loki",
            Instant.EPOCH,
            "10.0.0.1:7946",
            "alive",
            "",
            Views.NOW,
            Views.NOW,
            "",
            Build.parse(""),
            false));

    assertThat(new Site(service).page("/memberlist").body()).contains("\"Uptime\"><span>unknown");
  }
}
