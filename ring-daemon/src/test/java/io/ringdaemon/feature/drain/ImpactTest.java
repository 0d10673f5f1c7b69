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
  private static final Report FIT = new Report("", Map.of(), Impact.NONE);
  private final Set<String> available = new HashSet<>(Set.of("a", "b", "c"));
  private final Map<String, Report> reports = new HashMap<>(Map.of("a", FIT, "b", FIT, "c", FIT));

  private Impact withoutA(List<Impact.Lead> leads, Work... work) {
    return Impact.of(new Impact.Cluster(List.of(work), leads, available, reports), Set.of("a"));
  }

  private static Work onA(Work.Kind kind, String... takers) {
    return Work.of(kind, "x", Stream.of("a"), Stream.of(takers));
  }

  private void offer(String host, Work job, Work.Offer offer) {
    reports.put(host, new Report("", Map.of(job.id(), offer), Impact.NONE));
  }

  @Test
  void aHostWhoseRequestWasRefusedIsNoPlaceAlthoughItHasRunTheJob() {
    Work job = onA(Work.Kind.CRON_JOB, "a", "b");
    assertThat(withoutA(List.of(), job).moves()).containsExactly("The cron job x.");
    offer("b", job, Work.Offer.REFUSED);
    assertThat(withoutA(List.of(), job).stops())
        .containsExactly(
            "No other host can run the cron job x. It was refused or couldn't start on b.");
  }

  @Test
  void aStandbyOnWhichTheServiceKeepsFailingIsNoPlace() {
    var places = Work.Places.one(Stream.of("a"), Stream.empty(), Set.of("b"));
    Work service = new Work(Work.Kind.SERVICE, "x", places, Work.Share.NONE);
    offer("b", service, Work.Offer.ASKS);
    assertThat(withoutA(List.of(), service).stops())
        .containsExactly("No other host can run the service x. It keeps failing on b.");
  }

  @Test
  void aServiceNeedsAStandbyOnAHostThatCanTakeWork() {
    Work service = onA(Work.Kind.SERVICE);
    assertThat(withoutA(List.of(), service).stops())
        .containsExactly("No other host can run the service x.");
    offer("b", service, Work.Offer.ASKS);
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
    var places = new Work.Places(6, Map.of("a", 2L), Map.of("a", 9L, "b", 2L, "c", 3L), Set.of());
    Work pool = new Work(Work.Kind.POOL, "p", places, Work.Share.NONE);
    assertThat(
            withoutA(
                    List.of(),
                    pool,
                    onA(Work.Kind.LOCK),
                    onA(Work.Kind.RING, "a", "b"),
                    onA(Work.Kind.ELECTION, "a"))
                .stopsAndLocks())
        .containsExactly(
            "No other worker has room for 1 item of the pool p.",
            "The election x has no candidate on another host.",
            "The lock x is held from this host, and a drain doesn't move locks.");
  }

  @Test
  void aLeaderNeedsAFitHostAMajorityAndMinVisible() {
    reports.put("b", new Report("its disk is full", Map.of(), Impact.NONE));
    var pair = new Impact.Lead("r", Optional.of("a"), Set.of("a", "b"), 0, List.of());
    var voted = new Impact.Lead("v", Optional.of("c"), Set.of("a", "c"), 2, List.of("a", "", "c"));
    assertThat(withoutA(List.of(pair, voted)).stops())
        .containsExactly(
            "No other host can lead the ring r. b can't lead, because its disk is full.",
            "The ring v would have no leader, because min_visible is 2.",
            "The ring v needs 2 voters, and would have 1.");
  }
}
