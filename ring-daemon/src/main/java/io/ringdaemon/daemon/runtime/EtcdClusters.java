package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.time.internal.WorkQueue;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.api.Json;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Keeps the {@link ClusterTrust} of each etcd that this daemon uses. It saves their IDs, compares
 * them with the peers, warns, and takes the operator's decision.
 *
 * <p><b>Threading:</b> any thread; the checks run on the loop.
 */
public final class EtcdClusters {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** In each interval: while a new cluster waits to be accepted, and ever after. */
  private static final int MAX_ASKED_BEFORE = 32;

  private static final int MAX_ASKED_AFTER = 1;

  private record Accepted(String clusterId) {}

  private final CheckedLines file;
  private final String labelLine;
  private final LongSupplier nanoTime;

  /** By the name of the first ring in each store, so that a change of endpoints keeps the ID. */
  private final Map<String, ClusterTrust> stores = new ConcurrentSkipListMap<>();

  private final Map<String, ClusterTrust.Ids> loaded = new HashMap<>();
  private Map<String, ClusterTrust.Ids> saved;
  private boolean saveFailed;
  private volatile List<Finding> findings = List.of();

  /**
   * Reads the file, so not on the loop. A host that has got another {@code clusterLabel} has joined
   * other daemons, and forgets its IDs.
   */
  public EtcdClusters(CheckedLines file, String clusterLabel, LongSupplier nanoTime) {
    this.labelLine = "label " + clusterLabel;
    this.file = file;
    this.nanoTime = nanoTime;
    List<String> lines = file.read();
    for (String line : lines) {
      String[] words = line.split(" ", 4);
      if (words[0].equals("cluster") && lines.contains(labelLine)) {
        loaded.put(words[3], new ClusterTrust.Ids(parse(words[1]), parse(words[2])));
      }
    }
    this.saved = Map.copyOf(loaded);
  }

  private static long parse(String id) {
    return Long.parseUnsignedLong(id, 16);
  }

  /** For an etcd that is opened now, first of all for {@code ring}. */
  public ClusterTrust trustFor(String ring) {
    if (stores.containsKey(ring)) {
      return trustFor(ring + "+"); // a partition ring of the same name, in another etcd
    }
    var trust = new ClusterTrust(loaded.getOrDefault(ring, ClusterTrust.Ids.UNKNOWN), nanoTime);
    stores.put(ring, trust);
    return trust;
  }

  /** Also for a daemon without etcd, which must answer its peers. On the loop. */
  public Feature start(NodeContext node) {
    Optional<ClusterQuestions> peers =
        node.gossip()
            .map(
                it ->
                    new ClusterQuestions(
                        node.world(),
                        it.store().courier(),
                        it.mesh()::peers,
                        it.mesh()::savedPeers,
                        stores.values()));
    if (!stores.isEmpty()) {
      var unused = PeriodicTask.start(node.world(), INTERVAL, 0.1, () -> check(peers));
    }
    return new Shown(node.work());
  }

  private void check(Optional<ClusterQuestions> peers) {
    List<Finding> found = new ArrayList<>();
    stores.values().forEach(trust -> check(trust, peers).ifPresent(found::add));
    if (found.size() > findings.size()) {
      found.forEach(it -> LOG.log(Level.WARNING, "{0} {1}", it.what(), it.action()));
    }
    findings = List.copyOf(found);
    var unused = save();
  }

  static Optional<Finding> check(ClusterTrust trust, Optional<ClusterQuestions> peers) {
    ClusterTrust.Ids ids = trust.ids();
    if (ids.former() != ClusterTrust.NONE) {
      peers.ifPresent(it -> it.ask(ids.former(), MAX_ASKED_AFTER));
    }
    List<String> users = peers.map(it -> it.users(ids.own())).orElse(List.of());
    List<String> silent = List.of();
    if (trust.successor().isPresent()) {
      peers.ifPresent(it -> it.ask(ids.own(), MAX_ASKED_BEFORE));
      silent = peers.map(it -> it.silentPeers(ids.own())).orElse(List.of());
      if (users.isEmpty() && silent.isEmpty()) {
        trust.onPeersAgree();
      }
    }
    if (trust.successor().isPresent()) {
      return Optional.of(replaced(trust, users, silent));
    }
    return trust.isInConflict()
        ? Optional.of(conflict(trust.ids()))
        : Optional.of(trust).filter(it -> !it.strangers().isEmpty()).map(EtcdClusters::strangers);
  }

  private static String listed(ClusterTrust trust) {
    return trust.strangers().entrySet().stream()
        .map(
            it ->
                "%s has the cluster ID %s".formatted(it.getKey(), ClusterTrust.text(it.getValue())))
        .collect(Collectors.joining(", "));
  }

  private static Finding strangers(ClusterTrust trust) {
    long own = trust.ids().own();
    return new Finding(
        ProblemCode.STORE_FOREIGN,
        Finding.Level.WARNING,
        "another etcd",
        own == ClusterTrust.NONE
            ? "The endpoints of etcd belong to different clusters: %s.".formatted(listed(trust))
            : "An endpoint of etcd belongs to another cluster: %s, but the store has %s."
                .formatted(listed(trust), ClusterTrust.text(own)),
        "This daemon refuses its answers. A member that has lost its disk may have started a cluster of its own.",
        "Add that member to the right cluster again, or correct the endpoints. If it is the right one, run \"ring-daemon accept-etcd ID\".");
  }

  private static Finding replaced(ClusterTrust trust, List<String> users, List<String> silent) {
    String outlook;
    if (!users.isEmpty()) {
      outlook =
          "That cluster has answered %s within the last minute.".formatted(Wording.names(users));
    } else if (!silent.isEmpty()) {
      outlook =
          "The ID couldn't be compared with %s: no answer, or an older release."
              .formatted(Wording.names(silent));
    } else {
      outlook = "The new ID is accepted when that cluster has been silent for a minute.";
    }
    return new Finding(
        ProblemCode.STORE_FOREIGN,
        Finding.Level.WARNING,
        "another etcd",
        "Only another cluster of etcd answers: %s, but the store has %s. %s"
            .formatted(listed(trust), ClusterTrust.text(trust.ids().own()), outlook),
        "This daemon refuses its answers, so it can't lead or write.",
        "If you have restored or replaced etcd, and no daemon uses the old cluster, run \"ring-daemon accept-etcd %s\". Otherwise repair that endpoint."
            .formatted(ClusterTrust.text(trust.successor().orElse(ClusterTrust.NONE))));
  }

  private static Finding conflict(ClusterTrust.Ids ids) {
    return new Finding(
        ProblemCode.STORE_FOREIGN,
        Finding.Level.ALARM,
        "two etcds",
        "This daemon has accepted the cluster %s of etcd, but the former cluster %s answers again, here or at a peer."
            .formatted(ClusterTrust.text(ids.own()), ClusterTrust.text(ids.former())),
        "Each could have a leader, so this daemon doesn't lead or write.",
        "Stop the wrong cluster, and wait a minute. Or run \"ring-daemon accept-etcd ID\" with the right one on every host.");
  }

  /** On the loop. */
  private CompletionStage<Void> save() {
    Map<String, ClusterTrust.Ids> now = new TreeMap<>();
    stores.forEach((ring, trust) -> now.put(ring, trust.ids()));
    now.values().removeIf(ClusterTrust.Ids.UNKNOWN::equals);
    if (now.equals(saved) || now.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    List<String> lines = new ArrayList<>(List.of(labelLine));
    now.forEach(
        (ring, ids) -> {
          String own = ClusterTrust.text(ids.own());
          lines.add("cluster %s %s %s".formatted(own, ClusterTrust.text(ids.former()), ring));
          if (!saveFailed && !ids.equals(saved.get(ring))) {
            LOG.log(Level.INFO, "etcd cluster id={0} ring={1}", own, ring);
          }
        });
    saved = now;
    return file.write(lines).whenComplete((done, failure) -> onSaved(Optional.ofNullable(failure)));
  }

  private void onSaved(Optional<Throwable> failure) {
    if (failure.isPresent()) {
      saved = Map.of(); // the next check tries again
      if (!saveFailed) {
        LOG.log(
            Level.WARNING,
            "{0} can''t be written, so after a restart this daemon may not know its etcd: {1}",
            file.file(),
            Failures.message(failure.get()));
      }
    }
    saveFailed = failure.isPresent();
  }

  /** On the loop. */
  private CompletionStage<Response> accept(long cluster) {
    boolean accepted = false;
    for (ClusterTrust trust : stores.values()) {
      accepted |= trust.accept(cluster);
    }
    String id = ClusterTrust.text(cluster);
    return accepted
        ? save().handle((done, failure) -> Json.response(200, new Accepted(id)))
        : Response.problem(
                409,
                "No endpoint of this daemon answers with the cluster ID %s. \"ring-daemon status\" shows the IDs."
                    .formatted(id))
            .now();
  }

  private final class Shown implements Feature {
    private final WorkQueue work;

    private Shown(WorkQueue work) {
      this.work = work;
    }

    @Override
    public Optional<Summary> summary() {
      return Optional.of(findings)
          .filter(it -> !it.isEmpty())
          .map(it -> new Summary("etcd", "/docs/store-failures.md", it));
    }

    @Override
    public void routes(Router router, DaemonState state) {
      router.post("/api/v1/etcd/clusters/{id}/accept", this::onAccept);
    }

    private CompletionStage<Response> onAccept(Request request) {
      String id = request.pathParam("id");
      if (!id.matches("\\p{XDigit}{1,16}")) {
        throw HttpProblem.invalidParameter(
            "id",
            "A cluster ID has up to 16 hexadecimal digits, as \"ring-daemon status\" shows it.");
      }
      return work.submit(
          Ticket.of(Lane.OPERATIONS), request.clientHasGone(), () -> accept(parse(id)));
    }

    @Override
    public CompletionStage<Void> stop() {
      return work.submit(Ticket.of(Lane.OPERATIONS), () -> false, EtcdClusters.this::save);
    }
  }
}
