package io.ringdaemon.feature.elections;

import io.ringdaemon.client.internal.LeaderTaskLabel;
import io.ringdaemon.pool.Pool;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the tasks that run nowhere, because the leader of a ring lacks them while other candidates
 * have them. Instances of the starter for Spring Boot name their tasks in a label.
 */
final class MissingTasks {
  /** Instances also differ while a new version is rolled out, so until then it is a notice. */
  private static final Duration GRACE = Duration.ofMinutes(1);

  private MissingTasks() {}

  /** {@code ring} has the election's name. */
  static Optional<Finding> of(ApplicationElection election, Ring ring, Instant now) {
    return election
        .leader()
        .flatMap(leader ->
            ring.instance(leader.worker().getInstance())
                .flatMap(it -> LeaderTaskLabel.read(it.labels()))
                .flatMap(running -> {
                  List<Instance> others =
                      election.candidates().stream()
                          .filter(Pool::canTakeItems)
                          .flatMap(it -> ring.instance(it.getInstance()).stream())
                          .filter(it -> !tasks(it).allMatch(running::contains))
                          .toList();
                  List<String> missing =
                      others.stream()
                          .flatMap(MissingTasks::tasks)
                          .filter(it -> !running.contains(it))
                          .distinct()
                          .sorted()
                          .toList();
                  Instant settled = now.minus(GRACE);
                  boolean lasts =
                      leader.epoch() < settled.toEpochMilli() // an epoch is the date of its term
                          && others.stream()
                              .anyMatch(it -> it.desc().registered() < settled.getEpochSecond());
                  return missing.isEmpty()
                      ? Optional.empty()
                      : Optional.of(
                          finding(election, leader.worker().getInstance(), missing, others, lasts));
                }));
  }

  private static Stream<String> tasks(Instance instance) {
    return LeaderTaskLabel.read(instance.labels()).stream().flatMap(List::stream);
  }

  private static Finding finding(
      ApplicationElection election,
      String leader,
      List<String> missing,
      List<Instance> others,
      boolean lasts) {
    return new Finding(
            ProblemCode.ELECTION_FAILING,
            lasts ? Finding.Level.WARNING : Finding.Level.NOTICE,
            "task missing",
            "The leader of the election %s, %s, lacks these tasks: %s."
                .formatted(election.name(), leader, Wording.names(missing)),
            "They run nowhere, although other candidates have them: %s."
                .formatted(Wording.names(others.stream().map(Instance::id).toList())),
            "Give all instances the same LeaderTask beans. Until then, let one that has them lead: ring-daemon resign %s --to=ID"
                .formatted(election.name()))
        .ofKind("task missing")
        .withSubject(election.name())
        .with(new Finding.Details(election.address().href(), ""));
  }
}
