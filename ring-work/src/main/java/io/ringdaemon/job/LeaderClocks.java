package io.ringdaemon.job;

import io.ringdaemon.kv.Difference;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRun;
import io.ringdaemon.time.World;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Knows how far the clock that dated a job's turn was ahead of this node's present clock, so that
 * neither a change of the leader nor a jump of a clock repeats or skips a turn.
 *
 * <p>If most clocks of the ring agree, a leader stores with each run how far its clock is from
 * theirs. Any node can compare that with its own distance later, whichever clock has jumped since.
 *
 * <p>Otherwise, as with two nodes whose clocks differ, each node keeps the offset that it measured
 * to the leader when it first saw the run. If its own clock jumps back afterwards, it adds the
 * jump. A jump ahead may be the end of a suspension, so then it takes the present offset.
 *
 * <p>Confined to the loop, except for {@link #ahead}. <b>Bounds:</b> one entry for each job.
 */
final class LeaderClocks {
  // In seconds. A message that is delayed makes its sender's clock look behind.
  private static final long MIN_AHEAD = 5;
  private static final long MIN_BEHIND = 30;

  /** More nodes than these wouldn't make the majority more certain. */
  private static final int MAX_COMPARED = 15;

  /**
   * The offset of the clock that dated a run, in seconds.
   *
   * @param boot this node's {@link #boot} when it first saw the run
   * @param first the offset at that time
   */
  private record Sighting(long epoch, long seconds, long boot, long first) {}

  private final World world;
  private final Function<String, OptionalLong> measured;
  private final Supplier<Stream<String>> others;
  private final Map<String, Sighting> sightings = new HashMap<>(); // by job

  /** By job, without those that are 0. */
  private final Map<String, Long> published = new ConcurrentHashMap<>();

  // What all offsets were derived from.
  private JobTable table = JobTable.EMPTY;
  private OptionalLong lastOwn = OptionalLong.empty();
  private long lastBoot;
  private final Map<String, Optional<Long>> nodes = new HashMap<>(); // see offsetOf

  /**
   * Starts without any run.
   *
   * @param measured by how many seconds the clock of a node is ahead; empty if unknown
   * @param others the names of the ring's other nodes
   */
  LeaderClocks(
      World world, Function<String, OptionalLong> measured, Supplier<Stream<String>> others) {
    this.world = world;
    this.measured = measured;
    this.others = others;
  }

  /** Must be called regularly. Unless a clock has changed, it reads only the jobs that have. */
  void see(JobTable next) {
    Difference<JobTable> difference = table.differenceTo(next);
    table = next;
    difference.dropped().forEach(this::forget);
    if (next.entries().isEmpty()) {
      return;
    }
    OptionalLong own = ownAhead();
    boolean clocksChanged =
        !own.equals(lastOwn)
            || Math.abs(boot() - lastBoot) > 1
            || nodes.entrySet().stream()
                .anyMatch(it -> !it.getValue().equals(offsetOf(it.getKey())));
    if (clocksChanged) {
      lastOwn = own;
      lastBoot = boot();
      nodes.clear();
    }
    (clocksChanged ? next : difference.entries())
        .entries()
        .forEach(entry -> see(ServiceHold.jobIn(entry.job())));
  }

  private void see(Job job) {
    if (job.getRemoved()) {
      forget(job.getName());
      return;
    }
    nodes.computeIfAbsent(job.getRuns(0).getClock(), this::offsetOf);
    Optional<Sighting> sighting = sighting(job);
    sightings.compute(job.getName(), (name, old) -> sighting.orElse(null));
    long ahead = offset(job, lastOwn);
    published.compute(job.getName(), (name, old) -> ahead == 0 ? null : ahead);
  }

  private void forget(String job) {
    sightings.remove(job);
    published.remove(job);
  }

  /** That of a node's clock, in milliseconds; empty if it is unknown. */
  private Optional<Long> offsetOf(String node) {
    return measured.apply(node).stream().mapToObj(LeaderClocks::significant).findAny();
  }

  /** In milliseconds, as of the last {@link #see}. Any thread. */
  long ahead(Job job) {
    return published.getOrDefault(job.getName(), 0L);
  }

  /** The job with its turn by this node's clock. */
  Job local(Job job) {
    long ahead = job.getTurn() == 0 ? 0 : offset(job, ownAhead());
    return ahead == 0 ? job : job.toBuilder().setTurn(Math.max(0, job.getTurn() - ahead)).build();
  }

  /** Records in a new run that the clock of this node, {@code self}, has dated it. */
  void sign(JobRun.Builder run, String self) {
    run.setClock(self);
    ownAhead().ifPresent(run::setClockAhead);
  }

  private long offset(Job job, OptionalLong own) {
    if (job.getRemoved()) {
      return 0;
    }
    JobRun run = job.getRuns(0);
    return run.hasClockAhead() && own.isPresent()
        ? run.getClockAhead() - own.getAsLong()
        : sighting(job).map(it -> significant(it.seconds)).orElse(0L);
  }

  /** Empty if this node has never heard from the node that dated the latest run. */
  private Optional<Sighting> sighting(Job job) {
    JobRun run = job.getRuns(0);
    OptionalLong present = measured.apply(run.getClock());
    Sighting seen = sightings.get(job.getName());
    if (seen == null || seen.epoch != run.getEpoch()) {
      return present.stream()
          .mapToObj(it -> new Sighting(run.getEpoch(), it, boot(), it))
          .findAny();
    }
    long jump = boot() - seen.boot;
    long seconds = seen.first;
    if (jump > MIN_AHEAD) {
      seconds = present.orElse(seen.seconds);
    } else if (jump < -MIN_AHEAD) {
      seconds = seen.first - jump;
    }
    return Optional.of(new Sighting(seen.epoch, seconds, seen.boot, seen.first));
  }

  /** The Unix second at which elapsed time was 0. It changes only if this node's clock jumps. */
  private long boot() {
    return world.now().getEpochSecond() - world.nanoTime() / 1_000_000_000;
  }

  /**
   * By how many milliseconds this node's clock is ahead of most clocks; empty unless most agree.
   */
  private OptionalLong ownAhead() {
    LongStream peers = others.get().flatMapToLong(node -> measured.apply(node).stream());
    long[] clocks =
        LongStream.concat(LongStream.of(0), peers.limit(MAX_COMPARED)).sorted().toArray();
    long median = clocks[clocks.length / 2];
    long agreeing = LongStream.of(clocks).filter(it -> Math.abs(it - median) <= MIN_AHEAD).count();
    return agreeing > 1 && agreeing > clocks.length / 2
        ? OptionalLong.of(-significant(median))
        : OptionalLong.empty();
  }

  /** An offset in milliseconds; 0 if the delay of messages could explain it. */
  private static long significant(long seconds) {
    return seconds > MIN_AHEAD || seconds < -MIN_BEHIND ? seconds * 1_000 : 0;
  }
}
