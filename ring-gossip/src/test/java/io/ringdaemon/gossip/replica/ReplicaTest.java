package io.ringdaemon.gossip.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.gossip.replica.Directive.BroadcastSoon;
import io.ringdaemon.gossip.replica.Directive.NotifyWatchers;
import io.ringdaemon.gossip.replica.Directive.RefusedDates;
import io.ringdaemon.gossip.replica.Directive.Send;
import io.ringdaemon.gossip.replica.Message.Updates;
import io.ringdaemon.gossip.replica.Replica.EventTime;
import io.ringdaemon.kv.Key;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReplicaTest {
  private static final Key<RingDesc> KEY = new Key<>("collectors/r", RingCodec.INSTANCE);
  private static final Instant NOW = Instant.ofEpochSecond(1_000);
  private static final NodeLife PEER = new NodeLife("p", 1);
  private static final NodeLife OTHER = new NodeLife("q", 1);

  private static final EventTime AT = new EventTime(NOW, 0);

  private final Replica replica = empty();

  private static Replica empty() {
    return new Replica(
        new Replica.Retention(Duration.ofHours(1), 100),
        List.of(RingCodec.INSTANCE),
        () -> new GoneProcesses(List.of(), 0));
  }

  private static InstanceDesc entry(String id, long timestamp) {
    return InstanceDesc.of(id, id + ":80", "")
        .withState(InstanceState.ACTIVE)
        .withTokens(Tokens.of(id.hashCode() & 0xFFFF))
        .withTimestamp(timestamp, timestamp);
  }

  private List<Directive> local(InstanceDesc entry) {
    return replica.onLocalUpdate(KEY, replica.get(KEY).with(entry), NOW);
  }

  private List<Directive> broadcast() {
    return replica.broadcast(List.of(PEER), 1, 0);
  }

  private static RingDesc sent(Directive directive) {
    Updates updates = (Updates) ((Send) directive).message();
    return (RingDesc) updates.updates().get(0).value();
  }

  @Test
  void aLocalChangeNotifiesWatchersAndIsBroadcastSoon() {
    assertThat(local(entry("a", 1)))
        .containsExactly(new NotifyWatchers("collectors/r"), new BroadcastSoon());
    assertThat(sent(broadcast().get(0)).content()).containsExactly("a");
  }

  /** Two keys of locks can be larger than a frame. */
  @Test
  void evenAFewLargeEntriesTakeAMessageEach() {
    Tokens many = Tokens.ofInts(IntStream.range(0, 10_000).map(i -> (1 << 30) + i));
    local(entry("a", 1).withTokens(many));
    local(entry("b", 1).withTokens(many));
    assertThat(broadcast()).map(it -> sent(it).content().size()).containsExactly(1, 1);
  }

  @Test
  void aChangeIsBroadcastUpToTheRetransmitLimit() {
    local(entry("a", 1));
    int sends = 0;
    while (replica.queued() > 0) {
      List<Directive> out = replica.broadcast(List.of(new NodeLife("p-" + sends, 1)), 9, 0);
      sends += out.size();
      assertThat(sends).isLessThan(100);
    }
    assertThat(sends).isEqualTo(RetransmitLimit.of(9));
  }

  @Test
  void anEntryIsNotSentToPeersThatHaveIt() {
    Message news = new Updates(List.of(new Update<>(KEY, RingDesc.of(List.of(entry("n", 5))))));
    replica.onMessage(PEER, news, AT);
    assertThat(replica.broadcast(List.of(PEER, OTHER), 9, 0))
        .hasSize(1)
        .allMatch(directive -> ((Send) directive).to().equals(OTHER));
    assertThat(replica.broadcast(List.of(PEER, OTHER), 9, 0)).isEmpty();
    local(entry("n", 6).withState(InstanceState.LEAVING));
    assertThat(replica.broadcast(List.of(PEER, OTHER), 9, 0)).hasSize(2);
    Message old = new Updates(List.of(new Update<>(KEY, RingDesc.of(List.of(entry("n", 5))))));
    local(entry("n", 7));
    replica.onMessage(PEER, old, AT); // he is behind
    assertThat(replica.broadcast(List.of(PEER), 9, 0)).hasSize(1);
  }

  @Test
  void entriesThatTheirWriterSpreadsAreKeptButNotBroadcast() {
    RingDesc entries = RingDesc.of(List.of(entry("a", 1)));
    assertThat(replica.accept(KEY, entries, NOW)).containsExactly(new NotifyWatchers(KEY.name()));
    assertThat(replica.accept(KEY, entries, NOW)).isEmpty();
    assertThat(replica.get(KEY)).isEqualTo(entries);
    assertThat(broadcast()).isEmpty();
  }

  @Test
  void aBroadcastSkipsPeersThatWereSentTheEntryUntilItChangesAgain() {
    local(entry("a", 1));
    replica.sentTo(KEY.name(), List.of("a"), List.of(PEER));
    assertThat(replica.broadcast(List.of(PEER, OTHER), 9, 0))
        .extracting(directive -> ((Send) directive).to())
        .containsExactly(OTHER);
    local(entry("a", 2));
    assertThat(broadcast()).hasSize(1);
  }

  @Test
  void aNewerChangeOfTheSameEntryReplacesTheOlder() {
    local(entry("a", 1));
    local(entry("a", 2).withState(InstanceState.LEAVING));
    List<Directive> out = broadcast();
    assertThat(out).hasSize(1);
    assertThat(sent(out.get(0)).instance("a").orElseThrow().state())
        .isEqualTo(InstanceState.LEAVING);
    assertThat(((Updates) ((Send) out.get(0)).message()).updates()).hasSize(1);
  }

  @Test
  void newEntriesAreRelayedAndKnownOnesAreNot() {
    Message news = new Updates(List.of(new Update<>(KEY, RingDesc.of(List.of(entry("n", 5))))));
    assertThat(replica.onMessage(PEER, news, AT))
        .containsExactly(new NotifyWatchers("collectors/r"), new BroadcastSoon());
    assertThat(replica.onMessage(OTHER, news, AT)).isEmpty();
    local(entry("a", 1));
    assertThat(sent(replica.broadcast(List.of(new NodeLife("third", 1)), 9, 0).get(0)).content())
        .as("several changes of a key share a message")
        .containsExactly("a", "n");
  }

  @Test
  void keysAreLimitedAndRefusedOnesAreCounted() {
    for (int i = 0; i < Slots.MAX + 10; i++) {
      Key<RingDesc> key = new Key<>("k" + i, RingCodec.INSTANCE);
      Message message =
          new Updates(List.of(new Update<>(key, RingDesc.of(List.of(entry("a", 1))))));
      replica.onMessage(PEER, message, AT);
    }
    assertThat(replica.keyValues()).hasSize(Slots.MAX);
    assertThat(replica.refusedKeys()).isEqualTo(10);
    local(entry("b", 1));
    assertThat(replica.get(KEY).content()).as("keys in use are kept").containsExactly("b");
  }

  @Test
  void tombstonesAreDroppedAfterTheRetentionPeriod() {
    local(entry("a", 900));
    replica.onLocalUpdate(KEY, RingDesc.EMPTY, NOW);
    replica.purge(NOW.plus(Duration.ofMinutes(59)));
    assertThat(replica.get(KEY).tombstones()).isEqualTo(1);
    replica.purge(NOW.plus(Duration.ofMinutes(61)));
    assertThat(replica.get(KEY)).isEqualTo(RingDesc.EMPTY);
  }

  @Test
  void aDeletedKeyDoesNotReturnFromAPeerThatMissedItButCanBeWrittenAgain() {
    local(entry("a", 900));
    Message before = new Updates(List.of(new Update<>(KEY, replica.get(KEY))));
    assertThat(replica.onLocalDelete(KEY, NOW)).contains(new NotifyWatchers("collectors/r"));
    assertThat(replica.onMessage(PEER, before, AT)).isEmpty();
    assertThat(replica.get(KEY)).isEqualTo(RingDesc.EMPTY);

    Replica peer = empty();
    peer.onMessage(OTHER, before, AT);
    peer.onMessage(OTHER, ((Send) broadcast().get(0)).message(), AT);
    assertThat(peer.get(KEY)).isEqualTo(RingDesc.EMPTY);

    local(entry("b", 1_000));
    peer.onMessage(OTHER, ((Send) broadcast().get(0)).message(), AT);
    assertThat(peer.get(KEY).content()).containsExactly("b");
  }

  @Test
  void aDeletedKeyIsDroppedAfterTheRetentionPeriod() {
    local(entry("a", 900));
    replica.onLocalDelete(KEY, NOW);
    replica.purge(NOW.plus(Duration.ofMinutes(59)));
    assertThat(replica.keyValues()).hasSize(1);
    replica.purge(NOW.plus(Duration.ofMinutes(61)));
    assertThat(replica.keyValues()).isEmpty();
  }

  private List<Directive> receive(InstanceDesc entry, EventTime at) {
    Message message = new Updates(List.of(new Update<>(KEY, RingDesc.of(List.of(entry)))));
    return replica.onMessage(PEER, message, at);
  }

  @Test
  void anExpiredTombstoneThatRemovesAnInstanceIsDatedNow() {
    local(entry("a", 900));
    while (!broadcast().isEmpty()) {}
    Instant late = NOW.plus(Duration.ofHours(3));
    receive(InstanceDesc.tombstone("a", 1_000), new EventTime(late, 0));
    assertThat(replica.get(KEY).entries())
        .containsExactly(InstanceDesc.tombstone("a", late.getEpochSecond()));
    assertThat(replica.queued()).isEqualTo(1);
    assertThat(receive(InstanceDesc.tombstone("b", 1_000), new EventTime(late, 0))).isEmpty();
    assertThat(replica.get(KEY).content()).containsExactly("a");
  }

  private static final long TOO_LATE = NOW.plus(Duration.ofDays(1)).getEpochSecond() + 1;

  private static InstanceDesc ours(String id, long timestamp) {
    return entry(id, timestamp).withOrigin(new Origin(new NodeLife(id, 1), ""));
  }

  @Test
  void entriesMoreThanADayAheadAreRefusedAndOthersAccepted() {
    RingDesc sent =
        RingDesc.of(
            List.of(
                ours("a", TOO_LATE),
                ours("b", TOO_LATE - 1),
                InstanceDesc.tombstone("c", TOO_LATE)));
    Message message = new Updates(List.of(new Update<>(KEY, sent)));
    assertThat(replica.onMessage(PEER, message, AT))
        .contains(new RefusedDates(PEER, "collectors/r", List.of("a", "c")));
    assertThat(replica.get(KEY).content()).containsExactly("b");
    assertThat(replica.refusedDates()).isEqualTo(2);
  }

  @Test
  void aDeletionMoreThanADayAheadIsRefused() {
    local(entry("a", 900));
    Message deletion = new Updates(List.of(new Update<>(KEY, TOO_LATE * 1_000, RingDesc.EMPTY)));
    replica.onMessage(PEER, deletion, AT);
    assertThat(replica.get(KEY).content()).containsExactly("a");
    replica.onLocalDelete(KEY, NOW);
    assertThat(replica.get(KEY)).isEqualTo(RingDesc.EMPTY);
  }

  /** They know nothing of the deletion, and their heartbeats go on. */
  @Test
  void afterADeletionOtherProgramsRingsComeBackWithoutWhatIsOld() {
    receive(entry("dead", 990), AT);
    replica.onLocalDelete(KEY, NOW);
    RingDesc theirs = RingDesc.of(List.of(entry("alive", 1_001), entry("dead", 990)));
    Update<RingDesc> update = replica.inGeneration(new Update<>(KEY, theirs));
    replica.onMessage(PEER, new Updates(List.of(update)), AT);
    assertThat(replica.get(KEY).content()).containsExactly("alive");
  }

  @Test
  void anInstanceOfAnotherProgramMayHaveAWrongClockAndCanBeForgotten() {
    receive(entry("foreign", 1L << 53), AT);
    assertThat(replica.get(KEY).instance("foreign")).isPresent();
    replica.onLocalUpdate(KEY, replica.get(KEY).without("foreign"), NOW);
    assertThat(replica.get(KEY).entries())
        .containsExactly(InstanceDesc.tombstone("foreign", NOW.getEpochSecond()));
    assertThat(receive(entry("foreign", 1L << 53), AT)).isEmpty();
    assertThat(replica.get(KEY).instances()).isEmpty();
  }

  @Test
  void entriesAcceptedWhileTheClockWasWrongAreCorrected() {
    Instant wrong = NOW.plus(Duration.ofDays(30));
    replica.onLocalUpdate(
        KEY,
        RingDesc.of(List.of(ours("a", wrong.getEpochSecond()), ours("b", wrong.getEpochSecond()))),
        wrong);
    receive(ours("a", 1_000), AT);
    assertThat(replica.get(KEY).instance("a").orElseThrow().timestamp()).isEqualTo(1_000);
    assertThat(replica.purge(NOW)).containsExactly(new NotifyWatchers("collectors/r"));
    assertThat(replica.get(KEY).instance("b").orElseThrow().timestamp()).isEqualTo(1_000);
    assertThat(replica.purge(NOW)).isEmpty();
  }

  @Test
  void aBeaconMeasuresItsAgeWithoutClocksAndOnlyOneIsSent() {
    assertThat(replica.beacon(PEER, 0)).isNotEmpty();
    assertThat(replica.beacon(PEER, 9_000_000_000L)).isEmpty();
    Message sent = ((Send) replica.broadcast(List.of(OTHER), 1, 70_000_000).get(0)).message();
    Replica peer = empty();
    long itsClock = 5_000_000_000_000L;
    assertThat(peer.onMessage(PEER, sent, new EventTime(NOW, itsClock)))
        .contains(new Directive.Delayed(Duration.ofMillis(70)));
    assertThat(peer.onMessage(PEER, sent, new EventTime(NOW, itsClock))).isEmpty();
    assertThat(peer.beacon(OTHER, itsClock + 9_000_000_000L)).isEmpty();
    Updates relayed =
        (Updates) ((Send) peer.broadcast(List.of(PEER), 1, itsClock + 30_000_000).get(0)).message();
    assertThat(relayed.beacons()).containsExactly(new Beacon("p", 1, 1, 100_000));
  }

  @Test
  void aBeaconDoesNotWaitForAPeerThatIsOff() {
    assertThat(replica.beacon(PEER, 0)).isNotEmpty();
    assertThat(replica.broadcast(List.of(), 0, 70_000_000)).isEmpty();

    assertThat(replica.broadcast(List.of(OTHER), 1, Duration.ofMinutes(1).toNanos())).isEmpty();
  }

  @Test
  void onlyOneOfManyBeaconsIsRelayed() {
    for (int i = 0; i < 100; i++) {
      Message sent = new Updates(List.of(), List.of(new Beacon("n" + i, 1, 1, 5)));
      replica.onMessage(PEER, sent, new EventTime(NOW, i));
    }
    Updates relayed =
        (Updates) ((Send) replica.broadcast(List.of(OTHER), 1, 1_000).get(0)).message();
    assertThat(relayed.beacons()).extracting(Beacon::node).containsExactly("n0");
  }
}
