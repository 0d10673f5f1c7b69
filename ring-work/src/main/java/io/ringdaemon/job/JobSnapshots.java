package io.ringdaemon.job;

import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.SnapshotEntry;
import io.ringdaemon.proto.SnapshotPart;
import io.ringdaemon.proto.SnapshotResult.Effect;
import io.ringdaemon.snapshot.internal.SnapshotRefusedException;
import io.ringdaemon.snapshot.internal.SnapshotTable;
import io.ringdaemon.table.SharedTable;
import io.ringdaemon.table.internal.EditStamps;
import io.ringdaemon.time.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The jobs of a ring in a snapshot, by the rules of {@link SavedJobs}. */
record JobSnapshots(World world, NodeLife self, JobKeeper keeper)
    implements SnapshotTable<JobTable> {
  /** The jobs to write, and the effects of all entries. */
  private record Plan(List<Job> jobs, Map<String, Effect> effects) {}

  @Override
  public CompletionStage<JobTable> committed() {
    return keeper
        .applyToAll(state -> SharedTable.Outcome.unchanged(state.table(), state))
        .thenApply(SnapshotTable::done);
  }

  @Override
  public boolean hasManyWriters() {
    return keeper.isOneValue();
  }

  @Override
  public TimeUnit unit() {
    return TimeUnit.MILLISECONDS;
  }

  @Override
  public long highest(JobTable table) {
    return table.entries().stream().mapToLong(entry -> entry.job().getIndex()).max().orElse(0);
  }

  @Override
  public long version(JobTable table, String name) {
    return table.job(name).getIndex();
  }

  @Override
  public Stream<SnapshotEntry> entries(JobTable table) {
    return table.jobs().stream()
        .map(job ->
            SnapshotEntry.newBuilder()
                .setName(job.getName())
                .setContent(SavedJobs.of(job, world.now().toEpochMilli()).toByteString())
                .setSummary(SavedJobs.summary(job))
                .setRunning(JobRules.isCronJob(job) && JobRules.isRunning(job))
                .build());
  }

  @Override
  public Trial<JobTable> check(JobTable table, SnapshotPart part, boolean replace) {
    Plan plan = plan(table, part, replace);
    // Dates take room too.
    List<Job> dated =
        plan.jobs.stream()
            .map(job ->
                job.toBuilder()
                    .setIndex(world.now().toEpochMilli())
                    .setTimestamp(world.now().getEpochSecond())
                    .build())
            .toList();
    return new Trial<>(with(table, dated, part), plan.effects);
  }

  @Override
  public CompletionStage<Map<String, Effect>> restore(
      SnapshotPart part, boolean replace, String actor) {
    return keeper
        .<Map<String, Effect>>applyToAll(state -> {
          JobTable table = state.table();
          Plan plan = plan(table, part, replace);
          long floor = Math.max(part.getHighest(), keeper.floor());
          List<Job> versions =
              plan.jobs.stream()
                  .map(job ->
                      stamped(table, keeper.nextVersion(table, job, floor, state.votedEpoch())))
                  .toList();
          return new SharedTable.Outcome<>(
              plan.effects, with(table, versions, part), JobTable.of(versions), Map.of());
        })
        .thenApply(SnapshotTable::done);
  }

  private static Plan plan(JobTable table, SnapshotPart part, boolean replace) {
    Plan plan = new Plan(new ArrayList<>(), new HashMap<>());
    for (SnapshotEntry entry : part.getEntriesList()) {
      Job saved =
          JobCodec.checked(
              ProtobufLimit.parse(entry.getContent().toByteArray(), Job.getDefaultInstance()));
      if (saved.getRemoved() || JobRules.isRunning(saved)) {
        throw new MalformedValueException("a job that is removed or running");
      }
      Job job = table.job(saved.getName());
      Job restored = SavedJobs.restored(job, saved);
      Effect effect =
          job.getRemoved() ? Effect.NEW : restored.equals(job) ? Effect.SAME : Effect.DIFFERENT;
      plan.effects.put(saved.getName(), effect);
      if (SnapshotTable.writes(effect, replace)) {
        plan.jobs.add(restored);
      } else if (job.getIndex() < part.getHighest()) {
        plan.jobs.add(job); // for its next epoch
      }
    }
    return plan;
  }

  /** A restored pause is an operator's edit, which no merge may undo in silence. */
  private Job stamped(JobTable before, Job job) {
    return keeper.stampsEdits() && job.getPaused() != before.job(job.getName()).getPaused()
        ? job.toBuilder()
            .clearEdits()
            .addAllEdits(EditStamps.add(job.getEditsList(), self, job.getIndex()))
            .build()
        : job;
  }

  private JobTable with(JobTable table, List<Job> jobs, SnapshotPart part) {
    if (jobs.isEmpty()) {
      return table;
    }
    JobTable next = table.withJobs(jobs);
    // The jobs of several rings come together here. Beyond the usual limit, new names are refused
    // as in any full table.
    int limit = part.getSeveralRings() ? JobCodec.INSTANCE.maxEntries() : JobRoom.MAX_JOBS;
    if (next.entries().size() - next.tombstones()
        > Math.max(limit, table.entries().size() - table.tombstones())) {
      throw new SnapshotRefusedException(
          "The snapshot and this cluster have more than %,d jobs together. Remove some with \"ring-daemon jobs NAME --remove\"."
              .formatted(limit));
    }
    SnapshotTable.requireFit(keeper.shared().tooLarge(next, 1));
    return next;
  }
}
