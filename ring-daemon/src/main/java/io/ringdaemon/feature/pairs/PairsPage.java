package io.ringdaemon.feature.pairs;

import io.ringdaemon.hatracker.ClusterId;
import io.ringdaemon.hatracker.HaTracker.ClusterStatus;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.Table;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Shows the pairs and their elected replicas, and lets operators change them. */
record PairsPage(DaemonState state, PairSource source) {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  static Feature.Summary summary(List<Finding> problems) {
    return new Feature.Summary("Prometheus pairs", "/ha", problems);
  }

  static List<Finding> problems(
      Optional<StoreTrouble> trouble, Optional<Finding> undelivered, Instant now) {
    Optional<Finding> store =
        trouble.map(
            it ->
                new Finding(
                    ProblemCode.STORE_UNAVAILABLE,
                    Level.WARNING,
                    "store",
                    it.sentence(now),
                    "The last known elections stay in use, but no other replica can be elected.",
                    "Check the store and the network."));
    return Stream.concat(undelivered.stream(), store.stream()).toList();
  }

  private HaStatus status() {
    return source
        .status()
        .orElseThrow(
            () ->
                HttpProblem.notFound(
                    "The proxy for Prometheus pairs is off on this node. Set ha.enabled, see docs/prometheus-ha.md."));
  }

  Response show(Request request) {
    HaStatus status = status();
    if (request.accepts("application/json")) {
      return HaApi.clusters(status);
    }
    Table<ClusterStatus> table =
        new Table<>("Clusters", "No clusters.", status.clusters())
            .text("Cluster", it -> it.id().cluster(), it -> "tenant " + it.id().tenant())
            .text("Elected replica", ClusterStatus::replica)
            .text("Last seen", it -> Wording.age(it.lastSeen()) + " ago")
            .time("Elected", status.now(), ClusterStatus::electedAt)
            .number("Changes", ClusterStatus::changes)
            .text("Standby", ClusterStatus::standby, it -> Wording.age(it.standbySeen()) + " ago")
            .number("Dropped here", ClusterStatus::duplicates)
            .warnIf(status::isSilent)
            .actions(it -> status.elsewhere() ? List.of() : actions(it));
    String subject =
        status.elsewhere()
            ? "Mimir stores the samples of one replica. If it is silent, another is elected."
            : "The samples of one replica are forwarded. If it is silent, another is elected.";
    List<Finding> problems = source.problems().orElse(List.of());
    List<Finding> findings = problems.isEmpty() ? List.of(arrivals(status)) : problems;
    return new FeaturePage(summary(problems), subject, findings, List.of(), List.of(table))
        .render(state, request);
  }

  private static Finding arrivals(HaStatus status) {
    List<String> silent =
        status.clusters().stream().filter(status::isSilent).map(it -> it.id().cluster()).toList();
    if (!silent.isEmpty()) {
      return Finding.banner(
          Level.NOTICE, // no problem in the list, because only another daemon may get the samples
          silent.size() + " silent",
          "No samples arrive from " + Wording.names(silent) + ".",
          "All replicas are silent, or send to other daemons.",
          "Check whether they run, and their remote write errors.");
    }
    String text =
        status.clusters().isEmpty()
            ? "No samples have arrived yet."
            : "Samples arrive from "
                + Wording.count(status.clusters().size(), "cluster.", "clusters.");
    return Finding.banner(Level.WELL, "", text, "", "");
  }

  private static List<Table.Action> actions(ClusterStatus cluster) {
    String key = cluster.id().key();
    String standby = cluster.standby();
    var elect = new Table.Action("Elect", standby, false, Map.of("cluster", key, "elect", standby));
    var forget = new Table.Action("Forget", key, true, Map.of("cluster", key, "forget", "true"));
    // A daemon knows the standby only from the samples that it has dropped itself.
    var byName = new Table.Action("Elect", "Replica", false, Map.of("cluster", key), "elect");
    return List.of(standby.isEmpty() ? byName : elect, forget);
  }

  /**
   * The form has {@code cluster=TENANT/CLUSTER}, and {@code elect=REPLICA} or {@code forget=true}.
   */
  CompletionStage<Response> change(Request request) {
    var unused = status();
    Params form = request.form();
    String key = form.text("cluster");
    String replica = form.text("elect");
    if (!replica.isEmpty() == form.text("forget").equals("true") || !isReplica(replica)) {
      throw HttpProblem.badRequest("choose either a replica to elect, or forget=true");
    }
    return source
        .change(cluster(key), replica)
        .thenApply(
            known -> {
              if (!known) {
                throw HttpProblem.notFound("there is no cluster " + key);
              }
              String what = replica.isEmpty() ? "forget" : "elect replica=" + replica;
              LOG.log(
                  System.Logger.Level.INFO, "{0} cluster={1} by={2}", what, key, request.actor());
              return FeaturePage.again();
            });
  }

  private static boolean isReplica(String name) {
    return name.isEmpty() || ClusterId.isName(name);
  }

  private static ClusterId cluster(String key) {
    try {
      return ClusterId.parse(key);
    } catch (IllegalArgumentException none) {
      throw HttpProblem.notFound("there is no cluster " + key);
    }
  }
}
