package io.ringdaemon.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a full table refuses, and what it doesn't. */
@Tag("slow")
class RoomTest {
  private Policy policy = new PoolPolicy();
  private PoolTable table = PoolTable.EMPTY;
  private long version = 1_800_000_000_000L;

  /** Applies the requests as one version, and returns the decision on the last. */
  private PoolResult apply(String name, List<PoolRequest.Builder> requests) {
    PoolDraft draft =
        new PoolDraft(policy, new Room(table, name, table.pool(name).isLarge()), 1, ++version);
    List<PoolResult> results = requests.stream().map(it -> draft.apply(it.build())).toList();
    draft.assign(false);
    table = table.with(new PoolEntry(draft.build(1_800_000_000)));
    return results.get(results.size() - 1);
  }

  private PoolResult edit(String pool, PoolEdit.Verb verb, List<String> items, int dataBytes) {
    var edit = PoolEdit.newBuilder().setVerb(verb).addAllItems(items);
    edit.addAllData(Collections.nCopies(items.size(), "x".repeat(dataBytes)));
    return apply(pool, List.of(PoolRequest.newBuilder().setEdit(edit)));
  }

  private PoolResult set(String pool, int items, int dataBytes) {
    return edit(pool, PoolEdit.Verb.SET, Pool.numbers(items), dataBytes);
  }

  private static PoolRequest.Builder renewal(int number, long seen) {
    var worker = PoolWorker.newBuilder().setId("%0128d".formatted(number)).setIncarnation("a");
    return PoolRequest.newBuilder()
        .setRenewal(PoolRenewal.newBuilder().setWorker(worker).setSeen(seen));
  }

  private PoolResult join(String name, int workers) {
    return apply(name, IntStream.range(0, workers).mapToObj(i -> renewal(i, 0)).toList());
  }

  private static PoolResult untilRefused(IntFunction<PoolResult> request) {
    return IntStream.range(0, 1_000)
        .mapToObj(request)
        .filter(it -> it.getDecision() != Decision.DONE)
        .findFirst()
        .orElseThrow();
  }

  /** Workers join the pool "p0", and its list gets shorter while they hold its items. */
  private void assertWorkGoesOnAndStops(int dataBytes) {
    assertThat(join("p0", 100).getDecision()).isEqualTo(Decision.DONE);
    apply("p0", List.of(renewal(0, 1)));
    assertThat(table.pool("p0").grants()).isNotEmpty();
    assertThat(edit("p0", PoolEdit.Verb.REMOVE, List.of("0"), 0).getRemoved()).isEqualTo(1);
    assertThat(set("p0", 5, dataBytes).getDecision()).isEqualTo(Decision.DONE);
    assertThat(apply("p0", List.of(PoolRequest.newBuilder().setRemove(true))).getRemoved())
        .isEqualTo(5);
  }

  @Test
  void theLimitOfNamesAndData() {
    assertThat(untilRefused(i -> set("p" + i, 4_000, 1_000)).getReason()).contains("13 MiB");
    assertThat(table.pools()).hasSize(3);
    assertThat(set("p0", 4_000, 1_000).getDecision()).isEqualTo(Decision.DONE);
    untilRefused(i -> set("q" + i, 10, 1_000));
    assertWorkGoesOnAndStops(1_000);
  }

  @Test
  void theLimitOfItems() {
    assertThat(untilRefused(i -> set("p" + i, 10_000, 0)).getReason()).contains("too many items");
    untilRefused(i -> set("q" + i, 1, 0));
    assertWorkGoesOnAndStops(0);
  }

  @Test
  void theLimitOfPools() {
    assertThat(untilRefused(i -> set("p" + i, 10, 0)).getReason()).contains("too many pools");
    assertThat(table.pools()).hasSizeBetween(330, 350);
    assertWorkGoesOnAndStops(0);
  }

  @Test
  void theWorkersOfOtherPoolsNeverKeepOutTheFirstThree() {
    IntStream.range(0, 60).forEach(i -> set("p" + i, 10, 0));
    assertThat(untilRefused(i -> join("p" + i, 100)).getReason()).contains("workers of all pools");
    assertThat(join("p59", 4).getDecision()).isEqualTo(Decision.FULL);
    assertThat(table.pool("p59").workers()).hasSize(3);
    assertThat(set("p59", 20, 0).getDecision()).isEqualTo(Decision.DONE);
  }

  @Test
  void norDoTheCandidatesOfOtherElections() {
    policy = new ElectionPolicy();
    assertThat(untilRefused(i -> join("e" + i, 100)).getReason()).contains("all elections");
    assertThat(join("billing", 4).getDecision()).isEqualTo(Decision.WAIT);
    assertThat(table.pool("billing").workers()).hasSize(3);
  }
}
