package io.ringdaemon.daemon.peers;

import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.http.Router;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reports the findings of the {@link StorePeers} of all rings. Any thread. */
public record StorePeerWarnings(List<StorePeers> rings) implements Feature {
  @Override
  public Optional<Summary> summary() {
    List<Finding> problems = rings.stream().flatMap(peers -> peers.findings().stream()).toList();

    return problems.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Peers", "/docs/peers.md", problems));
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null);
  }
}
