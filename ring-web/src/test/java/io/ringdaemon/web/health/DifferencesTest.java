package io.ringdaemon.web.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.MeshState;
import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.token.Tokens;
import io.ringdaemon.web.Views;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DifferencesTest {
  private static final long ON_FAILURE = 0x101;

  /** A node that can lead, with the usual rings unless {@code more} says otherwise. */
  private static Instance host(String id, String health, Map<Long, Long> more) {
    Map<Long, Long> versions =
        new HashMap<>(Map.of(InstanceDesc.LEADER_POLICY, 1L, InstanceDesc.RINGS, 1L));
    versions.putAll(more);
    versions.values().removeIf(value -> value == 0);
    Instance plain = Views.instance(id, InstanceState.ACTIVE, Tokens.NONE, "", health);
    return new Instance(
        plain.desc().withVersions(versions),
        plain.owned(),
        plain.health(),
        plain.stateSince(),
        false);
  }

  private static List<String> found(Instance... instances) {
    return Differences.of(Views.ring("default", 1, List.of(instances)), "self").stream()
        .map(finding -> finding.level() + " " + finding.what())
        .toList();
  }

  private static List<String> found(long component, long a, long b, long c) {
    return found(
        host("a", "healthy", Map.of(component, a)),
        host("b", "healthy", Map.of(component, b)),
        host("c", "healthy", Map.of(component, c)));
  }

  @Test
  void theHostThatDiffersFromMostIsNamedInANotice() {
    assertThat(found(InstanceDesc.RINGS, 3, 1, 1))
        .containsExactly("NOTICE Other rings than on the other hosts are configured on a.");
    assertThat(found(InstanceDesc.HOOKS, 1, 0, 1))
        .containsExactly("NOTICE The leader's hooks on b differ from those on the other hosts.");
    assertThat(found(InstanceDesc.JOB_HOOKS, ON_FAILURE, ON_FAILURE, 0x201))
        .containsExactly("NOTICE The job hooks on c differ from those on the other hosts.");
    assertThat(found(InstanceDesc.NEEDS_RESTART, 0, 1, 0))
        .containsExactly("NOTICE A change of the configuration waits for a restart on b.");
    assertThat(found(InstanceDesc.JOB_HOOKS, ON_FAILURE, ON_FAILURE, ON_FAILURE)).isEmpty();
  }

  @Test
  void aLeaderThatWouldLoseAlertsIsAWarning() {
    assertThat(found(InstanceDesc.JOB_HOOKS, ON_FAILURE, 0, 0))
        .containsExactly("WARNING Job hooks that other hosts have are missing on b and c.");
  }

  @Test
  void hostsThatLackJoinThroughStoreAreAWarningIfOthersHaveIt() {
    Map<Long, Long> with =
        Map.of(InstanceDesc.RING_DAEMON, ProtocolLevel.latest().number(), MeshState.COMPONENT, 1L);
    Map<Long, Long> without = Map.of(InstanceDesc.RING_DAEMON, ProtocolLevel.latest().number());
    assertThat(found(host("a", "healthy", with), host("b", "healthy", without)))
        .containsExactly(
            "WARNING Other hosts have memberlist.join_through_store, but it is missing on b.");
    assertThat(found(host("a", "healthy", with), host("b", "dead", without))).isEmpty();
    assertThat(found(host("a", "healthy", without), host("b", "healthy", without))).isEmpty();
  }

  @Test
  void olderDaemonsHostsThatAreDownAndHostsThatNeverLeadAreLeftOut() {
    assertThat(
            found(
                host("a", "healthy", Map.of(InstanceDesc.JOB_HOOKS, ON_FAILURE)),
                host("program", "healthy", Map.of(InstanceDesc.RINGS, 0L)),
                host("down", "dead", Map.of(InstanceDesc.RINGS, 3L)),
                host("follower", "healthy", Map.of(InstanceDesc.LEADER_POLICY, 0L))))
        .isEmpty();
  }
}
