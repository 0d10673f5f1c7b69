package io.ringdaemon.pool;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringdaemon.pool.internal.Cause;
import io.ringdaemon.pool.internal.PoolEvent;
import io.ringdaemon.pool.internal.Term;
import io.ringdaemon.pool.internal.Timeline;
import io.ringdaemon.pool.internal.Timeline.Move;
import io.ringdaemon.proto.PoolCause;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolRenewal;
import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.proto.PoolTerms;
import io.ringdaemon.proto.PoolWorker;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Causes, events and bounds. The simulation compares the terms with the real work. */
class TimelineTest {
  private Policy policy = new PoolPolicy();
  private Pool pool = PoolTable.EMPTY.pool("p");
  private PoolTable others = PoolTable.EMPTY;
  private long version = 1_800_000_000_000L;

  /** Writes a version, a second after the last. */
  private void write(Consumer<PoolDraft> change) {
    version += 1_000;
    Room room = new Room(others.with(new PoolEntry(pool)), pool.name(), pool.isLarge());
    PoolDraft draft = new PoolDraft(policy, room, 1, version);
    change.accept(draft);
    draft.assign(false);
    pool = draft.build(version / 1_000);
  }

  private void apply(PoolRequest.Builder request) {
    write(draft -> draft.apply(request.build()));
  }

  private void edit(PoolEdit.Builder edit) {
    apply(PoolRequest.newBuilder().setEdit(edit));
  }

  private void list(List<String> items) {
    edit(PoolEdit.newBuilder().addAllItems(items));
  }

  /** Its host is named after its first letter. */
  private static PoolWorker.Builder worker(String id) {
    return PoolWorker.newBuilder().setId(id).setIncarnation("i").setNode("host-" + id.charAt(0));
  }

  private static PoolRequest renewal(PoolWorker.Builder worker, long seen) {
    return PoolRequest.newBuilder()
        .setRenewal(PoolRenewal.newBuilder().setWorker(worker).setSeen(seen))
        .build();
  }

  private void hire(String... ids) {
    write(draft -> {
      for (String id : ids) {
        draft.apply(renewal(worker(id), 0));
        draft.apply(renewal(worker(id), 1));
      }
    });
  }

  private void release(String item, UnaryOperator<PoolRenewal.Builder> how) {
    Grant grant = pool.grants().get(item);
    PoolRenewal.Builder renewal =
        PoolRenewal.newBuilder()
            .setWorker(pool.worker(grant.worker()).orElseThrow())
            .setSeen(1)
            .putReleased(item, grant.epoch());
    apply(PoolRequest.newBuilder().setRenewal(how.apply(renewal)));
  }

  private void release(String item) {
    release(item, renewal -> renewal);
  }

  private void fail(String item) {
    release(item, renewal -> renewal.putFailed(item, "exit code 1: hunter2"));
    write(draft -> draft.resume(item, pool.history(item).pausedAt()));
  }

  private void expire(String id) {
    write(draft -> draft.expire(pool.worker(id).orElseThrow()));
  }

  private Map<String, List<Term>> terms() {
    return pool.timeline().terms(pool.items());
  }

  private List<String> causes(String item) {
    return terms().get(item).stream().map(it -> it.worker() + " " + it.cause().word()).toList();
  }

  private List<String> events() {
    return pool.timeline().events().stream().map(PoolEvent::text).toList();
  }

  @Test
  void eachTermEndsWithItsCause() {
    list(List.of("door"));
    hire("a");
    long epoch = version;
    release("door");
    assertThat(terms().get("door"))
        .containsExactly(new Term("a", "host-a", epoch, version, Cause.FINISHED));
    fail("door");
    edit(PoolEdit.newBuilder().addItems("door").addData("{}"));
    release("door");
    edit(PoolEdit.newBuilder().setVerb(PoolEdit.Verb.RESTART).addItems("door"));
    release("door");
    write(draft -> draft.apply(renewal(worker("a").setDrained(true), 1)));
    write(draft -> draft.apply(renewal(worker("a"), 1))); // the cause is that of the recall
    release("door");
    release("door", renewal -> renewal.setWorker(worker("a").setMax(0)));
    hire("b");
    apply(PoolRequest.newBuilder().setLeave(worker("b")).setCrashed(true));
    hire("c");
    apply(PoolRequest.newBuilder().setLeave(worker("c")));
    hire("d");
    expire("d");
    hire("e");
    apply(
        PoolRequest.newBuilder()
            .setRenewal(
                PoolRenewal.newBuilder()
                    .setWorker(worker("e").setIncarnation("next"))
                    .setPrevious("i")));
    hire("f");
    edit(PoolEdit.newBuilder().setVerb(PoolEdit.Verb.RESTART).addItems("door"));
    write(draft -> draft.markStuck("door", pool.grants().get("door")));
    apply(PoolRequest.newBuilder().setEvict(worker("f")));
    expire("f");

    assertThat(causes("door"))
        .containsExactly(
            "f evicted",
            "e lease ended",
            "d lease ended",
            "c left",
            "b crashed",
            "a left",
            "a drained",
            "a restarted",
            "a data changed",
            "a failed",
            "a finished");
  }

  @Test
  void termsStayWithTheirItemsWhenTheListChanges() {
    list(List.of("door", "gate", "yard"));
    hire("a");
    release("door");
    fail("yard");
    list(List.of("yard", "new", "gate"));
    release("door");
    assertThat(terms()).containsOnlyKeys("yard");
    assertThat(causes("yard")).containsExactly("a failed");
    assertThat(events())
        .startsWith(
            "removed: the item door taken from a on host-a",
            "the list changed: 4 added (door, gate, yard, ...), 1 removed (door), 0 with other data");
  }

  @Test
  void inAPoolThatWasStoredWithoutATimelineCausesAreUnknown() {
    list(List.of("door", "yard"));
    hire("a");
    release("door");
    hire("b");
    String moving = pool.recalled().iterator().next();
    Pool ofThisRelease = pool;
    release(moving);
    assertThat(causes(moving)).startsWith("a balanced");

    pool =
        new Pool(
            ofThisRelease.record().toBuilder()
                .clearEvents()
                .clearTerms()
                .clearRecallCauses()
                .build());
    release(moving);
    assertThat(terms()).containsOnlyKeys(moving);
    assertThat(causes(moving)).containsExactly("a unknown");
  }

  @Test
  void aTimelineThatCannotBeReadIsEmptyAndThePoolGoesOn() {
    list(List.of("door"));
    hire("a");
    release("door");
    PoolRecord good = pool.record();
    PoolTerms.Builder beyondTheList =
        PoolTerms.newBuilder()
            .addWorkers("a")
            .addHosts("h")
            .addHolders(0)
            .addCauses(PoolCause.POOL_CAUSE_LEFT)
            .addEnds(2)
            .addLengths(1)
            .addSizes(1)
            .addItems(1);
    ByteString noise = ByteString.copyFromUtf8("\u000fnoise");
    for (ByteString terms : List.of(noise, beyondTheList.build().toByteString())) {
      pool =
          new Pool(
              good.toBuilder().setEvents(noise).setTerms(terms).setRecallCauses(noise).build());
      assertThat(terms()).isEmpty();
      assertThat(events()).isEmpty();
      release("door");
      assertThat(causes("door")).containsExactly("a finished");
    }
  }

  @Test
  @Tag("slow")
  void aDeadHostIsOneEventAndEachOfItsItemsNamesItsWorker() {
    list(Pool.numbers(10_000));
    hire(
        IntStream.range(0, 100)
            .mapToObj(i -> "abc".charAt(i % 3) + "-" + i)
            .toArray(String[]::new));
    Map<String, Grant> before = pool.grants();
    List<PoolWorker> dead =
        pool.workers().stream().filter(it -> it.getNode().equals("host-c")).toList();
    write(draft -> dead.forEach(it -> draft.mark(it.getId())));
    write(draft -> dead.subList(0, 20).forEach(draft::expire));
    write(draft -> dead.subList(20, 33).forEach(draft::expire));

    assertThat(events().get(0))
        .matches("lease ended: 3,300 items taken from c-.*, c-.*, c-.* and others on host-c");
    assertThat(terms())
        .hasSize(3_300)
        .allSatisfy((item, terms) ->
            assertThat(terms)
                .singleElement()
                .matches(it -> it.worker().equals(before.get(item).worker()))
                .matches(it -> it.cause() == Cause.LEASE_ENDED));
    assertThat(pool.record().getTerms().size()).isLessThan(8 << 10);
  }

  @Test
  void aFlappingItemIsOneEventWithoutSecretsAndAMassMoveGivesWayLast() {
    String camera = "rtsp://admin:hunter2@door";
    List<String> items = new ArrayList<>(Pool.numbers(9));
    items.add(camera);
    list(items);
    hire("a");
    expire("a");
    hire("b");
    for (int i = 0; i < 100; i++) {
      fail(camera);
    }
    assertThat(events())
        .hasSize(4)
        .first()
        .asString()
        .matches(
            "failed: an item was taken from b on host-b 100 times in \\d+ (s|min), most recently the item rtsp://admin:.{3}@door");
    assertThat(pool.record().getEvents().toStringUtf8()).doesNotContain("hunter2");
    assertThat(terms().get(camera)).hasSize(20);

    for (int i = 0; i < 100; i++) {
      version += 600_000;
      fail(camera);
    }
    assertThat(events()).hasSize(50).endsWith("lease ended: 10 items taken from a on host-a");
    assertThat(causes("0")).containsExactly("a lease ended");
  }

  @Test
  void anElectionHasAnEventForEachTermUnlessItsTaskKeepsEnding() {
    policy = new ElectionPolicy();
    hire("a");
    long first = version;
    apply(PoolRequest.newBuilder().setResign(first));
    hire("b");
    release(PoolKind.LEAD);
    assertThat(events())
        .containsExactly(
            "b on host-b became the leader (epoch %d)".formatted(version),
            "resigned: the term of a on host-a ended",
            "a on host-a became the leader (epoch %d)".formatted(first));

    for (int i = 0; i < 30; i++) {
      release(PoolKind.LEAD);
    }
    assertThat(events()).hasSize(5).first().asString().startsWith("a leader was elected 30 times");
  }

  @Test
  void manyElectionsShareTheRoom() {
    policy = new ElectionPolicy();
    others =
        PoolTable.of(
            IntStream.range(1, PoolLimits.MAX_ELECTIONS)
                .mapToObj(i -> PoolRecord.newBuilder().setName("e" + i).setTimestamp(1).build())
                .map(Pool::new)
                .toList());
    for (int i = 0; i < 40; i++) {
      String id = "%0128d".formatted(i);
      hire(id);
      expire(id);
    }
    assertThat(pool.record().getEvents().size()).isBetween(512, 1_024);
    assertThat(pool.record().getTerms().size()).isBetween(512, 1_034);
    assertThat(terms().get(PoolKind.LEAD).get(0).worker()).endsWith("39");
  }

  @Test
  void theTimelineGivesWayInAnEntryThatIsAlmostFull() {
    list(List.of("door"));
    TimelineDraft draft =
        new TimelineDraft(
            policy.eventKinds(), new Room(PoolTable.of(List.of(pool)), "p", false), version);
    PoolRecord bare = pool.record().toBuilder().clearEvents().build();
    assertThat(draft.addTo(bare, pool.known()).getEvents()).isNotEmpty();
    String filling = "x".repeat(PoolCodec.MAX_BYTES - bare.getSerializedSize() - 10);
    PoolRecord full = bare.toBuilder().addData(filling).build();
    assertThat(draft.addTo(full, pool.known())).isEqualTo(full);
  }

  @Test
  void whateverIsKeptOfAnItemIsItsLatestTermsWithinTheBound() {
    Random random = new Random(1);
    List<String> items = Pool.numbers(300);
    List<Move> moves = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      version -= random.nextLong(3) * random.nextLong(100_000);
      int[] positions = random.ints(1 + random.nextInt(40), 0, 300).distinct().sorted().toArray();
      Term term =
          new Term("ü" + random.nextInt(150), "h", version - 1 - i, version, Cause.of(i % 14));
      moves.add(new Move(term, positions));
    }
    for (int maxBytes = 0; maxBytes < 12_000; maxBytes += 500) {
      ByteString bytes = Timeline.encode(moves, 300, maxBytes, maxBytes / 2);
      assertThat(bytes.size()).isLessThanOrEqualTo(maxBytes);
      Map<String, List<Term>> kept =
          new Timeline(PoolRecord.newBuilder().setListed(300).setTerms(bytes).build()).terms(items);
      assertThat(kept.isEmpty()).isEqualTo(maxBytes == 0);
      kept.forEach((item, terms) ->
          assertThat(moves.stream().filter(move -> has(move, item)).map(Move::term))
              .startsWith(terms.toArray(Term[]::new)));
    }
  }

  private static boolean has(Move move, String item) {
    return Arrays.binarySearch(move.positions(), Integer.parseInt(item)) >= 0;
  }
}
