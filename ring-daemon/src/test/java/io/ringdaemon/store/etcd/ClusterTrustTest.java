package io.ringdaemon.store.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.store.etcd.ClusterTrust.Ids;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ClusterTrustTest {
  private static final long OLD = 0xa;
  private static final long NEW = 0xb;

  private long now;
  private ClusterTrust trust = new ClusterTrust(new Ids(OLD, 0), () -> now);

  private void pass(int seconds) {
    now += Duration.ofSeconds(seconds).toNanos();
    trust.onPeersAgree();
  }

  @Test
  void theFirstIdIsThatOfMostEndpointsAlthoughAStrangerAnswersFirst() {
    trust = new ClusterTrust(Ids.UNKNOWN, () -> now);
    trust.onAnswer("stranger", NEW, true);
    trust.chooseFirst(3, false);
    trust.onAnswer("one", OLD, true);
    trust.chooseFirst(3, true);
    assertThat(trust.refusal(NEW)).isPresent();
    assertThat(trust.refusal(OLD)).isPresent();

    trust.onAnswer("two", OLD, true);
    trust.chooseFirst(3, false);
    assertThat(trust.refusal(OLD)).isEmpty();
    assertThat(trust.refusalOf("stranger")).isPresent();
    assertThat(trust.strangers()).containsOnlyKeys("stranger");
  }

  @Test
  void endpointsThatHangDelayTheFirstIdByASecond() {
    trust = new ClusterTrust(Ids.UNKNOWN, () -> now);
    trust.onAnswer("one", OLD, true);
    pass(1);
    trust.chooseFirst(3, false);

    assertThat(trust.ids()).isEqualTo(new Ids(OLD, 0));
  }

  @Test
  void aNewIdIsAcceptedAMinuteAfterTheLastConfirmedAnswerOfTheOldOne() {
    pass(100);
    trust.onAnswer("one", OLD, true);
    pass(30);
    trust.onAnswer("one", OLD, false); // a leader that hangs still renews leases
    trust.onAnswer("one", NEW, true);
    pass(29);
    assertThat(trust.refusal(NEW)).isPresent();

    pass(1);
    assertThat(trust.ids()).isEqualTo(new Ids(NEW, OLD));
    assertThat(trust.refusal(NEW)).isEmpty();
  }

  @Test
  void aRestartDoesNotShortenTheWait() {
    trust.onAnswer("one", NEW, true);
    trust.onAnswerAtPeer(OLD, Duration.ofHours(1));
    pass(59);

    assertThat(trust.refusal(NEW)).isPresent();
    assertThat(trust.silenceOf(OLD)).as("what it tells its peers").isEmpty();
  }

  @Test
  void noNewIdIsAcceptedWhileTheEndpointsDiffer() {
    trust.onAnswer("one", NEW, true);
    trust.onAnswer("two", 0xc, true);
    pass(600);
    assertThat(trust.ids().own()).isEqualTo(OLD);

    trust.onSilence("two");
    pass(1);
    assertThat(trust.ids().own()).isEqualTo(NEW);
  }

  @Test
  void nothingIsBelievedForAMinuteAfterTheFormerClusterHasAnswered() {
    trust.onAnswer("one", NEW, true);
    pass(60);
    pass(600);
    trust.onAnswer("two", OLD, true);
    pass(59);
    assertThat(trust.refusal(NEW)).get().asString().contains("former cluster a answers again");
    assertThat(trust.refusal(OLD)).isPresent();

    pass(1);
    assertThat(trust.refusal(NEW)).isEmpty();
  }

  @Test
  void anOperatorSkipsTheWaitButTheOldClusterIsStillWatched() {
    trust.onAnswer("one", OLD, true);
    pass(20);
    trust.onAnswer("one", NEW, true);
    assertThat(trust.accept(0xc)).as("mistyped").isFalse();
    assertThat(trust.accept(NEW)).isTrue();
    assertThat(trust.refusal(NEW)).isEmpty();

    pass(1);
    trust.onAnswerAtPeer(OLD, Duration.ZERO);
    assertThat(trust.refusal(NEW)).isPresent();

    assertThat(trust.accept(NEW)).as("between two that run").isTrue();
    pass(1);
    trust.onAnswerAtPeer(OLD, Duration.ZERO);
    assertThat(trust.refusal(NEW)).isEmpty();
  }

  @Test
  void aProxyThatGivesNoIdIsBelieved() {
    trust.onAnswer("proxy", ClusterTrust.NONE, true);

    assertThat(trust.refusalOf("proxy")).isEmpty();
    assertThat(trust.strangers()).isEmpty();
  }
}
