package io.ringdaemon.lifecycle;

import static io.ringdaemon.model.InstanceState.ACTIVE;
import static io.ringdaemon.model.InstanceState.JOINING;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.internal.ProtocolLevel;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceDesc.Origin;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A host that crashed and came back with another name and the same disk. */
class RenamedHostTest {
  private static final Tokens TOKENS = Tokens.of(1, 2, 3, 4);

  private final VirtualTime time = new VirtualTime(3);
  private final SharedRing ring = new SharedRing(time);

  private void write(String id, String address) {
    write(id, address, TOKENS);
  }

  private void write(String id, String address, Tokens tokens) {
    ring.change(all ->
        all.with(
            InstanceDesc.of(id, address, "")
                .withState(ACTIVE)
                .withTokens(tokens)
                .withVersions(Map.of(InstanceDesc.RING_DAEMON, ProtocolLevel.latest().number()))
                .withOrigin(new Origin(new NodeLife(id, 1), ""))
                .withTimestamp(all.timestampFor(id, time.now()), 1)));
  }

  private Life start(String id) {
    return start(id, node -> new Liveness.Report(Liveness.State.UNKNOWN, Instant.EPOCH));
  }

  private Life start(String id, Liveness liveness) {
    Life.Disk disk = new Life.Disk();
    disk.tokens = Optional.of(TOKENS);
    return new Life(time, ring, id, disk, liveness, config -> config);
  }

  @Test
  void itsOldEntryIsReplacedEvenIfItArrivesAfterTheRegistration() {
    Life life = start("new");
    life.runUntil(JOINING);
    write("a-former-name", "new:80");
    life.runUntil(ACTIVE);

    assertThat(ring.value().instance("a-former-name")).isEmpty();
    assertThat(life.present().tokens()).isEqualTo(TOKENS);
    assertThat(life.journal).anyMatch(line -> line.contains("takes the place of a-former-name"));
  }

  @Test
  void anotherHostWithCopiedTokensStays() {
    Life life = start("new");
    life.runUntil(JOINING);
    write("another", "another:80");
    life.runUntil(ACTIVE);

    assertThat(ring.value().instance("another")).isPresent();
    assertThat(life.present().tokens().size()).isEqualTo(TOKENS.size());
    assertThat(life.present().tokens()).isNotEqualTo(TOKENS);
  }

  @Test
  void aCopyLeavesTheTokensToTheRunningOriginalEvenWithTheSameAddress() {
    write("original", "copy:80");

    Life life = start("copy", node -> new Liveness.Report(Liveness.State.ALIVE, Instant.EPOCH));
    life.runUntil(ACTIVE);

    assertThat(life.watcher.ring().instance("original").orElseThrow().owned()).isEqualTo(TOKENS);
    assertThat(life.present().tokens().size()).isEqualTo(TOKENS.size());
    assertThat(life.disk.tokens).contains(life.present().tokens());
  }

  @ParameterizedTest
  @ValueSource(strings = {"new", "third"})
  void anAddressThatSeveralInstancesShareIdentifiesNoHost(String other) {
    write("crashed", "new:80");
    write(other, "new:80", Tokens.of(5, 6, 7, 8));
    Liveness dead = node -> new Liveness.Report(Liveness.State.DEAD, Instant.EPOCH);

    new Life(time, ring, "new", new Life.Disk(), dead, config -> config).runUntil(JOINING);

    assertThat(ring.value().instance("crashed")).isPresent();
  }

  /** The mesh will tell soon whether the node of the other entry is dead. */
  @Test
  void itWaitsTwoSecondsForNewsOfTheNodeThatHasItsTokens() {
    write("another", "another:80");
    Life life =
        start(
            "new",
            new Liveness() {
              @Override
              public Report of(NodeLife node) {
                return Report.UNKNOWN;
              }

              @Override
              public boolean replacesHeartbeats() {
                return true;
              }
            });
    life.runFor(Duration.ofMillis(1_900));
    assertThat(life.entry()).isEmpty();
    life.runFor(Duration.ofMillis(200));
    assertThat(life.entry()).isPresent();
  }

  @Test
  void itsOldEntryIsReplacedEvenIfTheStoreFailsAtFirst() {
    Life life = start("new");
    life.runUntil(JOINING);
    write("a-former-name", "new:80");
    ring.failing = true;
    life.runFor(Duration.ofSeconds(2));
    ring.failing = false;
    life.runUntil(ACTIVE);
    assertThat(ring.value().instance("a-former-name")).isEmpty();
    assertThat(life.present().tokens()).isEqualTo(TOKENS);
  }
}
