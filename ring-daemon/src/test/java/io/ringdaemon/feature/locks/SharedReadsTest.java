package io.ringdaemon.feature.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.command.Result;
import io.ringdaemon.lock.LockCommand;
import io.ringdaemon.lock.LockResult;
import io.ringdaemon.lock.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class SharedReadsTest {
  private final List<CompletableFuture<Result<LockResult>>> sent = new ArrayList<>();
  private final SharedReads reads =
      new SharedReads(command -> {
        sent.add(new CompletableFuture<>());
        return sent.get(sent.size() - 1);
      });

  private CompletableFuture<Result<LockResult>> read() {
    return reads
        .submit(new LockCommand.Transaction(List.of(Operation.of(Operation.Verb.GET, "key"))))
        .toCompletableFuture();
  }

  @Test
  void readsThatArriveMeanwhileShareTheNextRequest() {
    var first = read();
    var later = List.of(read(), read());
    assertThat(sent).hasSize(1);

    sent.get(0).completeExceptionally(new TimeoutException());
    assertThat(first).isCompletedExceptionally();
    assertThat(later).noneMatch(CompletableFuture::isDone);

    sent.get(1).complete(Result.refused("", "second"));
    assertThat(later).allMatch(it -> it.join().why().equals("second"));
    assertThat(sent).hasSize(2);
  }
}
