package io.ringdaemon.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.pool.internal.Lists;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolEdit.Verb;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.proto.PoolWorker;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the leader makes of an edit, and what it says about it. */
class ListEditsTest {
  private Pool pool = PoolTable.EMPTY.pool("p");
  private long version = 1_800_000_000_000L;

  /** Makes one version of all requests, and returns the decision on the last. */
  private PoolResult apply(PoolRequest.Builder... requests) {
    Room room = new Room(PoolTable.EMPTY.with(new PoolEntry(pool)), "p", pool.isLarge());
    PoolDraft draft = new PoolDraft(new PoolPolicy(), room, 1, ++version);
    PoolResult result = PoolResult.getDefaultInstance();
    for (PoolRequest.Builder request : requests) {
      result = draft.apply(request.build());
    }
    draft.assign(false);
    pool = draft.build(1_800_000_000);
    return result;
  }

  private static PoolRequest.Builder edit(Verb verb, List<String> items, String data) {
    PoolEdit.Builder edit = PoolEdit.newBuilder().setVerb(verb).addAllItems(items);
    return PoolRequest.newBuilder()
        .setEdit(edit.addAllData(Collections.nCopies(items.size(), data)));
  }

  private static PoolRequest.Builder edit(Verb verb, String... items) {
    return edit(verb, List.of(items), "");
  }

  private void renew(PoolRenewal.Builder renewal) {
    renewal.setWorker(PoolWorker.newBuilder().setId("w").setIncarnation("i").setLease(15_000));
    apply(PoolRequest.newBuilder().setRenewal(renewal));
  }

  private void hire() {
    renew(PoolRenewal.newBuilder());
    renew(PoolRenewal.newBuilder().setSeen(1));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"a":"1","b":"2"}     | { "b": "2", "a": "1" }   | 0
          {"a":{"x":1,"y":[]}}  | {"a":{"y":[],"x":1.0e0}} | 0
          {"a":"ü/\\n"}         | {"a":"\\u00fc\\/\\u000a"}  | 0
          {"a":"1","b":"2"}     | {"a":"2","b":"1"}        | 1
          {"a":"1"}             | {"a":1}                  | 1
          {"a":"true"}          | {"a":true}               | 1
          {"a":null}            | {}                       | 1
          {"a":"x"}             | {"a":" x"}               | 1
          [1,2]                 | [2,1]                    | 1
          [9007199254740993]    | [9007199254740992]       | 1
          {"a":1,"a":2}         | {"a":2}                  | 1
          {"a":1} x             | {"a":1} y                | 1
          {"a":1,}              | {"a":1}                  | 1
          {"a":"\\u00           | {"a":"\\uzzzz"}          | 1
          1.10                  | 1.1                      | 1
          north                 | "north"                  | 1
          """)
  void dataIsComparedAsJsonAndOtherwiseAsText(String stored, String given, int changed) {
    apply(edit(Verb.SET, List.of("door"), stored));
    assertThat(apply(edit(Verb.SET, List.of("door"), given)).getChange().getChanged())
        .isEqualTo(changed);
    assertThat(pool.data("door")).isEqualTo(changed == 0 ? stored : given);
  }

  @Test
  void swappedColumnsLeaveALargePoolAsItIs() {
    List<String> names = Pool.numbers(1_000);
    apply(edit(Verb.SET, names, "{\"a\":\"1\",\"b\":\"2\"}"));
    hire();
    Pool before = pool;
    assertThat(before.grants()).hasSize(1_000);
    apply(edit(Verb.SET, names, "{\"b\":\"2\",\"a\":\"1\"}"));
    assertThat(pool.differsOnlyInVersion(before)).isTrue();
  }

  @Test
  void theAnswerCountsAllChangesAndNamesTheFirst() {
    apply(edit(Verb.SET, List.of("door", "0", "1"), "x"));
    PoolResult result = apply(edit(Verb.SET, Pool.numbers(9), ""));
    assertThat(List.of(result.getAdded(), result.getRemoved(), result.getChange().getChanged()))
        .containsExactly(7, 1, 2);
    assertThat(result.getChange().getFirstAddedList()).containsExactly("2", "3", "4", "5", "6");
    assertThat(result.getChange().getFirstRemovedList()).containsExactly("door");
    assertThat(result.getChange().getFirstChangedList()).containsExactly("0", "1");
    assertThat(result.getChange().getWithoutData()).isEqualTo(9);
    assertThat(apply(edit(Verb.ADD, "gate")).getChange().getWithoutData()).isZero();
  }

  @Test
  void aRestartedItemIsGrantedAgainOnlyAfterItsRelease() {
    apply(edit(Verb.SET, "door", "yard"));
    hire();
    long epoch = pool.lastEpoch();
    assertThat(apply(edit(Verb.RESTART, "yard", "gate")).getReason()).contains("\"gate\"");
    apply(edit(Verb.RESTART, "door"));
    assertThat(pool.grants())
        .isEqualTo(
            Map.of("door", new Grant("w", epoch, true), "yard", new Grant("w", epoch, false)));

    renew(PoolRenewal.newBuilder().setSeen(1).putReleased("door", epoch));
    assertThat(pool.holder("door").orElseThrow().epoch()).isGreaterThan(epoch);
    assertThat(pool.holder("yard").orElseThrow().epoch()).isEqualTo(epoch);
  }

  @Test
  void aRestartEndsThePauseOfAFailingItem() {
    apply(edit(Verb.SET, "door"));
    hire();
    renew(
        PoolRenewal.newBuilder()
            .setSeen(1)
            .putReleased("door", pool.lastEpoch())
            .putFailed("door", "exit code 1"));
    assertThat(pool.holder("door")).isEmpty();
    apply(edit(Verb.RESTART, "door"));
    assertThat(pool.holder("door")).isPresent();
    assertThat(pool.failing()).isEmpty();
  }

  @Test
  void ofTwoEditsWithOneTagOnlyTheFirstIsMade() {
    assertThat(apply(edit(Verb.SET, "door").addIfMatch("*")).getStale()).isTrue();
    String tag = apply(edit(Verb.SET, "door")).getChange().getTag();
    hire();
    PoolResult second =
        apply(edit(Verb.ADD, "yard").addIfMatch(tag), edit(Verb.SET, "gate").addIfMatch(tag));
    assertThat(second.getStale()).isTrue();
    assertThat(apply(PoolRequest.newBuilder().setRemove(true).addIfMatch(tag)).getStale()).isTrue();
    assertThat(pool.items()).containsExactly("door", "yard");
    assertThat(apply(edit(Verb.ADD, "gate").addIfMatch("*")).getDecision())
        .isEqualTo(Decision.DONE);
    assertThat(Lists.tag(Lists.of(Map.of("door", "x"))))
        .isNotIn(tag, Lists.tag(Lists.of(Map.of("doorx", ""))));
  }

  @Test
  void aRepeatedEditGetsItsFirstAnswerAndUndoesNoLaterOne() {
    apply(edit(Verb.SET, "door"));
    PoolRequest.Builder repeated =
        edit(Verb.SET, "yard", "gate").setEditId(7).addIfMatch(pool.tag());
    apply(repeated);

    PoolResult again = apply(repeated);
    assertThat(List.of(again.getAdded(), again.getRemoved())).containsExactly(2, 1);
    assertThat(again.getChange().getTag()).isEqualTo(pool.tag());

    apply(edit(Verb.ADD, "roof"));
    assertThat(apply(repeated).getChange().getTag()).isEmpty();
    assertThat(pool.items()).containsExactly("yard", "gate", "roof");
  }

  @Test
  void aListSharesTheBytesOfItsPiecesAlsoAfterTheyWereComparedAndSent() {
    PoolRecord.Builder record =
        PoolRecord.newBuilder()
            .setName("piece")
            .setIndex(1)
            .setTimestamp(1)
            .addNames("door")
            .addData("5 €")
            .addHolders(0)
            .addEpochs(0);
    PoolTable table = PoolTable.of(List.of(new Pool(record.build())));
    ItemList list = Pieces.join(List.of("piece"), table).orElseThrow();

    PoolTable copy = PoolCodec.INSTANCE.decode(PoolCodec.INSTANCE.encode(table));
    assertThat(table).isEqualTo(copy).hasSameHashCodeAs(copy);

    assertThat(list.data("door")).isEqualTo("5 €");
    assertThat(list.duplicates(table.merge(copy).value().pool("piece").record())).isFalse();
    assertThat(list.duplicates(copy.pool("piece").record())).isTrue();
  }
}
