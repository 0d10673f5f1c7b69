package io.ringdaemon.feature.elections;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.feature.workers.WorkerKind;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.web.api.JsonBody;
import io.ringdaemon.web.http.HttpProblem;
import java.util.List;

/**
 * The candidates of elections. An election is named like a ring, because a candidate may name its
 * instance in the ring of that name.
 */
public record Candidates() implements WorkerKind {
  @Override
  public PoolKind poolKind() {
    return PoolKind.ELECTION;
  }

  @Override
  public String noun() {
    return "candidate";
  }

  @Override
  public List<String> extraFields() {
    return List.of("instance");
  }

  @Override
  public void checkName(String name) {
    if (!DaemonConfig.RING.matcher(name).matches()) {
      throw HttpProblem.invalidParameter(
          "election",
          "Invalid name \"%s\" for an election: use 1 to 128 letters, digits, dots, dashes and underscores, beginning and ending with a letter or digit."
              .formatted(JsonBody.shown(name)));
    }
  }

  @Override
  public HttpProblem notFound(String shown) {
    return HttpProblem.notFound(
            "There is no election %s, because it has no candidate.".formatted(shown))
        .ofType("unknown-election");
  }
}
