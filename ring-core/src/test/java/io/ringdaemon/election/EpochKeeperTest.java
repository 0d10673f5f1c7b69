package io.ringdaemon.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class EpochKeeperTest {
  private final VirtualTime time = new VirtualTime(1);
  private final Disk disk = new Disk();

  private static final class Disk implements EpochStore {
    private OptionalLong epoch = OptionalLong.empty();

    /** Reading and writing end with this. */
    private CompletableFuture<Void> answer = CompletableFuture.completedFuture(null);

    private boolean full;

    @Override
    public CompletionStage<OptionalLong> load() {
      return answer.thenApply(now -> epoch);
    }

    @Override
    public CompletionStage<Void> save(long saved) {
      if (full) {
        return CompletableFuture.failedFuture(new IllegalStateException("disk full"));
      }
      epoch = OptionalLong.of(saved);
      return answer;
    }
  }

  private EpochKeeper start() {
    EpochKeeper keeper = new EpochKeeper(time.node().world(), disk);
    keeper.load();
    return keeper;
  }

  /** Another node may have claimed with the next epoch before this one restarted. */
  @Test
  void afterARestartTheEpochFollowingTheLastClaimIsNotUsed() {
    EpochKeeper first = start();
    long claimed = first.next(time.now().plus(Duration.ofHours(1)).getEpochSecond());
    first.claim(claimed);
    assertThat(start().next(0)).isEqualTo(claimed + 2);
  }

  @Test
  void aDiskThatDoesNotAnswerForFiveSecondsIsAProblem() {
    disk.answer = new CompletableFuture<>();
    EpochKeeper keeper = start();
    time.runFor(Duration.ofSeconds(4));
    assertThat(keeper.problem()).isEmpty();
    time.runFor(Duration.ofSeconds(1));
    assertThat(keeper.problem().orElseThrow().kind()).isEqualTo(Obstacle.Kind.EPOCH_UNREADABLE);
  }

  @Test
  void anEpochOfAnotherNodeIsKnownAfterARestart() {
    long heard = time.now().plus(Duration.ofHours(1)).getEpochSecond();
    start().onEpoch(heard);
    assertThat(start().known()).isEqualTo(heard);
  }

  @Test
  void nothingOverwritesAClaimThatASlowDiskHasNotConfirmedYet() {
    EpochKeeper keeper = start();
    disk.answer = new CompletableFuture<>();
    keeper.claim(9);
    keeper.recheck();
    keeper.onEpoch(7);
    assertThat(disk.epoch).hasValue(10);
  }

  @Test
  void aDiskThatCanBeWrittenAgainIsNoProblem() {
    EpochKeeper keeper = start();
    disk.full = true;
    assertThat(keeper.claim(7)).isCompletedExceptionally();
    assertThat(keeper.problem().orElseThrow().kind()).isEqualTo(Obstacle.Kind.EPOCH_UNWRITABLE);
    keeper.recheck();
    assertThat(keeper.problem()).isPresent();
    disk.full = false;
    keeper.recheck();
    assertThat(keeper.problem()).isEmpty();
  }

  @Test
  void aDiskThatCanBeReadAgainIsNoProblem() {
    disk.epoch = OptionalLong.of(7);
    disk.answer = CompletableFuture.failedFuture(new IllegalStateException("no such device"));
    EpochKeeper keeper = start();
    assertThat(keeper.loaded()).isFalse();
    disk.answer = CompletableFuture.completedFuture(null);
    keeper.recheck();
    assertThat(keeper.loaded()).isTrue();
    assertThat(keeper.problem()).isEmpty();
    assertThat(keeper.known()).isEqualTo(7);
  }
}
