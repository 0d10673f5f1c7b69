package io.ringdaemon.time.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.time.VirtualTime;
import io.ringdaemon.time.internal.ClockReading.Basis;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Offsets are in days from the true time. */
class TrustedClockTest {
  private static final long DAY = 86_400;

  private final VirtualTime time = new VirtualTime(1);
  private final VirtualTime.Node host = time.node();
  private Optional<ClockStore.Saved> saved = Optional.empty();
  private TrustedClock clock = new TrustedClock(host.world(), ClockStore.NONE);

  private void boot(long days) {
    host.skew(Duration.ofDays(days));
    clock = new TrustedClock(host.world(), new ClockStore(saved, it -> saved = Optional.of(it)));
    clock.tick(true);
  }

  private void jump(long days) {
    host.skew(Duration.ofDays(days));
    clock.tick(true);
  }

  private long date(long days) {
    return time.now().getEpochSecond() + days * DAY;
  }

  private void hear(String node, long days, Basis basis) {
    clock.heard(node, new ClockReading(date(days), 0, basis, false));
    clock.tick(true);
  }

  private long trusted() {
    return Math.round((clock.instant().getEpochSecond() - date(0)) / (double) DAY);
  }

  private void runWithAPeer() {
    boot(0);
    hear("peer", 0, Basis.UNCHECKED);
  }

  @ParameterizedTest
  @ValueSource(ints = {12, -12, 9_000, -9_000})
  void aJumpIsIgnoredBeforeAnyTickNoticesIt(int hours) {
    runWithAPeer();
    host.skew(Duration.ofHours(hours));
    assertThat(clock.instant()).isEqualTo(time.now());
    assertThat(clock.trouble()).isPresent();
    assertThat(clock.reading().time()).isEqualTo(date(0));
    host.skew(Duration.ZERO);
    assertThat(clock.trouble()).isEmpty();
  }

  @Test
  void aPeerWithAnUncheckedClockThatJumpsLosesTheTie() {
    runWithAPeer();
    hear("peer", 365, Basis.UNCHECKED);
    assertThat(trusted()).isZero();
    assertThat(clock.trouble()).isEmpty();
  }

  @Test
  void aPeersClockIsKnownApartFromItsTime() {
    clock.heard("peer", new ClockReading(date(0), DAY, Basis.CONFIRMED, false));
    assertThat(clock.clockAhead("peer")).hasValue(DAY);
    assertThat(clock.timeAhead("peer")).hasValue(0);
  }

  @ParameterizedTest
  @CsvSource({
    // the basis of the earlier time, that of the later one, whether the later one wins
    "UNCHECKED, UNCHECKED, true",
    "UNCHECKED, GUESSED, false",
    "USED, UNCHECKED, false",
    "SAVED, UNCHECKED, false",
    "SAVED, USED, true",
    "CONFIRMED, USED, false",
    "CONFIRMED, SAVED, true",
    "CONFIRMED, CONFIRMED, true"
  })
  void theLaterTimeWinsATieUnlessItsBasisIsWeak(Basis earlier, Basis later, boolean laterWins) {
    boot(-20_000);
    hear("a", 0, earlier);
    hear("b", 3, later);
    assertThat(trusted()).isEqualTo(laterWins ? 3 : 0);
  }

  @Test
  void aBootWithoutAClockGoesOnFromTheSavedTimeUntilTheClockIsSet() {
    runWithAPeer();
    time.runFor(Duration.ofDays(30));
    boot(-20_000);
    assertThat(trusted()).isEqualTo(-30);
    assertThat(clock.trouble()).as("it may lead").isEmpty();
    assertThat(clock.warnings()).singleElement().asString().contains("behind", "Epochs will fall");
    jump(0);
    assertThat(trusted()).isZero();
    assertThat(clock.warnings()).isEmpty();
  }

  @Test
  void hostsThatBootedWithoutAClockOutvoteNobody() {
    clock.heard("a", new ClockReading(date(0), -365 * DAY, Basis.GUESSED, true));
    clock.heard("b", new ClockReading(date(0), -365 * DAY, Basis.GUESSED, true));
    assertThat(trusted()).isZero();
  }

  @Test
  void aJumpIsRememberedUntilTheSavedTimeIsRemoved() {
    runWithAPeer();
    jump(365);
    boot(365);
    assertThat(trusted()).isZero();
    assertThat(clock.warnings()).singleElement().asString().contains("365 days ahead", "remove");
    saved = Optional.empty();
    boot(365);
    assertThat(trusted()).isEqualTo(365);
    assertThat(clock.warnings()).isEmpty();
  }

  @Test
  void aTimeIsSavedOnlyOnceSomethingSpeaksForIt() {
    boot(365);
    clock.onEpoch(date(0));
    clock.tick(true);
    assertThat(saved).isEmpty();
    clock.onEpoch(date(365));
    clock.tick(true);
    assertThat(saved).contains(new ClockStore.Saved(date(365), 0));
  }

  @ParameterizedTest
  @CsvSource({"false, 3, 3", "false, -3, 0", "true, 3, 0"})
  void onlyANodeThatNeverHadPeersAcceptsAJumpAhead(boolean hadPeers, long jump, long expected) {
    jump(jump);
    time.runFor(Duration.ofMinutes(9));
    clock.tick(hadPeers);
    assertThat(trusted()).isZero();
    time.runFor(Duration.ofMinutes(1));
    clock.tick(hadPeers);
    assertThat(trusted()).isEqualTo(expected);
  }

  @Test
  void aSleepThatTheHostKnowsOfIsNoJump() {
    AtomicLong slept = new AtomicLong();
    clock = new TrustedClock(host.world(), new ClockStore(saved, any -> {}, slept::get));
    hear("peer", 0, Basis.UNCHECKED);

    host.skew(Duration.ofDays(2));
    slept.set(Duration.ofDays(2).toNanos());

    assertThat(trusted()).isEqualTo(2);
    clock.tick(true);
    assertThat(trusted()).isEqualTo(2);
    assertThat(clock.warnings()).isEmpty();
    assertThat(clock.trouble()).isEmpty();
  }
}
