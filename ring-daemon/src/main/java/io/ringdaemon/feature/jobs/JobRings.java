package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.runtime.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.web.http.HttpProblem;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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
 * Finds the ring of each job. A new job belongs to the first of these rings, and stays in its ring
 * until it is removed. So hosts agree on it while a ring is added to one after the other.
 *
 * <p><b>Threading:</b> any thread, except for methods that say otherwise.
 *
 * @param rings the ring for new jobs, then those that this node may have used before
 */
record JobRings(World world, List<JobRing> rings, List<LeftJobs> left) {
  private static final Duration POLL = Duration.ofMillis(250);

  /** Reads the saved jobs, so it blocks. */
  static JobRings start(NodeContext node, Map<String, RingRuntime> all) {
    List<String> saved = savedRings(node);
    List<JobRing> rings = new ArrayList<>();
    node.config().jobRing().map(all::get).ifPresent(it -> rings.add(JobRing.start(node, it)));
    List<String> others =
        all.keySet().stream().filter(it -> !it.equals(rings.get(0).name())).toList();
    all.forEach(
        (name, ring) -> {
          boolean displaced = all.containsKey("jobs") && others.indexOf(name) == 0;
          if (others.contains(name)
              && (displaced || saved.contains(name))
              && JobRing.takesPart(ring.member())) {
            rings.add(JobRing.start(node, ring));
          }
        });
    List<LeftJobs> left = new CopyOnWriteArrayList<>();
    for (String name : saved) {
      if (rings.stream().noneMatch(it -> it.name().equals(name) && it.file().isPresent())) {
        String file = RingValue.JOBS.file(name);
        JobRing.openFile(node, file, false)
            .atStart()
            .ifPresent(
                it -> left.add(new LeftJobs(name, node.dataDir().resolve(file), it.table())));
      }
    }
    JobRings started = new JobRings(node.world(), List.copyOf(rings), left);
    node.world().loop().execute(() -> started.deleteOnceStored(node));
    return started;
  }

  /** The rings whose jobs are in the data directory. */
  private static List<String> savedRings(NodeContext node) {
    String suffix = RingValue.JOBS.file("");
    Path folder = node.dataDir().resolve("");
    return Stream.ofNullable(folder.toFile().listFiles(File::isFile))
        .flatMap(Stream::of)
        .map(File::getName)
        .filter(name -> name.endsWith(suffix))
        .map(name -> name.substring(0, name.length() - suffix.length()))
        .sorted()
        .toList();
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
                      var unused = node.dataDir().delete(jobs.file());
                    }
                  });
        }
      }
    }
  }

  /** The ring for new jobs. */
  Optional<JobRing> first() {
    return rings.stream().findFirst();
  }

  Stream<JobMember> members() {
    return rings.stream().flatMap(ring -> ring.member().stream());
  }

  /** Sorted by name. */
  List<JobView> jobs() {
    Function<JobRing, JobTable> known =
        it -> it.member().map(JobMember::table).orElse(JobTable.EMPTY);
    return rings.stream()
        .flatMap(
            ring ->
                known.apply(ring).jobs().stream()
                    .filter(job -> ringOf(job.getName(), known).equals(ring))
                    .map(ring::view))
        .sorted(Comparator.comparing(JobView::name))
        .toList();
  }

  /** Earlier versions began a job again in the first ring, so its entry there counts. */
  private JobRing ringOf(String name, Function<JobRing, JobTable> tables) {
    Job first = tables.apply(rings.get(0)).job(name);
    for (JobRing ring : rings) {
      Job job = tables.apply(ring).job(name);
      if (first.getRemoved() && !job.getRemoved() && job.getIndex() > first.getIndex()) {
        return ring;
      }
    }
    return rings.get(0);
  }

  /**
   * Like {@link JobMember#submit}. Fails {@code answer} with an {@link HttpProblem} if this node
   * may not run the job. On the loop.
   */
  void submit(JobRequest request, Duration wait, CompletableFuture<JobResult> answer) {
    if (rings.isEmpty()) {
      answer.completeExceptionally(HttpProblem.notFound(JobRing.NO_RING));
    } else if (needsLatest(request)) {
      submitWithLatest(request, wait, answer);
    } else {
      submit(request, wait, answer, JobRings::known);
    }
  }

  private static JobTable known(JobRing ring) {
    return ring.store().get(ring.key());
  }

  /** Whether an outdated table could lead to a second run, or to the end of the first. */
  private boolean needsLatest(JobRequest request) {
    JobRing ring = ringOf(request.getName(), JobRings::known);
    Job job = known(ring).job(request.getName());
    boolean begins = request.getVerb() == JobRequest.Verb.BEGIN;
    return (rings.size() > 1 && job.getRemoved())
        || (begins && (!ring.equals(rings.get(0)) || leftBehind(job).isPresent()));
  }

  private Optional<LeftJobs> leftBehind(Job stored) {
    return left.stream().filter(jobs -> jobs.isAheadOf(stored)).findFirst();
  }

  private void submitWithLatest(
      JobRequest request, Duration wait, CompletableFuture<JobResult> answer) {
    long began = world.nanoTime();
    List<CompletableFuture<JobTable>> tables = rings.stream().map(JobRings::latest).toList();
    var unused =
        CompletableFuture.allOf(tables.toArray(CompletableFuture<?>[]::new))
            .whenComplete(
                (done, failure) -> {
                  Duration passed =
                      Duration.ofNanos(world.nanoTime() - began)
                          .plus(failure == null ? Duration.ZERO : POLL);
                  JobRequest later =
                      request.toBuilder()
                          .setWaited(request.getWaited() + passed.toMillis())
                          .build();
                  Duration rest = wait.minus(passed);
                  if (failure == null) {
                    submit(later, rest, answer, ring -> tables.get(rings.indexOf(ring)).join());
                  } else if (rest.isNegative() || answer.isDone()) {
                    answer.completeExceptionally(new TimeoutException(Failures.message(failure)));
                  } else {
                    world.loop().after(POLL, () -> submitWithLatest(later, rest, answer));
                  }
                });
  }

  private static CompletableFuture<JobTable> latest(JobRing ring) {
    return ring.ring().loaded()
        ? ring.store().latest(ring.key()).toCompletableFuture()
        : CompletableFuture.failedFuture(
            new TimeoutException("this node doesn't know the ring " + ring.name() + " yet"));
  }

  private void submit(
      JobRequest request,
      Duration wait,
      CompletableFuture<JobResult> answer,
      Function<JobRing, JobTable> tables) {
    JobRing ring = ringOf(request.getName(), tables);
    Optional<LeftJobs> ahead = leftBehind(tables.apply(ring).job(request.getName()));
    if (!ring.refusal().isEmpty()) {
      answer.completeExceptionally(HttpProblem.notFound(ring.refusal()));
    } else if (request.getVerb() == JobRequest.Verb.BEGIN && ahead.isPresent()) {
      answer.completeExceptionally(HttpProblem.notFound(ahead.get().refusal()));
    } else {
      ring.member().orElseThrow().submit(request, wait, answer);
    }
  }
}
