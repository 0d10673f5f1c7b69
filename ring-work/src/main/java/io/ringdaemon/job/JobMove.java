package io.ringdaemon.job;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.internal.StoreOption;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.proto.Job;
import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.proto.JobResult;
import io.ringdaemon.proto.JobResult.Decision;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.table.SharedTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The rules for moving a ring's jobs between one value and entries, in etcd and Consul ({@code
 * jobs_as_entries}).
 *
 * <p><b>Threading:</b> confined to the loop.
 */
final class JobMove {
  private static final int MAX_NAMES = 10;

  /** A host that has left the ring in order may only be rebooting. */
  private static final long REBOOT_TIME = Duration.ofMinutes(10).toMillis();

  private static final int MAX_LACKING = 1_000;

  private final RingMember member;

  /** When the instances without the option were last up, unless they have failed since. */
  private final Map<String, Long> lacking = BoundedMap.fifo(MAX_LACKING);

  private long nextCheck = Long.MIN_VALUE;
  private long checkedIndex; // of the member's view
  private boolean wanted;

  JobMove(RingMember member) {
    this.member = member;
  }

  /** Must be called regularly, with elapsed milliseconds. */
  void see(long now) {
    if (checkedIndex == member.index() && now < nextCheck) {
      return;
    }
    checkedIndex = member.index();
    nextCheck = now + REBOOT_TIME / 100;
    List<Instance> instances = member.storedRing().instances();
    for (Instance one : instances) {
      // Gossip may report that a host has left before the store has removed its instance.
      if (hasOption(one) || (one.health().down() && !one.health().hasLeft())) {
        lacking.remove(one.id());
      } else if (!one.health().down()) {
        lacking.put(one.id(), now);
      }
    }
    lacking.values().removeIf(seen -> now - seen > REBOOT_TIME);
    wanted =
        !instances.isEmpty()
            && lacking.isEmpty()
            && instances.stream().allMatch(JobMove::hasOption);
  }

  /** Instances that are down or have just left count too, because they may return as they were. */
  boolean isWanted() {
    return wanted;
  }

  private static boolean hasOption(Instance instance) {
    return StoreOption.JOBS_AS_ENTRIES.isIn(instance.desc().versions());
  }

  /**
   * Whether an instance belongs to a daemon that can neither decide on entries nor ask for them.
   */
  static boolean needsValue(Instance instance) {
    return instance.desc().ofRingDaemon() && !MeshState.gossips(instance.desc().versions());
  }

  /**
   * No daemon may have the option, because the jobs would move again when the others are stopped.
   */
  CompletionStage<JobResult> fold(SharedTable<JobTable> table, JobRequest request) {
    Job none = JobTable.EMPTY.job(request.getName());
    List<String> names =
        member.ring().instances().stream()
            .filter(JobMove::hasOption)
            .map(Instance::id)
            .limit(MAX_NAMES)
            .toList();
    if (!names.isEmpty()) {
      return CompletableFuture.completedFuture(
          JobRules.result(
              Decision.REFUSED,
              none,
              "These daemons still have jobs_as_entries: %s. Set it to false and restart them, or forget those that are gone."
                  .formatted(String.join(", ", names))));
    }
    String tooLarge =
        "The jobs don't fit into one value: %s. Remove some with \"ring-daemon jobs NAME --remove\".";
    return table
        .fold(JobRoom.SHORTER_FORMS)
        .thenApply(refusal ->
            JobRules.result(
                refusal.isEmpty() ? Decision.GRANTED : Decision.REFUSED,
                none,
                refusal.map(tooLarge::formatted).orElse("")));
  }

  /**
   * Each job with its later turn. Pauses are those of the entries, because those of a restored
   * value are old.
   */
  static JobTable reconciled(JobTable entries, JobTable value) {
    List<Job> later = new ArrayList<>();
    for (Job other : value.jobs()) {
      Job own = entries.job(other.getName());
      if (own.getRemoved() ? other.getIndex() > own.getIndex() : other.getTurn() > own.getTurn()) {
        later.add(
            SavedJobs.withPauseOf(own.getRemoved() ? other : own, other.toBuilder())
                .setTerm(Math.max(own.getTerm(), other.getTerm()))
                .setIndex(Math.max(own.getIndex(), other.getIndex()) + 1)
                .setTimestamp(Math.max(own.getTimestamp(), other.getTimestamp()))
                .build());
      }
    }
    return entries.withJobs(later);
  }
}
