package io.ringdaemon.lock;

import static io.ringdaemon.lock.LockNodes.createAt;
import static io.ringdaemon.lock.LockNodes.createSession;
import static io.ringdaemon.lock.LockNodes.operation;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.lock.Operation.Verb;
import io.ringdaemon.table.CopyAge;
import io.ringdaemon.table.LeaderTable;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What a node brings back from its disk, and what it must not. */
class SavedLocksTest {
  private final LockNodes all = new LockNodes("a", "b");

  /** What both nodes save while the session "s" holds "key". */
  private SavedLocks held(LockCommand session) {
    all.node("a").done(session);
    all.node("a").done(operation(Verb.LOCK, "s"));
    return new SavedLocks(all.node("a").table(), new CopyAge(all.time.now(), Duration.ofDays(2)));
  }

  private static String holder(LockNodes.Node node) {
    return node.table().key("key").map(LockedKey::session).orElse("no key");
  }

  @Test
  void aLeaderWithoutAFileGrantsNothingThatIsInTheFileOfAnother() {
    LockNodes.Node b = all.restart("b", held(createAt("s", "b")));
    LockNodes.Node a = all.restart("a", SavedLocks.NONE);
    a.meetPeer();
    all.time.runFor(Duration.ofSeconds(1));
    b.meetPeer();
    assertThat(b.loaded()).as("before a leader has asked").isFalse();

    a.done(createAt("other", "a"));
    assertThat(a.done(operation(Verb.LOCK, "other")).done()).isFalse();
    assertThat(holder(a)).isEqualTo("s");
    assertThat(b.loaded()).isTrue();
  }

  @Test
  void aNodeThatStartsAloneEndsSavedSessionsOnlyAfterAMinute() {
    SavedLocks saved = held(createSession("s", Duration.ofSeconds(10)));
    all.forget("b");
    LockNodes.Node a = all.restart("a", saved);
    all.time.runFor(Duration.ofSeconds(59));
    assertThat(holder(a)).isEqualTo("s");
    all.time.runFor(Duration.ofSeconds(2));
    assertThat(holder(a)).isEmpty();
  }

  @Test
  void savedSessionsExpireAsUsualOnceAPeerIsMet() {
    LockNodes.Node a = all.restart("a", held(createSession("s", Duration.ofSeconds(10))));
    all.time.runFor(Duration.ofSeconds(1));
    assertThat(a.loaded()).as("it leads").isTrue();

    a.meetPeer();
    all.time.runFor(Duration.ofSeconds(21));

    assertThat(holder(a)).isEmpty();
  }

  @Test
  void theSessionsOfANodeThatWasOffForLongEndWithoutHarmToTheNextHolder() {
    SavedLocks saved = held(createAt("s", "b"));
    all.time.runFor(Duration.ofMinutes(2));
    LockNodes.Node a = all.node("a");
    a.done(new LockCommand.DestroySession("s"));
    a.done(createAt("next", "a"));
    a.done(operation(Verb.LOCK, "next"));

    LockNodes.Node b = all.restart("b", saved);
    b.meetPeer();
    assertThat(holder(b)).isEmpty();
    assertThat(b.table().session("s")).isEmpty();
    all.gossip();
    assertThat(holder(a)).isEqualTo("next");
  }

  @Test
  void aKeyWhoseTombstoneWasDroppedDoesNotReturn() {
    SavedLocks saved = held(createAt("s", "b"));
    long later = saved.table().index() + 1;
    LockNodes.Node b = all.restart("b", saved);
    b.merge(
        LockTable.of(
            IntStream.range(0, LeaderTable.MAX_TOMBSTONES)
                .mapToObj(
                    i -> new LockEntry(LockEntry.key("k" + i), later, new LockEntry.Removed(0)))
                .toList()));
    b.meetPeer();
    assertThat(holder(b)).isEqualTo("no key");
    assertThat(b.loaded()).isTrue();
  }
}
