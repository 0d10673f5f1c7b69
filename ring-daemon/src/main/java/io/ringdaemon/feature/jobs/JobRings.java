package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.daemon.disk.FileFacts;
import io.ringdaemon.daemon.disk.TableFile;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.daemon.tables.LoneGossip;
import io.ringdaemon.daemon.tables.RingForNewJobs;
import io.ringdaemon.gossip.store.GossipKvStore;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.Courier;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.http.HttpProblem;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds the ring of each job. {@link RingForNewJobs} places a new job, and it stays in that ring
 * until it is removed.
 *
 * <p><b>Threading:</b> any thread, except for methods that say otherwise.
 *
 * @param rings the ring that the configuration names for jobs, then the others that may have some
 * @param idle the other rings that can have jobs
 * @param newJobs empty outside a daemon
 * @param lone empty outside a daemon
 */
record JobRings(
    World world,
    List<JobRing> rings,
    List<RingRuntime> idle,
    List<LeftJobs> left,
    Optional<RingForNewJobs> newJobs,
    Optional<LoneGossip> lone,
    boolean refusesNewJobs) {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final Duration POLL = Duration.ofMillis(250);

  /** Reads the saved jobs, so it blocks. */
  static JobRings start(NodeContext node, Map<String, RingRuntime> all) {
    List<String> saved = savedRings(node);
    List<JobRing> rings = new CopyOnWriteArrayList<>();
    List<RingRuntime> idle = new CopyOnWriteArrayList<>();
    node.config().jobRing().map(all::get).ifPresent(it -> rings.add(JobRing.start(node, it)));
    RingForNewJobs newJobs = RingForNewJobs.start(node, all, possibleRings(all));
    all.forEach((name, ring) -> {
      if (!name.equals(rings.getFirst().name()) && JobRing.takesPart(ring.member())) {
        if (name.equals(newJobs.preferred()) || saved.contains(name)) {
          rings.add(JobRing.start(node, ring));
        } else {
          idle.add(ring);
        }
      }
    });
    List<LeftJobs> left = new CopyOnWriteArrayList<>();
    for (String name : saved) {
      if (rings.stream().noneMatch(it -> it.name().equals(name) && it.isGossiped())) {
        String file = RingValue.JOBS.file(name);
        Path path = node.dataDir().resolve(file);
        TableFile.peek(node.clusterWorld(), node.dataDir(), file, JobRing.FORMAT)
            .ifPresentOrElse(
                it -> left.add(new LeftJobs(name, path, it.copy().table())),
                () ->
                    LOG.log(
                        System.Logger.Level.WARNING,
                        "{0} can''t be read, so its jobs are unknown",
                        path));
      }
    }
    JobRings started =
        new JobRings(
            node.world(),
            rings,
            idle,
            left,
            Optional.of(newJobs),
            Optional.of(new LoneGossip(node, all.values())),
            node.config().dataDirIsTemporary());
    node.world().loop().execute(() -> idle.forEach(ring -> started.startOnceUsed(node, ring)));
    node.world().loop().execute(() -> started.deleteOnceStored(node));
    return started;
  }

  private static List<String> possibleRings(Map<String, RingRuntime> all) {
    return all.values().stream()
        .filter(it -> JobRing.takesPart(it.member()))
        .filter(it -> it.store().kvstore().store() != KvStoreConfig.Store.MULTI)
        .map(it -> it.store().ring())
        .toList();
  }

  /** The rings whose jobs are in the data directory. */
  private static List<String> savedRings(NodeContext node) {
    String suffix = RingValue.JOBS.file("");
    return node.dataDir().files().stream()
        .map(FileFacts::name)
        .filter(name -> name.endsWith(suffix))
        .map(name -> name.substring(0, name.length() - suffix.length()))
        .sorted()
        .toList();
  }

  /**
   * Starts an idle ring when its store shows jobs, or its leader asks for them. A host with an
   * empty disk has no other way to know that they are there.
   */
  private void startOnceUsed(NodeContext node, RingRuntime runtime) {
    RingStore place = runtime.store();
    Key<JobTable> key = RingValue.JOBS.key(place.key());
    String topic = Courier.topic(RingValue.JOBS.name(), key.name());
    Optional<Courier> courier = place.gossip().map(GossipKvStore::courier);
    CompletableFuture<Void> used = new CompletableFuture<>();
    courier.ifPresent(it -> it.receive(topic, (from, message) -> used.complete(null)));
    KvStore.Watch watch =
        place
            .store()
            .watch(
                key,
                table -> {
                  if (!table.jobs().isEmpty() || place.hasSealedJobs()) {
                    used.complete(null);
                  }
                });
    var _ =
        used.thenRun(() -> courier.ifPresent(it -> it.stopReceiving(topic)))
            .thenApplyAsync(
                done -> JobRing.start(node, runtime), node.threads().each("start-tables"))
            .whenCompleteAsync(
                (ring, failure) -> {
                  watch.cancel();
                  if (failure == null) {
                    rings.add(ring);
                    idle.remove(runtime);
                  } else {
                    LOG.log(Level.ERROR, "Can't start the jobs of ring " + place.ring(), failure);
                  }
                },
                world.loop());
  }

  /** A ring that has moved needs its file no longer, which would object to removed jobs. */
  private void deleteOnceStored(NodeContext node) {
    for (LeftJobs jobs : left) {
      for (JobRing ring : rings) {
        if (ring.name().equals(jobs.ring()) && ring.member().isPresent()) {
          ring.store()
              .watch(
                  ring.key(),
                  stored -> {
                    if (left.contains(jobs) && jobs.isCoveredBy(stored)) {
                      left.remove(jobs);
                      var _ = node.dataDir().delete(jobs.file());
                    }
                  });
        }
      }
    }
  }

  /** Empty if this node has no rings. */
  Optional<JobRing> forNewJobs() {
    return newJobs
        .map(RingForNewJobs::ring)
        .flatMap(name -> rings.stream().filter(it -> it.name().equals(name)).findFirst())
        .or(() -> rings.stream().findFirst());
  }

  Stream<JobMember> members() {
    return rings.stream().flatMap(ring -> ring.member().stream());
  }

  /** Sorted by name. */
  List<JobView> jobs() {
    return rings.stream()
        .flatMap(ring ->
            shown(ring).jobs().stream()
                .filter(job -> ringOf(job.getName(), JobRings::shown).equals(ring))
                .map(ring::view))
        .sorted(Comparator.comparing(JobView::name))
        .toList();
  }

  Optional<JobView> job(String name) {
    return forNewJobs()
        .map(any -> ringOf(name, JobRings::shown))
        .flatMap(ring ->
            Optional.of(shown(ring).job(name)).filter(it -> !it.getRemoved()).map(ring::view));
  }

  /** Warnings that new jobs are refused, or that jobs were left behind in a former ring. */
  List<Finding> problems() {
    Function<String, Job> stored =
        name -> (rings.isEmpty() ? JobTable.EMPTY : shown(ringOf(name, JobRings::shown))).job(name);
    return Stream.concat(
            newJobs.flatMap(RingForNewJobs::problem).stream(),
            left.stream().flatMap(jobs -> jobs.problem(stored).stream()))
        .toList();
  }

  /** Any thread. */
  private static JobTable shown(JobRing ring) {
    return ring.member().map(JobMember::table).orElse(JobTable.EMPTY);
  }

  /** Earlier versions began a job again in the first ring, so its entry there counts. */
  private JobRing ringOf(String name, Function<JobRing, JobTable> tables) {
    Job first = tables.apply(rings.getFirst()).job(name);
    if (!first.getRemoved()) {
      return rings.getFirst();
    }
    for (JobRing ring : rings) {
      Job job = tables.apply(ring).job(name);
      if (!job.getRemoved() && job.getIndex() > first.getIndex()) {
        return ring;
      }
    }
    return forNewJobs().orElseThrow();
  }

  /**
   * Like {@link JobMember#submit}. Fails {@code answer} with an {@link HttpProblem} if this node
   * may not run the job. On the loop.
   */
  void submit(JobRequest request, Duration wait, CompletableFuture<JobResult> answer) {
    if (rings.isEmpty()) {
      answer.completeExceptionally(HttpProblem.notFound(JobRing.NO_RING));
    } else if (request.getVerb() == JobRequest.Verb.FOLD) {
      fold(members().toList(), request, wait, answer);
    } else {
      whyNotCreated(request, answer)
          .ifPresentOrElse(
              why -> retry(request, wait, answer, POLL, why),
              () -> submitToItsRing(request, wait, answer));
    }
  }

  /** Why the request must wait, if it would create its job. */
  private Optional<String> whyNotCreated(JobRequest request, CompletableFuture<JobResult> answer) {
    JobRing ring = ringOf(request.getName(), JobRings::known);
    if (newJobs.isEmpty() || !ring.refusal().isEmpty() || !creates(request, known(ring))) {
      return Optional.empty();
    }
    // Until this node has met its cluster, it can't know where the others create jobs.
    return ring.ring().loaded()
        ? ring.store()
            .clusterTrouble()
            .filter(any -> ring.whyOutdated().get().isPresent())
            .or(() -> newJobs.get().refuse(answer))
        : Optional.of(notLoaded(ring.ring()));
  }

  private void submitToItsRing(
      JobRequest request, Duration wait, CompletableFuture<JobResult> answer) {
    if (needsLatest(request)) {
      submitWithLatest(request, wait, answer);
    } else {
      submit(request, wait, answer, JobRings::known);
    }
  }

  /** One ring after the other, until one refuses. */
  private static void fold(
      List<JobMember> members,
      JobRequest request,
      Duration wait,
      CompletableFuture<JobResult> answer) {
    if (members.isEmpty()) {
      answer.completeExceptionally(HttpProblem.notFound(JobRing.NO_RING));
      return;
    }
    CompletableFuture<JobResult> first = new CompletableFuture<>();
    members.getFirst().submit(request, wait, first);
    var _ =
        first.whenComplete((result, failure) -> {
          if (failure != null) {
            answer.completeExceptionally(failure);
          } else if (result.getDecision() == JobResult.Decision.GRANTED && members.size() > 1) {
            fold(members.subList(1, members.size()), request, wait, answer);
          } else {
            answer.complete(result);
          }
        });
  }

  private static JobTable known(JobRing ring) {
    return ring.store().get(ring.key());
  }

  /** Whether an outdated table could lead to a second run, or to the end of the first. */
  private boolean needsLatest(JobRequest request) {
    JobRing ring = ringOf(request.getName(), JobRings::known);
    Job job = known(ring).job(request.getName());
    boolean begins = request.getVerb() == JobRequest.Verb.BEGIN;
    return ((rings.size() + idle.size() > 1 || refusesNewJobs) && job.getRemoved())
        || (begins && (!ring.equals(rings.getFirst()) || leftBehind(job).isPresent()));
  }

  private Optional<LeftJobs> leftBehind(Job stored) {
    return left.stream().filter(jobs -> jobs.isAheadOf(stored)).findFirst();
  }

  private void submitWithLatest(
      JobRequest request, Duration wait, CompletableFuture<JobResult> answer) {
    long began = world.nanoTime();
    List<CompletableFuture<JobTable>> tables =
        rings.stream().map(it -> latest(it.ring(), it.store())).toList();
    Function<JobRing, JobTable> read =
        ring ->
            rings.indexOf(ring) < tables.size()
                ? tables.get(rings.indexOf(ring)).join()
                : known(ring);
    boolean isNew = rings.stream().allMatch(it -> known(it).job(request.getName()).getRemoved());
    Stream<CompletableFuture<?>> absent =
        idle.stream().filter(any -> isNew).map(it -> lacks(it, request.getName()));
    var _ =
        CompletableFuture.allOf(
                Stream.concat(tables.stream(), absent).toArray(CompletableFuture<?>[]::new))
            .whenComplete((done, failure) -> {
              Duration passed = Duration.ofNanos(world.nanoTime() - began);
              if (failure == null) {
                submit(waited(request, passed), wait.minus(passed), answer, read);
              } else {
                retry(request, wait, answer, passed.plus(POLL), Failures.message(failure));
              }
            });
  }

  /** {@code passed} includes the pause before the next attempt. */
  private void retry(
      JobRequest request,
      Duration wait,
      CompletableFuture<JobResult> answer,
      Duration passed,
      String why) {
    Duration rest = wait.minus(passed);
    if (rest.isNegative() || answer.isDone()) {
      answer.completeExceptionally(new TimeoutException(why));
    } else {
      world.loop().after(POLL, () -> submit(waited(request, passed), rest, answer));
    }
  }

  private static JobRequest waited(JobRequest request, Duration passed) {
    return request.toBuilder().setWaited(request.getWaited() + passed.toMillis()).build();
  }

  private static CompletableFuture<JobTable> latest(RingMember ring, KvStore store) {
    return ring.loaded()
        ? store.latest(RingValue.JOBS.key(ring.config().key())).toCompletableFuture()
        : unknown(ring);
  }

  /** Fails if an idle ring may have the job. If it has, the ring is about to start. */
  private static CompletableFuture<?> lacks(RingRuntime ring, String job) {
    return latest(ring.member(), ring.store().store())
        .thenCompose(table ->
            table.job(job).getRemoved() && !ring.store().hasSealedJobs()
                ? CompletableFuture.completedFuture(table)
                : unknown(ring.member()));
  }

  private static CompletableFuture<JobTable> unknown(RingMember ring) {
    return CompletableFuture.failedFuture(new TimeoutException(notLoaded(ring)));
  }

  private static String notLoaded(RingMember ring) {
    return "this node doesn't know the ring " + ring.ring().name() + " yet";
  }

  private void submit(
      JobRequest request,
      Duration wait,
      CompletableFuture<JobResult> answer,
      Function<JobRing, JobTable> tables) {
    JobRing ring = ringOf(request.getName(), tables);
    Optional<LeftJobs> ahead = leftBehind(tables.apply(ring).job(request.getName()));
    boolean grants =
        request.getVerb() == JobRequest.Verb.BEGIN || request.getVerb() == JobRequest.Verb.RENEW;
    Optional<String> alone = lone.filter(any -> grants).flatMap(it -> it.refusal(ring.ring()));
    if (!ring.refusal().isEmpty()) {
      answer.completeExceptionally(HttpProblem.notFound(ring.refusal()));
    } else if (request.getVerb() == JobRequest.Verb.BEGIN && ahead.isPresent()) {
      answer.completeExceptionally(HttpProblem.notFound(ahead.get().refusal()));
    } else if (alone.isPresent() && !lone.orElseThrow().waits(ring.ring())) {
      answer.completeExceptionally(HttpProblem.notFound(alone.get()));
    } else if (alone.isPresent()) {
      retry(request, wait, answer, POLL, alone.get());
    } else if (refusesNewJobs && creates(request, tables.apply(ring))) {
      answer.completeExceptionally(new HttpProblem(422, DaemonConfig.KEEPS_NOTHING));
    } else {
      ring.member().orElseThrow().submit(request, wait, answer);
    }
  }

  private static boolean creates(JobRequest request, JobTable table) {
    return (request.getVerb() == JobRequest.Verb.BEGIN || request.getVerb() == JobRequest.Verb.FAIL)
        && table.job(request.getName()).getRemoved();
  }

  /** Why the jobs of any ring may be out of date here. Any thread. */
  Optional<String> whyOutdated() {
    return Stream.concat(
            forNewJobs().stream(),
            rings.stream()
                .filter(it ->
                    it.member().filter(jobs -> !jobs.table().entries().isEmpty()).isPresent()))
        .flatMap(it -> it.whyOutdated().get().stream())
        .findFirst();
  }
}
