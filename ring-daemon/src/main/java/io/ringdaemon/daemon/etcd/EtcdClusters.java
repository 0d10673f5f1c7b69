package io.ringdaemon.daemon.etcd;

import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.etcd.EtcdGuard.Saved;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.node.OtherDaemons;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;
import io.ringdaemon.time.internal.WorkQueue;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.api.Json;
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
import java.util.stream.Stream;

/**
 * Runs the {@link EtcdGuard} of each etcd that this daemon uses. It saves what they know, shows
 * their warnings, and takes the operator's decision.
 *
 * <p><b>Threading:</b> any thread; the checks run on the loop.
 */
public final class EtcdClusters {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon.store");
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration INTERVAL_IN_DOUBT = Duration.ofMillis(200);

  /** Each write to etcd raises the revision, and isn't worth a write to the disk. */
  private static final Duration SAVE_REVISION = Duration.ofSeconds(30);

  private record Accepted(String clusterId) {}

  private final World world;
  private final CheckedLines file;
  private final String labelLine;
  private final boolean hasSeeds;

  /** By the name of the first ring in each store, so that a change of endpoints keeps the ID. */
  private final Map<String, EtcdGuard> guards = new ConcurrentSkipListMap<>();

  private final Map<String, Saved> loaded = new HashMap<>();
  private Map<String, Saved> saved;
  private long savedAt;
  private boolean saveFailed;
  private boolean isStopped;
  private volatile List<Finding> findings = List.of();

  /**
   * Reads the file, so not on the loop. A host that has got another {@code clusterLabel} has joined
   * other daemons, and forgets its IDs.
   *
   * @param hasSeeds whether it can meet peers before it has read a store
   */
  public EtcdClusters(World world, CheckedLines file, String clusterLabel, boolean hasSeeds) {
    this.world = world;
    this.labelLine = "label " + clusterLabel;
    this.file = file;
    this.hasSeeds = hasSeeds;
    List<String> lines = file.read();
    if (lines.contains(labelLine)) {
      lines.forEach(this::load);
    }
    this.saved = Map.copyOf(loaded);
    this.savedAt = world.nanoTime();
  }

  private void load(String line) {
    if (line.startsWith("cluster ")) {
      String[] words = line.split(" ", 4);
      var ids = new ClusterTrust.Ids(parse(words[1]), parse(words[2]));
      loaded.put(words[3], new Saved(ids, 0, List.of(), Saved.NOTHING.move()));
    } else if (line.startsWith("history ")) {
      String[] words = line.split(" ", 7);
      var move =
          new EtcdGuard.Move(
              Long.parseLong(words[3]), parse(words[4]), OtherDaemons.split(words[5]));
      loaded.computeIfPresent(
          words[6],
          (ring, it) ->
              new Saved(it.ids(), Long.parseLong(words[1]), OtherDaemons.split(words[2]), move));
    }
  }

  private static Stream<String> linesOf(String ring, Saved it) {
    return Stream.of(
        String.join(
            " ",
            "cluster",
            ClusterTrust.text(it.ids().own()),
            ClusterTrust.text(it.ids().former()),
            ring),
        String.join(
            " ",
            "history",
            Long.toString(it.revision()),
            OtherDaemons.joined(it.endpoints()),
            Long.toString(it.move().at()),
            ClusterTrust.text(it.move().from()),
            OtherDaemons.joined(it.move().endpoints()),
            ring));
  }

  private static long parse(String id) {
    return Long.parseUnsignedLong(id, 16);
  }

  /** For an etcd that is opened now, first of all for {@code ring}. */
  public EtcdGuard guardFor(String ring, List<String> endpoints) {
    if (guards.containsKey(ring)) {
      return guardFor(ring + "+", endpoints); // a partition ring of the same name, in another etcd
    }
    var guard = new EtcdGuard(world, loaded.getOrDefault(ring, Saved.NOTHING), endpoints);
    guard.trust().awaitPeers(hasSeeds);
    guards.put(ring, guard);
    return guard;
  }

  /** Also for a daemon without etcd, which must answer its peers. On the loop. */
  public Feature start(NodeContext node) {
    return start(OtherDaemons.of(node));
  }

  Feature start(OtherDaemons others) {
    var questions = new ClusterQuestions(world, others, guards.values());
    var notices = new MoveNotices(world, others, guards.values());
    if (!guards.isEmpty()) {
      check(others, questions, notices);
    }
    return new Shown(WorkQueue.of(world.loop()));
  }

  private void check(OtherDaemons others, ClusterQuestions questions, MoveNotices notices) {
    if (isStopped) {
      return;
    }
    List<Finding> found = new ArrayList<>();
    try {
      for (EtcdGuard guard : guards.values()) {
        guard.check(others).ifPresent(found::add);
        questions.ask(guard);
        notices.tell(guard).ifPresent(found::add);
      }
    } finally {
      boolean isInDoubt = guards.values().stream().anyMatch(EtcdGuard::needsPeers);
      world
          .loop()
          .after(isInDoubt ? INTERVAL_IN_DOUBT : INTERVAL, () -> check(others, questions, notices));
    }
    if (found.size() > findings.size()) {
      found.forEach(it -> LOG.log(Level.WARNING, "{0} {1}", it.what(), it.action()));
    }
    findings = List.copyOf(found);
    Map<String, Saved> now = toSave();
    if (world.nanoTime() - savedAt >= SAVE_REVISION.toNanos()
        || now.entrySet().stream().anyMatch(it -> !onlyRose(it.getKey(), it.getValue()))) {
      var _ = save();
    }
  }

  /** Whether nothing but a higher revision is new since the last save. */
  private boolean onlyRose(String ring, Saved now) {
    Saved last = saved.getOrDefault(ring, Saved.NOTHING);
    return last.equals(
        new Saved(
            now.ids(), Math.min(last.revision(), now.revision()), now.endpoints(), now.move()));
  }

  private Map<String, Saved> toSave() {
    Map<String, Saved> now = new TreeMap<>();
    guards.forEach((ring, guard) -> now.put(ring, guard.toSave()));
    now.values().removeIf(it -> it.ids().equals(ClusterTrust.Ids.UNKNOWN));
    return now;
  }

  /** On the loop. */
  private CompletionStage<Void> save() {
    Map<String, Saved> now = toSave();
    if (now.equals(saved) || now.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    List<String> lines = new ArrayList<>(List.of(labelLine));
    now.forEach((ring, it) -> {
      linesOf(ring, it).forEach(lines::add);
      if (!saveFailed && !it.ids().equals(saved.getOrDefault(ring, Saved.NOTHING).ids())) {
        LOG.log(
            Level.INFO,
            "This cluster of etcd is the store. id={0} ring={1}",
            ClusterTrust.text(it.ids().own()),
            ring);
      }
    });
    saved = now;
    savedAt = world.nanoTime();
    return file.write(lines).whenComplete((done, failure) -> onSaved(Optional.ofNullable(failure)));
  }

  /** On the loop. */
  private CompletionStage<Void> stop() {
    isStopped = true;
    return save();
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
    for (EtcdGuard guard : guards.values()) {
      accepted |= guard.accept(cluster);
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
      return work.submit(Ticket.of(Lane.OPERATIONS), () -> false, EtcdClusters.this::stop);
    }
  }
}
