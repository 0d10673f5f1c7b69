package io.ringdaemon.feature.drain;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.feature.drain.Impact.Report;
import io.ringdaemon.web.Work;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ImpactTest {
  private static final Report FIT = new Report("", Set.of());
  private final Set<String> available = new HashSet<>(Set.of("a", "b", "c"));
  private final Map<String, Report> reports = new HashMap<>(Map.of("a", FIT, "b", FIT, "c", FIT));

  private Impact withoutA(List<Impact.Lead> leads, Work... work) {
    return Impact.of(new Impact.Cluster(List.of(work), leads, available, reports), Set.of("a"));
  }

  private static Work onA(Work.Kind kind, String... takers) {
    return Work.of(kind, "x", Stream.of("a"), Stream.of(takers));
  }

  @Test
  void aServiceNeedsAStandbyOnAHostThatCanTakeWork() {
    Work service = onA(Work.Kind.SERVICE);
    assertThat(withoutA(List.of(), service).stops())
        .containsExactly("No other host can run the service x.");
    reports.put("b", new Report("", Set.of(Work.idOf("x"))));
    assertThat(withoutA(List.of(), service).moves()).containsExactly("The service x.");
    available.remove("b");
    assertThat(withoutA(List.of(), service).stops()).hasSize(1);
  }

  @Test
  void whatCannotBeKnownDoesNotBlock() {
    reports.remove("c");
    Impact impact = withoutA(List.of(), onA(Work.Kind.SERVICE), onA(Work.Kind.CRON_JOB, "a"));
    assertThat(impact.stops()).isEmpty();
    assertThat(impact.unknown()).hasSize(2);
  }

  @Test
  void poolsNeedRoomAndLocksNeverMove() {
    Work pool =
        new Work(Work.Kind.POOL, "p", 6, Map.of("a", 2L), Map.of("a", 9L, "b", 2L, "c", 3L));
    assertThat(
            withoutA(
                    List.of(),
                    pool,
                    onA(Work.Kind.LOCK),
                    onA(Work.Kind.RING, "a", "b"),
                    onA(Work.Kind.ELECTION, "a"))
                .stops())
        .containsExactly(
            "No other worker has room for 1 item of the pool p.",
            "The lock x is held from this host, and a drain doesn't move locks.",
            "The election x has no candidate on another host.");
  }

  @Test
  void aLeaderNeedsAFitHostAMajorityAndMinVisible() {
    reports.put("b", new Report("its disk is full", Set.of()));
    var pair = new Impact.Lead("r", Optional.of("a"), Set.of("a", "b"), 0, List.of());
    var voted = new Impact.Lead("v", Optional.of("c"), Set.of("a", "c"), 2, List.of("a", "", "c"));
    assertThat(withoutA(List.of(pair, voted)).stops())
        .containsExactly(
            "No other host can lead the ring r. b can't lead, because its disk is full.",
            "The ring v would have no leader, because min_visible is 2.",
            "The ring v needs 2 voters, and would have 1.");
  }
}
