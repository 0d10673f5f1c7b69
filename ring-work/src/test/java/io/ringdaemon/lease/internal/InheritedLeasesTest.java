package io.ringdaemon.lease.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class InheritedLeasesTest {
  private final InheritedLeases<String> leases = new InheritedLeases<>();

  @Test
  void anAgeCountsOnceHoldersHaveHadTimeToReport() {
    leases.onTakeover(List.of("a"), Duration.ofSeconds(30), 1_000);
    assertThat(leases.age("a", 2_999)).isZero();
    assertThat(leases.age("a", 3_000)).isEqualTo(32_000);
    assertThat(leases.age("joined later", 3_000)).isZero();
  }

  @Test
  void aRenewalOrAnotherTakeoverEndsIt() {
    leases.onTakeover(List.of("a", "b"), Duration.ofSeconds(30), 0);
    leases.onRenewed("a");
    assertThat(leases.age("a", 5_000)).isZero();

    leases.onTakeover(List.of("a"), Duration.ZERO, 6_000);
    assertThat(leases.age("a", 9_000)).isEqualTo(3_000);
    assertThat(leases.age("b", 9_000)).isZero();
  }
}
