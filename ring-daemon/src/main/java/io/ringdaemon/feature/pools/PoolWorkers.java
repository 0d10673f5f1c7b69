package io.ringdaemon.feature.pools;

import io.ringdaemon.feature.workers.WorkerKind;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.PoolLimits;
import io.ringdaemon.web.api.JsonBody;
import io.ringdaemon.web.http.HttpProblem;
import java.util.List;

/** The workers of pools. */
public record PoolWorkers() implements WorkerKind {
  @Override
  public PoolKind poolKind() {
    return PoolKind.POOL;
  }

  @Override
  public String noun() {
    return "worker";
  }

  @Override
  public List<String> extraFields() {
    return List.of();
  }

  @Override
  public void checkName(String name) {
    if (!PoolLimits.isPoolName(name)) {
      throw HttpProblem.invalidParameter(
          "pool",
          "Invalid name \"%s\" for a pool: use 1 to 128 letters, digits and _ . @ : -, beginning with a letter, digit or _."
              .formatted(JsonBody.shown(name)));
    }
  }

  @Override
  public HttpProblem notFound(String shown) {
    return HttpProblem.notFound(
            "There is no pool %s. \"ring-daemon pool\" lists all.".formatted(shown))
        .ofType("unknown-pool");
  }
}
