package io.ringdaemon.store.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.store.etcd.ClusterTrust.Header;
import io.ringdaemon.store.etcd.ClusterTrust.Ids;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ClusterTrustTest {
  private static final long OLD = 0xa;
  private static final long NEW = 0xb;

  private long now;
  private ClusterTrust trust = new ClusterTrust(new Ids(OLD, 0), 0, () -> now);

  private void answer(String address, long cluster, long revision) {
    trust.onAnswer(address, new Header(cluster, revision), trust.revision());
  }

  private void pass(int seconds) {
    now += Duration.ofSeconds(seconds).toNanos();
  }

  @Test
  void theFirstIdIsThatOfMostEndpointsAlthoughAStrangerAnswersFirst() {
    trust = new ClusterTrust(Ids.UNKNOWN, 0, () -> now);
    answer("stranger", NEW, 10);
    trust.chooseFirst(3, false);
    answer("one", OLD, 10);
    trust.chooseFirst(3, true);
    assertThat(trust.refusal(NEW)).isPresent();
    assertThat(trust.refusal(OLD)).isPresent();

    answer("two", OLD, 10);
    trust.chooseFirst(3, false);
    assertThat(trust.refusal(OLD)).isEmpty();
    assertThat(trust.refusalOf("stranger")).isPresent();
    assertThat(trust.strangers()).containsOnlyKeys("stranger");
  }

  @Test
  void endpointsThatHangDelayTheFirstIdByASecond() {
    trust = new ClusterTrust(Ids.UNKNOWN, 0, () -> now);
    answer("one", OLD, 10);
    pass(1);
    trust.chooseFirst(3, false);

    assertThat(trust.ids()).isEqualTo(new Ids(OLD, 0));
  }

  @Test
  void aLowerRevisionThanBeforeTheRequestIsAnotherHistory() {
    long before = trust.revision();
    answer("one", OLD, 100);
    trust.onAnswer("slow", new Header(OLD, 99), before);
    assertThat(trust.refusalOf("slow")).as("it was asked earlier").isEmpty();

    answer("empty", OLD, 1);
    trust.onAnswer("empty", new Header(OLD, 0), trust.revision());
    assertThat(trust.refusalOf("empty")).get().asString().contains("older revision");
    assertThat(trust.strangers()).containsOnlyKeys("empty");
    assertThat(trust.successor()).isEmpty();

    answer("empty", OLD, 100);
    assertThat(trust.refusalOf("empty")).as("it has been added again").isEmpty();
  }

  @Test
  void anAcceptedRestoreTakesTheHighestRevisionOfTheEndpoints() {
    answer("one", OLD, 100);
    long before = trust.revision();
    answer("one", OLD, 50);
    answer("two", OLD, 1);
    assertThat(trust.acceptSuccessor(false)).isTrue();
    trust.onAnswer("one", new Header(OLD, 50), before);
    answer("two", OLD, 1);

    assertThat(trust.strangers()).containsOnlyKeys("two");
    assertThat(trust.ids()).isEqualTo(new Ids(OLD, 0));
  }

  @Test
  void theSilenceCountsFromTheLastConfirmedAnswerOfTheOldCluster() {
    pass(100);
    answer("one", OLD, 10);
    pass(30);
    trust.onAnswer("one", new Header(OLD, 0), 10); // a leader that hangs still renews leases
    assertThat(trust.silence()).hasSeconds(30);
  }

  @Test
  void aRestartDoesNotShortenTheWait() {
    answer("one", NEW, 10);
    trust.onAnswerAtPeer(OLD, Duration.ofHours(1));
    pass(59);
    assertThat(trust.silence()).hasSeconds(59);
    assertThat(trust.refusal(NEW)).isPresent();
    assertThat(trust.silenceOf(OLD)).as("what it tells its peers").isEmpty();
  }

  @Test
  void noNewIdIsAcceptedWhileTheEndpointsDiffer() {
    answer("one", NEW, 10);
    answer("two", 0xc, 10);
    assertThat(trust.acceptSuccessor(false)).isFalse();
    trust.onSilence("two");
    assertThat(trust.acceptSuccessor(false)).isTrue();
    assertThat(trust.ids()).isEqualTo(new Ids(NEW, OLD));
  }

  @Test
  void nothingIsBelievedForAMinuteAfterTheFormerClusterHasAnswered() {
    answer("one", NEW, 10);
    trust.acceptSuccessor(false);
    pass(600);
    answer("two", OLD, 10);
    pass(59);
    assertThat(trust.refusal(NEW)).get().asString().contains("former cluster a answers again");
    assertThat(trust.refusal(OLD)).isPresent();

    pass(1);
    assertThat(trust.refusal(NEW)).isEmpty();
  }

  @Test
  void anOperatorSkipsTheWaitButTheOldClusterIsStillWatched() {
    answer("one", OLD, 10);
    pass(20);
    answer("one", NEW, 10);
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
  void anAnswerWithoutAnIdDoesNotEndARefusal() {
    answer("proxy", OLD, 100);
    answer("proxy", OLD, 50);
    answer("proxy", ClusterTrust.NONE, 0);

    assertThat(trust.refusalOf("proxy")).isPresent();
    assertThat(trust.successor()).hasValue(OLD);
  }

  @Test
  void aProxyThatGivesNoIdIsBelieved() {
    answer("proxy", ClusterTrust.NONE, 10);

    assertThat(trust.refusalOf("proxy")).isEmpty();
    assertThat(trust.strangers()).isEmpty();
  }
}
