package io.ringdaemon.feature.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.command.Result;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockKeeper;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class LeaderContactTest {
  private static final Result<LockResult> NO_LEADER = Result.refused("", LockKeeper.NO_LEADER);
  private static final Result<LockResult> DONE =
      Result.done("", new LockResult(List.of(), List.of(), LockTable.EMPTY));

  private final List<CompletableFuture<Result<LockResult>>> sent = new ArrayList<>();
  private boolean queriesEnded;
  private final LeaderContact contact =
      new LeaderContact(
          command -> {
            sent.add(new CompletableFuture<>());
            return sent.get(sent.size() - 1);
          },
          () -> queriesEnded = true);

  private CompletableFuture<Result<LockResult>> read() {
    return contact
        .read(new LockCommand.Transaction(List.of(Operation.of(Operation.Verb.GET, "key"))))
        .toCompletableFuture();
  }

  @Test
  void afterAFailedReadNoReadWaitsUntilTheLeaderAnswersAProbe() {
    var repeated = read().thenCompose(failed -> read());
    var underWay = read();
    sent.get(0).completeExceptionally(new TimeoutException());
    assertThat(repeated).isCompletedWithValue(NO_LEADER);
    assertThat(underWay).isCompletedWithValue(NO_LEADER);
    assertThat(queriesEnded).isTrue();

    contact.probe(false);
    assertThat(read()).isCompletedWithValue(NO_LEADER);
    sent.get(2).complete(DONE);
    var later = read();
    sent.get(3).complete(DONE);
    assertThat(later).isCompletedWithValue(DONE);
  }

  @Test
  void whileQueriesWaitOneProbeAtATimeLooksForACut() {
    contact.probe(false);
    assertThat(sent).isEmpty();
    contact.probe(true);
    contact.probe(true);
    assertThat(sent).hasSize(1);
    sent.get(0).complete(DONE);
    assertThat(queriesEnded).isFalse();

    contact.probe(true);
    sent.get(1).complete(NO_LEADER);
    assertThat(queriesEnded).isTrue();
    assertThat(read()).isCompletedWithValue(NO_LEADER);
  }
}
