package io.ringdaemon.feature.workers;

import io.ringdaemon.pool.internal.Term;
import io.ringdaemon.web.api.Json;
import java.util.List;

/** A former worker of an item, or a former leader of an election, in the API. */
public record TermJson(
    String worker, String host, long epoch, String since, String until, String cause) {
  public static List<TermJson> of(List<Term> terms) {
    return terms.stream()
        .map(it ->
            new TermJson(
                it.worker(),
                it.host(),
                it.epoch(),
                Json.time(it.since()),
                Json.time(it.until()),
                it.cause().word()))
        .toList();
  }
}
