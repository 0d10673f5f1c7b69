package io.ringdaemon.web.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.Views;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Mistakes in the layout of a ring are named, and what works stays healthy. */
final class LayoutTest {
  private static List<Finding> findings(boolean zoneAware, List<Instance> instances) {
    Ring ring =
        Ring.of(
            new RingOptions("default", 3, zoneAware, Duration.ofMinutes(1)),
            "0",
            Views.NOW,
            instances);
    FakeService service = new FakeService().with(ring);
    return Verdict.of(service.rings().get(0), service.snapshot().node()).findings();
  }

  private static String text(List<Finding> findings) {
    return findings.stream()
        .map(one -> one.level() + " " + one.what())
        .collect(Collectors.joining(" "));
  }

  private static Instance with(Instance one, UnaryOperator<InstanceDesc> change) {
    return new Instance(
        change.apply(one.desc()), one.owned(), one.health(), one.stateSince(), false);
  }

  /** With replication factor 3 and no zones. */
  private static List<Instance> daemons(List<Instance> instances) {
    Map<Long, Long> versions =
        Map.of(
            InstanceDesc.RING_DAEMON,
            ProtocolLevel.latest().number(),
            InstanceDesc.REPLICATION,
            6L);
    return instances.stream().map(one -> with(one, desc -> desc.withVersions(versions))).toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "x,y,z         | WELL Healthy.",
        "x,x,x,y,y,z,z | WELL Healthy.",
        "w,w,x,x,y,y,z | WELL Healthy.",
        "x,x,x         | WARNING Too few zones for 3 replicas: only x.",
        "x,x,y,y       | NOTICE Too few zones for 3 replicas: only x and y.",
        "x,y           | WELL Healthy.",
        ",x,y          | WARNING pod-0003 has no zone.",
        ",,            | NOTICE pod-0001, pod-0002 and pod-0003 have no zone.",
        "x,x,y,z       | NOTICE Zones differ in size: x has 256 tokens, and y has 128."
      })
  void zones(String zones, String expected) {
    String[] each = zones.split(",", -1);
    List<Instance> instances = Views.many("pod", each.length, 128, each);
    assertThat(text(findings(true, instances))).isEqualTo(expected);
    assertThat(text(findings(false, instances))).contains("Healthy");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "127.0.0.1:1,127.0.0.1:2,[::1]:3 | WELL Healthy.",
        "127.0.0.1:1,127.0.0.1:1,127.0.0.1:1 | NOTICE a, b and c have the same address, 127.0.0.1:1.",
        "app:1,db:1,app:1 | NOTICE a and c have the same address, app:1.",
        "10.0.0.1:1,127.0.1.1:1,0.0.0.0:1 | NOTICE Other hosts can't use the address of b and c."
      })
  void addresses(String addresses, String expected) {
    List<Instance> instances = new ArrayList<>();
    for (Instance one : Views.instances("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3")) {
      String address = addresses.split(",", -1)[instances.size()];
      instances.add(
          with(one, desc -> InstanceDesc.of(desc.id(), address, "").withState(desc.state())));
    }
    assertThat(text(findings(false, instances))).isEqualTo(expected);
  }

  @Test
  void sharesFarFromTheTokensAreNamedUnlessTheRingIsThatOfAnotherProgram() {
    List<Instance> instances =
        Views.instances("a:ACTIVE:100000000 b:ACTIVE:2000000000 c:ACTIVE:4000000000");
    assertThat(text(findings(false, daemons(instances))))
        .isEqualTo("NOTICE a owns 9.2% of the keys, but its num_tokens suggests 33.3%.");
    assertThat(text(findings(false, instances))).isEqualTo("WELL Healthy.");
  }

  @Test
  void aTinyWeightIsNamed() {
    List<Instance> instances = new ArrayList<>(Views.instances("a:ACTIVE:1"));
    instances.addAll(Views.many("pod", 2, 256));
    assertThat(text(findings(false, daemons(instances))))
        .isEqualTo("NOTICE a has 1 token, but pod-0001 has 256.");
  }

  @Test
  void aLargeRingWithDefaultTokensIsHealthy() {
    assertThat(text(findings(false, daemons(Views.many("pod", 2_000, 128)))))
        .isEqualTo("WELL Healthy.");
  }

  @Test
  void anObserverWithOtherReplicationIsToldWhatToSet() {
    assertThat(findings(true, daemons(Views.many("pod", 3, 128, "x", "y", "z"))))
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.level()).isEqualTo(Level.NOTICE);
          assertThat(finding.action())
              .contains("replication_factor: 3 and zone_awareness_enabled: false");
        });
  }

  @Test
  void withoutElectionsNobodyForgetsAnInstanceThatIsDown() {
    assertThat(
            findings(false, Views.instances("a:ACTIVE:1 b:ACTIVE:2 c:ACTIVE:3::dead"))
                .get(0)
                .action())
        .contains("Without leader_election, auto_forget");
  }
}
