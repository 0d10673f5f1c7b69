package io.ringdaemon.feature.drain;

import io.ringdaemon.store.etcd.EtcdMajority;
import io.ringdaemon.store.etcd.EtcdStore;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.Loop;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Says whether the stores of this daemon would keep their majorities without this host.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> one check at a time.
 */
final class StoreMajorities {
  private static final Duration LIMIT = NumberedQuestions.LIMIT.minusMillis(500);

  private final Loop loop;
  private final List<EtcdStore> etcds;
  private final boolean usesConsul;
  private CompletableFuture<Impact> checking = CompletableFuture.completedFuture(Impact.NONE);

  StoreMajorities(Loop loop, List<EtcdStore> etcds, boolean usesConsul) {
    this.loop = loop;
    this.etcds = etcds;
    this.usesConsul = usesConsul;
  }

  /** Completes on the loop, within {@link #LIMIT}. Never fails. */
  CompletionStage<Impact> check() {
    if (checking.isDone()) {
      checking =
          CompletableFuture.completedFuture(
              usesConsul
                  ? Impact.ofUnknown("If this host runs a server of Consul, Consul may need it.")
                  : Impact.NONE);
      etcds.forEach(etcd -> checking = checking.thenCombine(check(etcd), Impact::and));
    }
    if (checking.isDone()) {
      return checking;
    }
    CompletableFuture<Impact> answer = checking.copy();
    loop.after(LIMIT, () -> answer.complete(unknown("it hasn't answered in time")));
    return answer;
  }

  private CompletionStage<Impact> check(EtcdStore etcd) {
    return etcd.majority()
        .handleAsync(
            (found, failure) -> failure == null ? of(found) : unknown(Failures.message(failure)),
            loop);
  }

  private static Impact unknown(String why) {
    return Impact.ofUnknown(
        Wording.stop("This daemon can't tell whether etcd needs this host: " + why));
  }

  private static Impact of(EtcdMajority etcd) {
    if (etcd.here().isEmpty() || etcd.left() >= etcd.needed()) {
      return Impact.NONE;
    }
    String down = etcd.down().isEmpty() ? "" : " Down: %s.".formatted(Wording.names(etcd.down()));
    return Impact.ofStop(
        "etcd needs %s, and would have %d, because this host runs %s.%s"
            .formatted(
                Wording.count(etcd.needed(), "member", "members"),
                etcd.left(),
                Wording.names(etcd.here()),
                down));
  }
}
