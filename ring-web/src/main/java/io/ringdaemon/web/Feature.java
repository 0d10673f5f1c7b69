package io.ringdaemon.web;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.ringdaemon.web.http.Router;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A capability that lives in a folder of its own (docs/dev/contributing.md, "Add a feature"). The
 * rest of the daemon knows it only by this interface.
 *
 * <p><b>Threading:</b> any thread; nothing blocks.
 */
public interface Feature {
  /**
   * How a feature appears in the menu, on the health page, in {@code status} and in alerts.
   *
   * @param card only the overview asks for it; empty if the feature has none
   */
  record Summary(String title, String path, List<Finding> problems, Optional<Supplier<Card>> card) {
    public Summary(String title, String path, List<Finding> problems) {
      this(title, path, problems, Optional.empty());
    }

    public Summary withProblems(List<Finding> found) {
      return new Summary(title, path, found, card);
    }

    public Summary withCard(Supplier<Card> source) {
      return new Summary(title, path, problems, Optional.of(source));
    }
  }

  /** Empty while there is nothing to show. Called for every page, so it must be cheap. */
  Optional<Summary> summary();

  /**
   * What {@code status} shows an account that may use only these names. It must mention no others.
   */
  default List<Finding> findingsFor(Predicate<String> mayUse) {
    return List.of();
  }

  /** Adds its routes, among them its {@code FeaturePage}. Called once. */
  void routes(Router router, DaemonState state);

  /** Metrics whose labels come and go. Others are registered when the feature is created. */
  default Optional<MultiCollector> metrics() {
    return Optional.empty();
  }

  /** The users' work that it has. A drain knows nothing else of the feature. */
  default List<Work> work() {
    return List.of();
  }

  /** Called once, after the daemon has left its rings. */
  CompletionStage<Void> stop();
}
