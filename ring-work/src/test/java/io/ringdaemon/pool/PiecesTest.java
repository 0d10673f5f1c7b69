package io.ringdaemon.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.kv.InMemoryKvStore;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.proto.PoolResult.Decision;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.internal.ValueStore;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A table of pieces that pools have filled with 13 MiB. */
class PiecesTest {
  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node loop = time.node();
  private final KvStore store = new InMemoryKvStore(loop.world());
  private StoredTable table;
  private StoredTable pools;
  private Pieces pieces;
  private List<PoolEdit> named;

  @BeforeEach
  void fill() {
    table = open("pieces");
    pools = open("pools");
    pieces = new Pieces(loop.world(), table, pools);
    pieces.countAnew();
    named = mebibytes("named", 13);
    assertThat(store(named, false)).isEqualTo(Decision.DONE);
    var pool = PoolRecord.newBuilder().setName("p").setIndex(1).setTimestamp(1);
    named.forEach(piece -> pool.addPieces(ItemList.idOf(piece)));
    loop.enter(() -> pools.merge(new Pool(pool.build())));
  }

  private StoredTable open(String name) {
    Key<PoolTable> key = new Key<>(name, PoolCodec.INSTANCE);
    var context =
        new SharedTable.Context(
            loop.world(),
            new TableStore.Values(store, ValueStore.IN_MEMORY),
            NodeLife.UNKNOWN,
            () -> null,
            Optional::empty,
            Optional.empty());
    return new StoredTable(
        store,
        key,
        SharedTable.open(context, name, key, new NoDisk<>(PoolTable.EMPTY), () -> {}),
        new NoDisk<>(PoolTable.EMPTY));
  }

  private static List<PoolEdit> mebibytes(String name, int count) {
    String data = "x".repeat(1 << 20);
    return IntStream.range(0, count)
        .mapToObj(i -> PoolEdit.newBuilder().addItems(name + i).addData(data).build())
        .toList();
  }

  private Decision store(List<PoolEdit> more, boolean accepted) {
    return decide(() ->
        pieces.store(more.stream().collect(Collectors.toMap(ItemList::idOf, it -> it)), accepted));
  }

  private Decision upload(String pool, PoolEdit piece) {
    return decide(() -> pieces.upload(pool, piece));
  }

  private Decision decide(Supplier<CompletionStage<PoolResult>> request) {
    time.runFor(Duration.ofSeconds(1));
    List<CompletableFuture<PoolResult>> answer = new ArrayList<>();
    loop.enter(() -> answer.add(request.get().toCompletableFuture()));
    time.runUntil(Duration.ofSeconds(1), answer.get(0)::isDone);
    return answer.get(0).join().getDecision();
  }

  private boolean isStored(PoolEdit piece) {
    return !table.local().pool(ItemList.idOf(piece)).isRemoved();
  }

  @Test
  @Tag("slow")
  void uploadsThatNoPoolNamesGiveWayToLaterOnes() {
    time.runFor(Duration.ofSeconds(10));
    for (String name : List.of("refused", "aborted", "next")) {
      List<PoolEdit> upload = mebibytes(name, 4);
      upload.forEach(piece -> assertThat(store(List.of(piece), false)).isEqualTo(Decision.DONE));
      assertThat(upload).allMatch(this::isStored);
    }
    assertThat(named).allMatch(this::isStored);
    assertThat(table.local().pools()).hasSize(18);
  }

  @Test
  @Tag("slow")
  void aNewLeaderRemovesNothingYetButStoresAcceptedEdits() {
    List<PoolEdit> unknown = mebibytes("unknown", 5);
    assertThat(store(unknown, false)).isEqualTo(Decision.DONE);
    assertThat(store(mebibytes("upload", 1), false)).isEqualTo(Decision.WAIT);
    assertThat(store(mebibytes("removed", 1), true)).isEqualTo(Decision.DONE);
    assertThat(unknown).allMatch(this::isStored);
  }

  @Test
  @Tag("slow")
  void aSlowUploadKeepsItsPiecesAndASecondOneWaitsForItsEnd() {
    PoolEdit first = mebibytes("first", 1).get(0);
    upload("slow", first);
    for (int i = 0; i < 50; i++) {
      PoolEdit next = PoolEdit.newBuilder().addItems("item" + i).build();
      assertThat(upload("slow", next)).isEqualTo(Decision.DONE);
      assertThat(upload("second", next)).isEqualTo(Decision.WAIT);
      loop.enter(() -> pieces.sweep(true));
    }
    assertThat(isStored(first)).isTrue();

    time.runFor(Duration.ofSeconds(10));
    assertThat(upload("second", first)).isEqualTo(Decision.DONE);
  }
}
