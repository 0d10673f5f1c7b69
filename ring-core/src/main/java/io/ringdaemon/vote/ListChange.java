package io.ringdaemon.vote;

import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.VoteAnswer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Decides when a node begins to use the list of voters in its configuration. Voters answer only
 * nodes with their own list, so nobody may lead while they differ. They therefore wait for each
 * other, and change together.
 *
 * <p>Lists that differ in two addresses can have separate majorities. So a step changes one
 * address, and is begun only after an election with the list in use, which shows that no earlier
 * list has a majority any more.
 *
 * <p>Pure: elapsed time is passed in. <b>Bounds:</b> one answer for each address of both lists.
 */
final class ListChange {
  static final String NO_ANSWERS = "the voters haven't answered yet";

  /**
   * The least time between an election and the next step. Meanwhile a new voter gets the tables of
   * jobs and locks. Without them it doesn't count for the tables' majority in the next list.
   */
  static final Duration STEP_PAUSE = Duration.ofSeconds(3);

  private record Report(VoteAnswer answer, long asked) {}

  private final VoterList from;
  private final VoterList to;
  private final Map<String, Report> reports = new HashMap<>(); // by address

  ListChange(VoterList from, VoterList to) {
    this.from = from;
    this.to = to;
  }

  /** The addresses that only the new list has. */
  List<String> added() {
    return to.addresses().stream().filter(address -> !from.addresses().contains(address)).toList();
  }

  void onAnswer(String address, VoteAnswer answer, long asked) {
    if (from.addresses().contains(address) || to.addresses().contains(address)) {
      reports.put(address, new Report(answer, asked));
    }
  }

  /**
   * Why the new list can't be used yet; empty if it can.
   *
   * @param elected whether a leader has been elected with the list in use
   * @param nodeAt the reachable node at an address
   */
  Optional<String> obstacle(
      boolean elected, Function<String, Optional<NodeLife>> nodeAt, long now) {
    List<VoteAnswer> ofVoters =
        from.addresses().stream().flatMap(address -> answer(address, now).stream()).toList();
    if (ofVoters.stream().filter(it -> it.getElected() == to.hash()).count() >= from.majority()) {
      return Optional.empty(); // this node has missed the steps
    }
    if (!to.isOneStepFrom(from)) {
      return Optional.of("it differs in more than one address; remove or add one at a time");
    }
    if (reports.isEmpty()) {
      return Optional.of(NO_ANSWERS);
    }
    if (ofVoters.stream().anyMatch(this::hasChanged)) {
      return Optional.empty();
    }
    if (!elected) {
      return Optional.of("no leader has been elected with the list in use");
    }
    List<String> awaited =
        to.addresses().stream()
            .filter(address -> from.addresses().contains(address) && !isReady(address, now))
            .flatMap(address -> nodeAt.apply(address).stream())
            .map(NodeLife::name)
            .toList();
    if (!awaited.isEmpty()) {
      return Optional.of("the same change is still missing on " + String.join(", ", awaited));
    }
    List<String> missing = to.addresses().stream().filter(it -> !isReady(it, now)).toList();
    return to.addresses().size() - missing.size() >= to.majority()
        ? Optional.empty()
        : Optional.of(
            "it has no majority until more of these run with it: " + String.join(", ", missing));
  }

  private boolean isReady(String address, long now) {
    return answer(address, now)
        .filter(it -> it.getConfigured() == to.hash() || hasChanged(it))
        .filter(it -> from.addresses().contains(address) || !it.getStarting())
        .isPresent();
  }

  /** Older daemons name their list only in their refusal. */
  private boolean hasChanged(VoteAnswer answer) {
    return answer.getProblem().equals(to.refusal());
  }

  private Optional<VoteAnswer> answer(String address, long now) {
    return Optional.ofNullable(reports.get(address))
        .filter(report -> now - report.asked < VoteTiming.validityOf(report.answer))
        .map(Report::answer);
  }
}
