package io.ringdaemon.command;

import java.util.Optional;

/**
 * The result of a command.
 *
 * @param version version of the value afterwards, on the node that executed the command
 * @param why why it was not executed; otherwise empty
 * @param effect what it changed; empty unless it was executed
 * @param cause what decisions need to know of a refusal
 */
public record Result<T>(
    Outcome outcome, String version, String why, Optional<T> effect, Cause cause) {
  /** Why a command was refused. */
  public enum Cause {
    OTHER(""),
    /** Only a leader may execute it, and there is none. */
    NO_LEADER("nobody leads now"),
    /** The leader's disk has failed. */
    UNWRITABLE("the leader can't write to its data_dir: ");

    private final String words;

    Cause(String words) {
      this.words = words;
    }

    /** The words that its refusals have. Other daemons recognize them, so they can't change. */
    public String words() {
      return words;
    }

    /** Decodes a refusal from another daemon. Messages have no field for the cause. */
    public static Cause parse(String why) {
      if (why.equals(NO_LEADER.words)) {
        return NO_LEADER;
      }
      return why.contains(UNWRITABLE.words) ? UNWRITABLE : OTHER;
    }
  }

  /** With the cause {@link Cause#OTHER}. */
  public Result(Outcome outcome, String version, String why, Optional<T> effect) {
    this(outcome, version, why, effect, Cause.OTHER);
  }

  /** The outcome of a command. */
  public enum Outcome {
    DONE,
    /** The value is no longer at the version that the command was based on. */
    STALE,
    REFUSED,
    /** The node or store needed did not answer. It may or may not have been executed. */
    UNANSWERED
  }

  /** The command was executed. */
  public static <T> Result<T> done(String version, T effect) {
    return new Result<>(Outcome.DONE, version, "", Optional.of(effect));
  }

  /** The ring has changed and is now at {@code version}. */
  public static <T> Result<T> stale(String version) {
    return new Result<>(
        Outcome.STALE, version, "the ring is at version " + version + " by now", Optional.empty());
  }

  /** The command was refused, for the reason {@code why}. */
  public static <T> Result<T> refused(String version, String why) {
    return new Result<>(Outcome.REFUSED, version, why, Optional.empty());
  }

  /** The command was refused, for a reason that callers tell apart from others. */
  public static <T> Result<T> refused(String version, String why, Cause cause) {
    return new Result<>(Outcome.REFUSED, version, why, Optional.empty(), cause);
  }

  /** The command was refused, because it needs a leader. */
  public static <T> Result<T> noLeader(String version) {
    return refused(version, Cause.NO_LEADER.words, Cause.NO_LEADER);
  }

  /** The refusal of a command that needed this one, which wasn't executed. */
  public <R> Result<R> asRefusal() {
    return refused("", why, cause);
  }

  /** {@code node}, the only one that may make the change, did not answer. */
  public static <T> Result<T> unanswered(String version, String node) {
    return unanswered(
        "node %s, which alone can make this change, did not answer".formatted(node),
        "Repeat it when the node is reachable, or send it to that node",
        version);
  }

  /** The store did not answer. */
  public static <T> Result<T> storeUnanswered(String version) {
    return unanswered("the store did not answer", "Repeat it when the store answers", version);
  }

  /** A command that must not be repeated may have been executed. */
  public static <T> Result<T> unknown(String version, String why) {
    return unanswered(why, "Check before you repeat it", version);
  }

  private static <T> Result<T> unanswered(String what, String remedy, String version) {
    return new Result<>(
        Outcome.UNANSWERED,
        version,
        "%s; the change may or may not be made. %s".formatted(what, remedy),
        Optional.empty());
  }
}
