package io.ringdaemon.feature.pairs;

import io.ringdaemon.hatracker.ClusterId;
import io.ringdaemon.hatracker.HaTracker.ClusterStatus;
import io.ringdaemon.kv.StoreTrouble;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.page.FeaturePage;
import io.ringdaemon.web.page.Table;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Shows the pairs and their elected replicas, and lets operators change them. */
record PairsPage(PairSource source) {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private static final String ELECTING =
      "Elect forwards the samples of that replica from now on, and drops those of the other.";

  /** What is known of the samples of an elected replica. */
  private enum Arrivals {
    ARRIVING("arriving", Level.WELL),
    UNKNOWN("not known yet", Level.NOTICE),
    NOT_STORED("not stored", Level.WARNING),
    SILENT("silent", Level.WARNING);

    private final String word;
    private final Level level;

    Arrivals(String word, Level level) {
      this.word = word;
      this.level = level;
    }

    static Arrivals of(ClusterStatus cluster, HaStatus status, boolean isRefreshed) {
      if (cluster.undelivered().compareTo(DeliveryHealth.REPORT_AFTER) >= 0) {
        return NOT_STORED;
      }
      if (status.isSilent(cluster)) {
        return isRefreshed ? SILENT : UNKNOWN;
      }
      return cluster.isAssumed() ? UNKNOWN : ARRIVING;
    }
  }

  static Feature.Summary summary(List<Finding> problems) {
    return new Feature.Summary("Prometheus pairs", "/ha", problems);
  }

  static List<Finding> problems(
      Optional<StoreTrouble> trouble, Optional<Finding> undelivered, Instant now) {
    Optional<Finding> store =
        trouble.map(it ->
            new Finding(
                ProblemCode.STORE_UNAVAILABLE,
                Level.WARNING,
                "store",
                it.sentence(now),
                "The last known elections stay in use, but no other replica can be elected.",
                "Check the store and the network."));
    return Stream.concat(undelivered.stream(), store.stream()).toList();
  }

  HaStatus status() {
    return source
        .status()
        .orElseThrow(() ->
            HttpProblem.notFound(
                "The proxy for Prometheus pairs is off on this node. Set ha.enabled, see docs/prometheus-ha.md."));
  }

  /** {@code isRefreshed}: whether the other daemons have just said which samples they have seen. */
  FeaturePage show(boolean isRefreshed) {
    HaStatus status = status();
    Function<ClusterStatus, Arrivals> arrivals = it -> Arrivals.of(it, status, isRefreshed);
    Table<ClusterStatus> table =
        new Table<>("Clusters", "No clusters.", status.clusters())
            .text("Cluster", it -> it.id().cluster(), it -> "tenant " + it.id().tenant())
            .text("Elected replica", ClusterStatus::replica)
            .status(
                "Samples",
                it -> arrivals.apply(it).level,
                it -> arrivals.apply(it).word,
                it -> it.isAssumed() ? "" : "last seen " + When.relative(it.lastSeen()))
            .time("Elected", status.now(), ClusterStatus::electedAt)
            .number("Changes", ClusterStatus::changes)
            .text(
                "Standby",
                it -> it.standby().isEmpty() ? "None seen here" : it.standby(),
                it ->
                    it.standby().isEmpty()
                        ? "only a daemon that gets its samples sees it"
                        : When.relative(it.standbySeen()))
            .number("Dropped here", ClusterStatus::duplicates)
            .warnIf(it -> arrivals.apply(it).level == Level.WARNING)
            .actions(it -> status.elsewhere() ? List.of() : actions(it));
    String subject =
        status.elsewhere()
            ? "Mimir stores the samples of one replica. If it is silent, another is elected."
            : "The samples of one replica are forwarded. If it is silent, another is elected.";
    List<Finding> problems = source.problems().orElse(List.of());
    List<Finding> findings = problems.isEmpty() ? List.of(headline(status, arrivals)) : problems;
    return new FeaturePage(summary(problems), subject, findings, List.of(), List.of(table));
  }

  private static Finding headline(HaStatus status, Function<ClusterStatus, Arrivals> arrivals) {
    Map<Arrivals, List<String>> names =
        status.clusters().stream()
            .collect(
                Collectors.groupingBy(
                    arrivals, Collectors.mapping(it -> it.id().cluster(), Collectors.toList())));
    List<String> silent = names.getOrDefault(Arrivals.SILENT, List.of());
    if (!silent.isEmpty()) {
      return Finding.banner(
          Level.NOTICE, // the list of problems asks no other daemon, so it can't know this
          silent.size() + " silent",
          "No samples arrive from " + Wording.names(silent) + ".",
          "The elected replica sends to no daemon that this one can reach.",
          "Check whether the replicas run, and their remote write errors.");
    }
    List<String> unknown = names.getOrDefault(Arrivals.UNKNOWN, List.of());
    if (!unknown.isEmpty()) {
      return Finding.banner(
          Level.NOTICE,
          "",
          "It isn't known yet whether samples arrive from " + Wording.names(unknown) + ".",
          "No daemon has lately reported any of the elected replica. Those of other replicas are dropped.",
          "If you have just elected it, check its name.");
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
    var elect =
        new Table.Action("Elect", standby, Map.of("cluster", key, "elect", standby))
            .doing(ELECTING);
    var forget =
        new Table.Action("Forget", key, Map.of("cluster", key, "forget", "true"))
            .losing(
                "This deletes the election of %s, in which %s is elected."
                    .formatted(key, cluster.replica()),
                "If the pair still runs, the replica that sends next is elected. That can lose or double some samples.");
    // A daemon knows the standby only from the samples that it has dropped itself.
    var byName =
        new Table.Action("Elect", "Replica", Map.of("cluster", key), ELECTING, List.of(), "elect");
    return List.of(standby.isEmpty() ? byName : elect, forget);
  }

  /**
   * The form has {@code cluster=TENANT/CLUSTER}, and {@code elect=REPLICA} or {@code forget=true}.
   */
  CompletionStage<String> change(Request request) {
    var _ = status();
    Params form = request.form();
    String key = form.text("cluster");
    String replica = form.text("elect");
    if (!replica.isEmpty() == form.text("forget").equals("true") || !isReplica(replica)) {
      throw HttpProblem.badRequest("choose either a replica to elect, or forget=true");
    }
    return source
        .change(cluster(key), replica)
        .thenApply(known -> {
          if (!known) {
            throw HttpProblem.notFound("there is no cluster " + key);
          }
          String what = replica.isEmpty() ? "forget" : "elect replica=" + replica;
          LOG.log(System.Logger.Level.INFO, "{0} cluster={1} by={2}", what, key, request.actor());
          return replica.isEmpty()
              ? key + " was forgotten."
              : "%s was elected for %s.".formatted(replica, key);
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
