package io.ringdaemon.feature.elections;

import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.feature.workers.RingProblems;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.Router;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The card and the page of all elections, and the page of one. */
final class ElectionPages {
  private final PoolRing.Source source;
  private final Supplier<List<ApplicationElection>> elections;

  ElectionPages(PoolRing.Source source, Supplier<List<ApplicationElection>> elections) {
    this.source = source;
    this.elections = elections;
  }

  /** Empty while there is nothing to show. */
  Optional<Feature.Summary> summary() {
    return Optional.of(elections.get()).filter(all -> !all.isEmpty()).map(this::summary);
  }

  private Feature.Summary summary(List<ApplicationElection> all) {
    List<Finding> problems = new ArrayList<>();
    if (all.stream().anyMatch(it -> !it.candidates().isEmpty())) {
      source.shown().map(RingProblems::of).ifPresent(problems::addAll);
    }
    all.forEach(it -> it.problem().ifPresent(problems::add));
    return new Feature.Summary("Elections", "/elections", problems);
  }

  void routes(Router router, DaemonState state) {
    router.get(
        "/elections",
        HttpHandler.now(
            request ->
                ElectionReports.page(
                        summary(elections.get()),
                        elections.get(),
                        source.shown().map(PoolRing::strength).orElse("advisory"))
                    .render(state, request)));
  }
}
