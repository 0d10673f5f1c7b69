package io.ringdaemon.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolList;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The limits and the stored form. The cluster simulation tests the rules. */
class PoolDraftTest {
  private Pool pool = PoolTable.EMPTY.pool("p");
  private long version = 1_800_000_000_000L;
  private PoolTable others = PoolTable.EMPTY;

  private PoolResult apply(PoolRequest.Builder request) {
    PoolDraft draft =
        new PoolDraft(
            new PoolPolicy(),
            new Room(others.with(new PoolEntry(pool)), pool.name(), pool.isLarge()),
            1_800_000_000,
            ++version);
    PoolResult result = draft.apply(request.build());
    draft.assign(false);
    pool = draft.build(1_800_000_000);
    return result;
  }

  private PoolResult list(List<String> items) {
    return apply(PoolRequest.newBuilder().setEdit(PoolEdit.newBuilder().addAllItems(items)));
  }

  private PoolResult renew(int number, long seen, Map<String, Long> released) {
    PoolWorker.Builder worker =
        PoolWorker.newBuilder()
            .setId("worker-%013d".formatted(number))
            .setIncarnation("%024d".formatted(number))
            .setNode("host-1234")
            .setAddress("192.168.100.100:9000")
            .setLease(15_000)
            .setStopTime(3_000)
            .setMax(100);
    PoolRenewal.Builder renewal =
        PoolRenewal.newBuilder().setWorker(worker).setSeen(seen).putAllReleased(released);
    released.keySet().forEach(item -> renewal.putFailed(item, "ü".repeat(PoolLimits.MAX_REASON)));
    return apply(PoolRequest.newBuilder().setRenewal(renewal));
  }

  private void hire(int workers) {
    for (int i = 0; i < workers; i++) {
      assertThat(renew(i, 0, Map.of()).getDecision()).isEqualTo(Decision.DONE);
      renew(i, 1, Map.of());
    }
  }

  private static List<String> names(String prefix) {
    return IntStream.range(0, 1_000).mapToObj(i -> prefix + "%031d".formatted(i)).toList();
  }

  @ParameterizedTest
  @Tag("slow")
  @ValueSource(booleans = {false, true})
  void theLargestListsInAnEntryFitAndAreReadBack(boolean counted) {
    list(counted ? Pool.numbers(4_096) : names("a"));
    hire(PoolLimits.MAX_WORKERS);
    assertThat(pool.isLarge()).isFalse();
    assertThat(pool.record().getSerializedSize()).isLessThanOrEqualTo(pool.bytes());
    Map<String, Long> all = new HashMap<>();
    pool.grantsOf(pool.workers().get(0).getId())
        .forEach((item, grant) -> all.put(item, grant.epoch()));
    renew(0, 1, all);
    assertThat(pool.failing()).hasSize(100);
    assertThat(renew(100, 0, Map.of()).getReason()).contains("100 workers");

    PoolTable table = PoolTable.of(List.of(pool));
    byte[] bytes = PoolCodec.INSTANCE.encode(table);
    assertThat(bytes.length).isLessThan(256 << 10);
    assertThat(pool.bytes()).isLessThanOrEqualTo(PoolLimits.MAX_POOL_BYTES);
    assertThat(PoolCodec.INSTANCE.decode(bytes)).isEqualTo(table);
    assertThat(list(pool.items().subList(0, 64)).getDecision())
        .as("a shorter list")
        .isEqualTo(Decision.DONE);
  }

  @Test
  void aListThatDoesNotFitIntoItsEntryIsKeptInPiecesAndAMoveNamesTheSameOnes() {
    list(names("a"));
    hire(1);
    assertThat(list(names("b")).getDecision()).isEqualTo(Decision.DONE);
    assertThat(pool.isLarge()).as("beside the items that are still held").isTrue();
    assertThat(pool.record().getNamesList()).isEmpty();
    List<String> pieces = pool.record().getPiecesList();
    renew(1, 0, Map.of());
    renew(1, 1, Map.of());
    assertThat(pool.grantsOf("worker-0000000000001")).hasSize(100);
    assertThat(pool.record().getPiecesList()).isEqualTo(pieces);

    list(names("b").subList(1, 1_000));
    assertThat(pool.record().getPiecesList()).filteredOn(id -> !pieces.contains(id)).hasSize(1);
  }

  @Test
  @Tag("slow")
  void whatDoesNotFitIsRefused() {
    assertThat(list(Pool.numbers(10_001)).getReason()).contains("up to 10,000");
    for (int i = 0; i < 6; i++) {
      pool = PoolTable.EMPTY.pool("p" + i);
      assertThat(list(Pool.numbers(10_000)).getDecision()).isEqualTo(Decision.DONE);
      others = others.with(new PoolEntry(pool));
    }
    pool = PoolTable.EMPTY.pool("p");
    assertThat(list(Pool.numbers(10_000)).getReason()).contains("about 60,000");
    assertThat(pool.isRemoved()).isTrue();
  }

  @Test
  void otherDataRestartsItsItemAlone() {
    PoolEdit.Builder edit =
        PoolEdit.newBuilder().addAllItems(List.of("door", "yard")).addAllData(List.of("1", "2"));
    apply(PoolRequest.newBuilder().setEdit(edit));
    hire(1);
    apply(
        PoolRequest.newBuilder()
            .setEdit(PoolEdit.newBuilder().setVerb(PoolEdit.Verb.ADD).addItems("door")));
    apply(PoolRequest.newBuilder().setEdit(edit.setData(1, "3")));
    assertThat(pool.recalled()).containsExactly("yard");
    assertThat(pool.items().stream().map(pool::data)).containsExactly("1", "3");
  }

  @Test
  void anAnswerNamesNoItemsThatTheWorkerHas() {
    list(List.of("door"));
    hire(1);
    PoolRenewal.Builder renewal = PoolRenewal.newBuilder().setWorker(pool.workers().get(0));
    renewal.setKnown(Answers.of(new PoolPolicy(), pool, renewal.build()).getDigest());
    assertThat(Answers.of(new PoolPolicy(), pool, renewal.build()))
        .matches(it -> it.getUnchanged() && it.getHoldCount() == 0);
    list(List.of("yard"));
    assertThat(Answers.of(new PoolPolicy(), pool, renewal.build()).getReleaseMap())
        .containsOnlyKeys("door");
  }

  @Test
  void smallPoolsGoToDifferentWorkers() {
    List<String> holders = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      pool = PoolTable.EMPTY.pool("p" + i);
      apply(PoolRequest.newBuilder().setEdit(PoolEdit.newBuilder().setForce(true)));
      hire(3);
      list(List.of("only"));
      holders.add(pool.grants().get("only").worker());
      others = others.with(new PoolEntry(pool));
    }
    assertThat(holders).allMatch(worker -> Collections.frequency(holders, worker) == 2);
  }

  @Test
  void anItemThatHasFailedMakesRoomForOneThatWaits() {
    list(Pool.numbers(101));
    hire(1);
    assertThat(pool.grants()).containsKey("0").doesNotContainKey("100");
    renew(0, 1, Map.of("0", pool.grants().get("0").epoch()));
    assertThat(pool.grants()).containsKey("100").doesNotContainKey("0");
  }

  @Test
  void anInconsistentRecordIsMalformed() {
    list(List.of("a", "b"));
    PoolRecord good = pool.record();
    for (PoolRecord.Builder bad :
        List.of(
            good.toBuilder().setHolders(0, 1),
            good.toBuilder().setCount(Integer.MAX_VALUE),
            good.toBuilder().setListed(3),
            good.toBuilder().clearEpochs(),
            good.toBuilder().setNames(1, "a"),
            good.toBuilder().addRestarts(1),
            good.toBuilder().addData("one for two"),
            good.toBuilder().setIndex(-1))) {
      byte[] bytes = PoolList.newBuilder().addPools(bad).build().toByteArray();
      assertThatThrownBy(() -> PoolCodec.INSTANCE.decode(bytes))
          .isInstanceOf(MalformedValueException.class);
    }
  }
}
