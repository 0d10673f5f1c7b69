package io.ringdaemon.vote;

import io.ringdaemon.node.NodeLife;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The voters that an operator wants to add and to remove. It names no other voters, so repeating it
 * or asking late undoes nobody else's change.
 */
public record VoterChange(VoterList add, VoterList remove) {
  static final VoterChange NONE = new VoterChange(VoterList.EMPTY, VoterList.EMPTY);

  /** How far a change has come, and the reason unless it is done. */
  public record Progress(Status status, String reason) {
    static final Progress DONE = new Progress(Status.DONE, "");

    public static Progress waiting(String reason) {
      return new Progress(Status.WAITING, reason);
    }

    public static Progress refused(String reason) {
      return new Progress(Status.REFUSED, reason);
    }
  }

  /** A change that is refused stays so until something is repaired. */
  public enum Status {
    WAITING,
    DONE,
    REFUSED
  }

  /** An address that is in both lists is added. */
  public VoterChange {
    remove = remove.without(add);
  }

  public static VoterChange between(VoterList from, VoterList to) {
    return new VoterChange(to.without(from), from.without(to));
  }

  public VoterList applyTo(VoterList list) {
    return list.without(remove).with(add);
  }

  boolean isMadeIn(VoterList list) {
    return applyTo(list).equals(list);
  }

  /**
   * Why the result wouldn't be a usable list; empty if it would.
   *
   * @param nodeAt the reachable node at an address
   */
  Optional<String> fault(VoterList list, Function<String, Optional<NodeLife>> nodeAt) {
    VoterList goal = applyTo(list);
    if (goal.size() == 0 || goal.size() > VoterList.MAX_SIZE) {
      return Optional.of(
          "that would leave %d voters, but there should be three or five".formatted(goal.size()));
    }
    Map<NodeLife, String> addresses = new HashMap<>();
    for (String address : goal.addresses()) {
      Optional<NodeLife> node = nodeAt.apply(address);
      if (node.isEmpty() && !list.contains(address)) {
        return Optional.of(
            "no running member has the address %s. Compare it with \"ring-daemon members\", or let the host join first"
                .formatted(address));
      }
      String other = node.map(it -> addresses.put(it, address)).orElse(null);
      if (other != null) {
        return Optional.of("%s and %s are the same node".formatted(other, address));
      }
    }
    return Optional.empty();
  }

  /**
   * The next list on the way, which differs in one address. It adds before it removes, so that a
   * replacement never has fewer voters than before, and it removes voters that are down first. A
   * voter that only gets another name must be removed first, because a node has one vote.
   */
  VoterList nextStep(VoterList list, Function<String, Optional<NodeLife>> nodeAt) {
    List<NodeLife> voting = list.nodes(nodeAt);
    List<String> next = new ArrayList<>(list.addresses());
    Optional<String> added =
        add.without(list).addresses().stream()
            .filter(address -> nodeAt.apply(address).filter(voting::contains).isEmpty())
            .findFirst();
    if (added.isPresent() && list.size() <= VoterList.MAX_SIZE) {
      next.add(added.get());
    } else {
      remove.addresses().stream()
          .filter(list::contains)
          .min(Comparator.comparing(address -> nodeAt.apply(address).isPresent()))
          .ifPresent(next::remove);
    }
    return new VoterList(next);
  }
}
