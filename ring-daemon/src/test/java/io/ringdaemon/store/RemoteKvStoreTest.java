package io.ringdaemon.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.VirtualClient;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The shell of stores that hold whole values, at moments that no real backend can be brought to.
 */
class RemoteKvStoreTest extends RemoteStoreContract {
  private final VirtualTime time = new VirtualTime(5);
  private final MemoryBackend backend = new MemoryBackend(time);

  @Override
  protected Client client(String name) {
    VirtualTime.Node node = time.node();
    RemoteKvStore store =
        new RemoteKvStore(node.world(), backend, RemoteKvStore.Settings.DEFAULTS, Metrics.noop());
    VirtualClient client = new VirtualClient(time, node, store, VirtualClient.Line.NONE);
    client.on(() -> store.get(KEY));
    until("it is connected", () -> store.trouble(KEY.name()).isEmpty());
    return client;
  }

  @Override
  protected void until(String what, BooleanSupplier condition) {
    time.runUntil(Duration.ofMinutes(2), condition);
  }

  @Override
  protected <T> T on(Client client, Supplier<T> work) {
    return ((VirtualClient) client).on(work);
  }

  @Override
  protected OptionalInt largestValue() {
    return OptionalInt.of(backend.largestValue());
  }

  @ParameterizedTest
  @CsvSource({"500, 1, true", "500, 1, false", "1, 500, true"})
  void aLateAnswerOrEventBringsNoRemovedEntryBack(int answer, int event, boolean removesItself) {
    Follower writer = new Follower("writer");
    Follower remover = removesItself ? writer : new Follower("remover");
    time.runFor(Duration.ofSeconds(1));
    backend.answerDelay = Duration.ofMillis(answer);
    backend.watchDelay = Duration.ofMillis(event);
    var added = writer.add("a", 1);
    time.runFor(Duration.ofMillis(100));
    assertThat(writer.seen()).containsKey("a");
    backend.answerDelay = Duration.ofMillis(1);
    on(remover.client, () -> remover.map.remove("a"));
    for (int step = 0; step < 100; step++) {
      time.runFor(Duration.ofMillis(10));
      assertThat(writer.seen()).isEmpty();
    }
    assertThat(added).isCompletedWithValue(Optional.of(1));
    var _ = writer.add("a", 2);
    until("it can be added again", () -> remover.seen().equals(Map.of("a", 2)));
  }

  private CompletableFuture<RingDesc> put(Client client, String id, long... tokens) {
    return on(
        client,
        () ->
            client
                .store()
                .cas(
                    KEY,
                    ring ->
                        ring.with(
                            InstanceDesc.of(id, id + ":80", "")
                                .withState(InstanceState.ACTIVE)
                                .withTokens(Tokens.of(tokens))
                                .withTimestamp(ring.timestampFor(id, client.world().now()), 1)))
                .toCompletableFuture());
  }

  private RingDesc written(CompletableFuture<RingDesc> write) {
    until("it is written", write::isDone);
    return write.join();
  }

  private RingDesc seen(Client client) {
    return on(client, () -> client.store().get(KEY));
  }

  @Test
  void aChangeCancelledWhileTheStoreIsDownIsNeverWritten() {
    Client one = client("one");
    written(put(one, "a"));
    int before = backend.writes;
    backend.fail();
    CompletableFuture<RingDesc> unwanted = put(one, "b");
    time.runFor(Duration.ofSeconds(1));
    unwanted.cancel(true);
    backend.down = false;
    time.runFor(Duration.ofSeconds(30));
    assertThat(backend.writes).isEqualTo(before);
    assertThat(seen(one).instance("b")).isEmpty();
  }

  @Test
  void manyThatLostTheStoreAskSeldomAndComeBackApart() {
    List<Client> clients = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      clients.add(client("c" + i));
    }
    backend.fail();
    List<CompletableFuture<RingDesc>> writes =
        clients.stream().map(client -> put(client, "i")).toList();
    time.runFor(Duration.ofMinutes(2));
    assertThat(writes).as("given up").allMatch(CompletableFuture::isCompletedExceptionally);
    int before = backend.requests.size();
    time.runFor(Duration.ofMinutes(1));
    double each = (backend.requests.size() - before) / 60.0 / clients.size();
    assertThat(each).as("requests a second and client in a long outage").isLessThan(0.5);
    long back = time.nanoTime();
    backend.down = false;
    time.runFor(Duration.ofSeconds(10));
    long busiest =
        backend.requests.stream()
            .filter(at -> at >= back)
            .collect(
                java.util.stream.Collectors.groupingBy(
                    at -> (at - back) / 100_000_000, java.util.stream.Collectors.counting()))
            .values()
            .stream()
            .mapToLong(Long::longValue)
            .max()
            .orElse(0);
    assertThat(busiest).as("requests in the busiest tenth of a second").isLessThan(25);
    clients.forEach(
        client -> assertThat(client.store().trouble(KEY.name())).as("all are back").isEmpty());
  }

  @Test
  void afterALongOutageAShortOneIsOverAsSoonAsTheStoreAnswers() {
    Client one = client("one");
    Client two = client("two");
    backend.fail();
    time.runFor(Duration.ofMinutes(2));
    backend.down = false;
    written(put(one, "a"));
    until("it is seen", () -> seen(two).instance("a").isPresent());
    backend.fail();
    backend.down = false;
    written(put(one, "b"));
    time.runUntil(Duration.ofSeconds(1), () -> seen(two).instance("b").isPresent());
  }

  @Test
  void aRefusedWriteIsReportedUntilOneIsTaken() {
    Client one = client("one");
    backend.refusesWrites = true;
    CompletableFuture<RingDesc> write = put(one, "a");
    until("it is reported", () -> one.store().trouble(KEY.name()).isPresent());
    assertThat(one.store().trouble(KEY.name()).orElseThrow().text()).contains("not permitted");
    backend.refusesWrites = false;
    written(write);
    assertThat(one.store().trouble(KEY.name())).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"FULL", "REFUSED", "UNREACHABLE"})
  void readsDoNotHideAFailedWriteAndItsWarningEndsWithoutAnother(StoreException.Reason reason) {
    Client one = client("one");
    backend.refusesWrites = true;
    backend.refusal = reason;
    until("it has failed", put(one, "a")::isCompletedExceptionally);
    for (int step = 0; step < 600; step++) {
      time.runFor(Duration.ofMillis(100));
      assertThat(one.store().trouble(KEY.name())).isPresent();
    }
    backend.refusesWrites = false;
    time.runFor(Duration.ofSeconds(6));
    assertThat(one.store().trouble(KEY.name())).isEmpty();
    assertThat(backend.writes).isZero();
  }

  @Test
  void aMapFollowsARestoreThatRaisesTheRevision() {
    Follower one = new Follower("one");
    done(one.add("a", 1));
    Runnable restore = backend.backup();
    done(one.add("a", 1));
    restore.run();
    until("the old value is back", () -> one.seen().equals(Map.of("a", 1)));
  }

  @Test
  void aRestoreIsNotedOnceTheStoreTakesWritesAndEndsEverywhereWithItsKey() {
    Client one = client("one");
    Client two = client("two");
    StoreNote first = on(one, () -> ((RemoteKvStore) one.store()).restoreNote("ring"));
    StoreNote second = on(two, () -> ((RemoteKvStore) two.store()).restoreNote("ring"));
    backend.refusesWrites = true;
    on(
        one,
        () -> {
          first.add("jobs", one.world().now());
          first.add("locks", one.world().now());
          return "";
        });
    time.runFor(Duration.ofMinutes(1));
    assertThat(first.lines()).containsOnlyKeys("jobs", "locks");
    backend.refusesWrites = false;
    until("the other host has it", () -> second.lines().equals(first.lines()));
    time.runFor(Duration.ofSeconds(1));
    backend.delete("ring/restored");
    until("it has ended", () -> first.lines().isEmpty() && second.lines().isEmpty());
  }

  @Test
  void aKeyIsHealthyAgainSoonAfterAFailedWriteThatIsNotRepeated() {
    Client one = client("one");
    backend.down = true; // its watch notices nothing
    CompletableFuture<RingDesc> write = put(one, "a");
    until("it is reported", () -> one.store().trouble(KEY.name()).isPresent());
    write.cancel(true);
    backend.down = false;
    time.runFor(Duration.ofSeconds(1));
    assertThat(one.store().trouble(KEY.name())).isEmpty();
  }

  @Test
  void ofTooManyChangesTheLastAreRefusedAtOnce() {
    Client one = client("one");
    List<CompletableFuture<RingDesc>> changes = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      changes.add(put(one, "i" + i));
    }
    assertThat(changes.stream().filter(CompletableFuture::isCompletedExceptionally)).hasSize(44);
    assertThat(changes.subList(256, 300)).allMatch(CompletableFuture::isCompletedExceptionally);
  }

  @Test
  void changesThatWaitAreWrittenTogether() {
    Client one = client("one");
    List<CompletableFuture<RingDesc>> changes = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      changes.add(put(one, "i" + i));
    }
    changes.forEach(this::written);
    assertThat(seen(one).instances()).hasSize(100);
    assertThat(backend.writes).isEqualTo(2);
  }

  @Test
  void aWatchThatOnlyLooksAliveIsFoundOut() {
    Client one = client("one");
    Client two = client("two");
    backend.deaf = true;
    written(put(one, "a"));
    until("it is seen all the same", () -> seen(two).instance("a").isPresent());
    backend.deaf = false;
    written(put(one, "b"));
    until("a new watch works", () -> seen(two).instance("b").isPresent());
  }

  @Test
  void aWatchThatHasDiedIsReplacedAsSoonAsAChangeWasMissed() {
    Client one = client("one");
    Client two = client("two");
    backend.loseWatches();
    written(put(one, "a"));
    until("it is seen all the same", () -> seen(two).instance("a").isPresent());

    written(put(one, "b"));

    time.runUntil(Duration.ofSeconds(1), () -> seen(two).instance("b").isPresent());
  }

  @Test
  void aWatchThatDiedInAnOutageIsReplacedWhenThatIsOver() {
    Client one = client("one");
    Client two = client("two");
    backend.loseWatches();
    backend.down = true;
    time.runFor(Duration.ofMinutes(1));
    backend.down = false;
    until("it is over", () -> two.store().trouble(KEY.name()).isEmpty());

    written(put(one, "a"));

    time.runUntil(Duration.ofSeconds(1), () -> seen(two).instance("a").isPresent());
  }

  @Test
  void aWatchThatIsReplacedOrStoppedIsCancelled() {
    Client one = client("one");
    Client two = client("two");
    for (String id : List.of("a", "b", "c")) {
      backend.deaf = true;
      written(put(one, id));
      until("it is seen all the same", () -> seen(two).instance(id).isPresent());
      backend.deaf = false;
    }
    assertThat(backend.watches()).isEqualTo(2);

    on(
        two,
        () -> {
          ((RemoteKvStore) two.store()).stop();
          return "";
        });
    int before = backend.requests.size();
    on(
        one,
        () -> {
          ((RemoteKvStore) one.store()).stop();
          return "";
        });
    time.runFor(Duration.ofMinutes(1));

    assertThat(backend.watches()).isZero();
    assertThat(backend.requests).as("nothing is read any more").hasSize(before);
    assertThat(((VirtualTime.Node) one.world().loop()).waiting()).as("timers").isZero();
  }

  @Test
  void aShortFailureDelaysAWriteOnlyBrieflyAlsoAfterALongOutage() {
    Client one = client("one");
    backend.down = true;
    CompletableFuture<RingDesc> givenUp = put(one, "a");
    until("it is given up", givenUp::isCompletedExceptionally);
    backend.down = false;
    written(put(one, "b"));

    backend.down = true;
    CompletableFuture<RingDesc> write = put(one, "c");
    time.runFor(Duration.ofMillis(20));
    backend.down = false;

    time.runUntil(Duration.ofMillis(500), write::isDone);
  }

  @Test
  @Tag("slow")
  void manyWhoWriteAtTheSameTimeAreNotSlowerEachTime() {
    List<Client> clients = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      clients.add(client("c" + i));
    }
    for (int round = 0; round < 30; round++) {
      String id = "i" + round;
      List<CompletableFuture<RingDesc>> writes =
          clients.stream().map(client -> put(client, id + client.hashCode())).toList();

      time.runUntil(
          Duration.ofSeconds(1), () -> writes.stream().allMatch(CompletableFuture::isDone));
    }
  }

  @Test
  void aStoreThatSendsChangesIsNotAskedBesides() {
    Client one = client("one");
    client("two");
    int before = backend.requests.size();
    for (int i = 0; i < 60; i++) {
      written(put(one, "i" + i));
      time.runFor(Duration.ofSeconds(1));
    }

    assertThat(backend.requests.size() - before).isEqualTo(60);
  }

  @Test
  void callersShareReadsButNoneGetsAnAnswerFromBeforeItsCall() {
    Client writer = client("writer");
    Client reader = client("reader");
    backend.deaf = true;
    backend.answerDelay = Duration.ofMillis(500);
    var early = on(reader, () -> reader.store().latest(KEY).toCompletableFuture());
    time.runFor(Duration.ofMillis(10));
    backend.answerDelay = Duration.ofMillis(1);
    written(put(writer, "a"));
    int before = backend.requests.size();

    List<CompletableFuture<RingDesc>> late = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      late.add(on(reader, () -> reader.store().latest(KEY).toCompletableFuture()));
    }
    assertThat(early).isNotDone();
    until("all are answered", () -> late.stream().allMatch(CompletableFuture::isDone));

    assertThat(early.join().content()).isEmpty();
    assertThat(late).allSatisfy(it -> assertThat(it.join().content()).containsExactly("a"));
    assertThat(backend.requests.size() - before).isEqualTo(1);
  }

  @Test
  void anUnchangedValueIsConfirmedWithoutBeingRead() {
    Client one = client("one");
    written(put(one, "a"));
    backend.largestRead = 0;
    int before = backend.requests.size();

    var current = awaitCurrent(one);
    until("it is confirmed", current::isDone);

    assertThat(current).isCompleted();
    assertThat(backend.requests).hasSize(before + 1);
    assertThat(backend.largestRead).isZero();
  }

  @Test
  void aConfirmationOutlastsAnElectionAndBringsWhatWasMissed() {
    Client one = client("one");
    written(put(one, "a"));
    backend.deaf = true;
    written(put(client("two"), "b"));
    backend.down = true;

    var current = awaitCurrent(one);
    time.runFor(Duration.ofSeconds(6));
    backend.down = false;
    until("it is confirmed", current::isDone);

    assertThat(current).isCompleted();
    assertThat(seen(one).content()).containsExactly("a", "b");
  }

  @Test
  void aConfirmationFailsInTimeAlthoughItsRequestHangs() {
    Client one = client("one");
    backend.answerDelay = Duration.ofMinutes(1);

    var current = awaitCurrent(one);
    time.runFor(Duration.ofMillis(7_001));

    assertThat(current).isCompletedExceptionally();
    assertThat(((RemoteKvStore) one.store()).age(KEY.name()).orElseThrow())
        .isGreaterThan(Duration.ofSeconds(7));
  }

  private CompletableFuture<Void> awaitCurrent(Client client) {
    return on(
        client,
        () ->
            ((RemoteKvStore) client.store())
                .awaitCurrent(KEY, Duration.ofSeconds(7))
                .toCompletableFuture());
  }

  @Test
  void aValueThatIsReadAgainIsNotDecodedAgain() {
    Client one = client("one");
    List<String> calls = new ArrayList<>();
    var observer =
        new RemoteKvStore.Observer() {
          @Override
          public boolean onState(Mergeable<?> stored, long revision) {
            calls.add("state");
            return false;
          }

          @Override
          public void onUnchanged() {
            calls.add("unchanged");
          }
        };
    ((VirtualTime.Node) one.world().loop())
        .enter(() -> ((RemoteKvStore) one.store()).observe(KEY.name(), observer));
    written(put(one, "a"));
    backend.revision++; // another key was written

    until("it is read again", () -> calls.size() == 2);

    assertThat(calls).containsExactly("state", "unchanged");
  }

  @Test
  void anEntryThatChangesTakesNoMoreRoomEachTime() {
    Follower one = new Follower("one");
    for (int i = 0; i < 600; i++) { // there is room for about 400 entries
      done(one.add("number", 1));
    }

    assertThat(one.seen()).containsEntry("number", 600);
    assertThat(one.map.trouble()).isEmpty();
  }

  @Test
  void whatIsWrongWithAMapIsOverWhenItsEntriesAreGone() {
    Follower one = new Follower("one");
    List<String> names = new ArrayList<>();
    for (int i = 0; i < 450; i++) {
      names.add("number-" + i);
      done(one.add(names.get(i), 1));
    }
    until("there is no room", () -> one.map.trouble().isPresent());
    names.forEach(name -> done(on(one.client, () -> one.map.remove(name).toCompletableFuture())));
    until("there is room again", () -> one.map.trouble().isEmpty());

    Key<RingDesc> foreign = new Key<>("numbers/ring", RingCodec.INSTANCE);
    KvStore store = one.client.store();
    done(
        on(
            one.client,
            () ->
                store
                    .cas(foreign, ring -> ring.with(InstanceDesc.of("a", "a:1", "")))
                    .toCompletableFuture()));
    until("it can't be read", () -> one.map.trouble().isPresent());
    done(on(one.client, () -> store.delete(foreign).toCompletableFuture()));
    until("it is gone", () -> one.map.trouble().isEmpty());
  }

  @Test
  void aStoreThatComesBackEmptyIsBelievedThoughItCountsAsFarAsBefore() {
    Client one = client("one");
    written(put(one, "a"));
    backend.replaceByAnEmptyOne();
    until("the entry is gone", () -> seen(one).instance("a").isEmpty());
    written(put(one, "b"));
    assertThat(seen(one).instance("a")).isEmpty();
    assertThat(seen(one).instance("b")).isPresent();
  }

  @Test
  void whatIsStoredHasNoTombstonesAndTheTokensOwned() {
    Client one = client("one");
    written(put(one, "a", 1, 2));
    written(put(one, "b", 2, 3));
    written(put(one, "c", 4));
    CompletableFuture<RingDesc> forgotten =
        on(one, () -> one.store().cas(KEY, ring -> ring.without("c")).toCompletableFuture());
    written(forgotten);
    CompletableFuture<Stored> read = backend.read(KEY.name()).toCompletableFuture();
    until("it is read", read::isDone);
    RingDesc ring =
        RingCodec.INSTANCE.decode(StoredForm.decompress(read.join().bytes().orElseThrow()));
    assertThat(ring.content()).containsExactly("a", "b");
    assertThat(ring.instance("a").orElseThrow().tokens()).isEqualTo(Tokens.of(1, 2));
    assertThat(ring.instance("b").orElseThrow().tokens()).isEqualTo(Tokens.of(3));
    assertThat(seen(one).entry("c")).as("remembered here").isPresent();
  }

  @Test
  void aRefusedWriteToAMapIsReportedUntilOneIsTaken() {
    Follower one = new Follower("one");
    backend.refusesWrites = true;
    until("it is refused", one.add("a", 1)::isCompletedExceptionally);
    time.runFor(Duration.ofMinutes(1));
    assertThat(one.map.trouble().orElseThrow().text()).contains("not permitted");
    backend.refusesWrites = false;
    done(one.add("a", 1));
    assertThat(one.map.trouble()).isEmpty();
  }

  @Test
  void aMapIsHealthyAgainSoonAfterAFailedWrite() {
    Follower one = new Follower("one");
    done(one.add("a", 1));
    backend.down = true; // its watch notices nothing
    until("it has failed", one.add("b", 1)::isCompletedExceptionally);
    assertThat(one.map.trouble()).isPresent();
    backend.down = false;
    time.runFor(Duration.ofSeconds(1));
    assertThat(one.map.trouble()).isEmpty();
  }

  @Test
  void theWatchOfAMapIsReplacedWhenItMissedAnAdditionAChangeOrARemoval() {
    Follower one = new Follower("one");
    Follower two = new Follower("two");
    done(one.add("probe", 1));
    List<Supplier<CompletableFuture<?>>> changes =
        List.of(
            () -> one.add("a", 1),
            () -> one.add("a", 1),
            () -> on(one.client, () -> one.map.remove("a").toCompletableFuture()));
    for (Supplier<CompletableFuture<?>> missed : changes) {
      backend.loseWatches();
      done(missed.get());
      until("it is seen all the same", () -> two.seen().equals(one.seen()));

      done(one.add("probe", 1));
      time.runUntil(Duration.ofSeconds(1), () -> two.seen().equals(one.seen()));
    }
  }

  @Test
  void changesThatArriveWhileANodeIsBusyAreAllApplied() {
    Follower one = new Follower("one");
    Follower two = new Follower("two");
    time.runFor(Duration.ofMillis(100));
    ((VirtualTime.Node) two.client.world().loop()).freeze(Duration.ofSeconds(1));
    for (String name : List.of("a", "b", "a")) {
      done(one.add(name, 1));
      written(put(one.client, name + backend.writes));
    }
    time.runFor(Duration.ofSeconds(1));

    assertThat(two.seen()).isEqualTo(Map.of("a", 2, "b", 1));
    assertThat(seen(two.client).instances()).hasSize(3);
  }

  @Test
  void aStoreThatCountsFromTheStartAgainIsBelieved() {
    Follower one = new Follower("one");
    for (String name : List.of("a", "b", "c")) {
      done(one.add(name, 1));
      written(put(one.client, name));
    }
    backend.replaceByAnEmptyOne();
    backend.revision = 1;
    done(new Follower("two").add("c", 7));

    until("the map is replaced", () -> one.seen().equals(Map.of("c", 7)));
    until("the ring is empty", () -> seen(one.client).instances().isEmpty());
  }

  @Test
  void aChangeMadeBeforeTheStoreFirstAnswersIsWrittenThen() {
    Key<RingDesc> unread = new Key<>("unread", RingCodec.INSTANCE);
    Client one = client("one");
    backend.down = true;
    CompletableFuture<RingDesc> write =
        on(
            one,
            () ->
                one.store()
                    .cas(
                        unread,
                        ring -> ring.with(InstanceDesc.of("a", "a:1", "").withTimestamp(1, 1)))
                    .toCompletableFuture());
    time.runFor(Duration.ofSeconds(1));
    backend.down = false;

    assertThat(written(write).instance("a")).isPresent();
  }

  @Test
  void aChangeMadeLateInAnOutageHasAllItsAttempts() {
    Client one = client("one");
    backend.down = true;
    CompletableFuture<RingDesc> early = put(one, "early");
    time.runFor(Duration.ofSeconds(3));
    CompletableFuture<RingDesc> late = put(one, "late");
    until("the first is given up", early::isCompletedExceptionally);
    backend.down = false;

    assertThat(written(late).content()).containsExactly("late");
  }

  @Test
  void aKeyCanBeWrittenAgainWhenAForeignValueIsGone() {
    Client one = client("one");
    done(backend.write(KEY.name(), new byte[] {-1}, 0).toCompletableFuture());
    until("it is reported", () -> one.store().trouble(KEY.name()).isPresent());
    until("a change is refused", put(one, "a")::isCompletedExceptionally);

    done(backend.delete(KEY.name()).toCompletableFuture());

    until("it is over", () -> one.store().trouble(KEY.name()).isEmpty());
    written(put(one, "a"));
  }

  @ParameterizedTest
  @CsvSource({"50, 1", "300, 1", "50, 1000"})
  @Tag("slow")
  void aFarWriterGetsTurnsBesideOneThatNeverPauses(int distance, int watchDelay) {
    Client near = client("near");
    Client far = client("far");
    backend.distance = () -> Duration.ofMillis(far.world().loop().inside() ? distance : 0);
    backend.watchDelay = Duration.ofMillis(watchDelay);
    for (Client each : List.of(near, far)) {
      each.world().loop().execute(() -> ((RemoteKvStore) each.store()).takeTurns(KEY));
    }

    for (int round = 0; round < 5; round++) {
      var slow = put(far, "far", round);
      while (!slow.isDone()) {
        written(put(near, "near", 100L + backend.writes));
      }
      assertThat(slow).isCompleted();
    }
  }
}
