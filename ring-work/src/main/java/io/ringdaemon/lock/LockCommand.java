package io.ringdaemon.lock;

import io.ringdaemon.command.Command;
import io.ringdaemon.time.internal.Lane;
import java.util.List;

/** A command of a client for sessions and keys. Only the leader executes it. */
public sealed interface LockCommand extends Command {
  /** Creates a session. Its id must be new. */
  record CreateSession(String id, Session session) implements LockCommand {
    @Override
    public String lane() {
      return Lane.LOCKS.name();
    }
  }

  /** Restarts the TTL of a session. */
  record RenewSession(String id) implements LockCommand {
    @Override
    public String lane() {
      return Lane.RENEWALS.name();
    }

    @Override
    public String holder() {
      return id;
    }
  }

  /** Reads the sessions whose ids begin with {@code prefix}. Needs protocol level 12. */
  record ReadSessions(String prefix) implements LockCommand {
    @Override
    public String lane() {
      return Lane.LOCKS.name();
    }
  }

  /** Ends a session. */
  record DestroySession(String id) implements LockCommand {
    @Override
    public String lane() {
      return Lane.RENEWALS.name();
    }

    @Override
    public String holder() {
      return id;
    }

    @Override
    public boolean isEnd() {
      return true;
    }
  }

  /**
   * Executes all operations atomically.
   *
   * @param id prevents the transaction from being executed twice; 0 if that would do no harm
   */
  record Transaction(long id, List<Operation> operations) implements LockCommand {
    public Transaction {
      operations = List.copyOf(operations);
    }

    public Transaction(List<Operation> operations) {
      this(0, operations);
    }

    /** Returns this with an id, if executing it twice could do harm. */
    public Transaction identified(long newId) {
      List<Operation.Verb> verbs = operations.stream().map(Operation::verb).toList();
      boolean repeatable =
          verbs.stream().allMatch(Operation.Verb::reads)
              || verbs.stream().allMatch(verb -> verb == Operation.Verb.LOCK);
      return repeatable ? this : new Transaction(newId, operations);
    }

    @Override
    public String holder() {
      for (Operation operation : operations) {
        if (!operation.session().isEmpty()) {
          return operation.session();
        }
      }
      return "";
    }

    @Override
    public boolean isEnd() {
      return operations.size() == 1 && operations.getFirst().verb() == Operation.Verb.UNLOCK;
    }

    @Override
    public String lane() {
      return (isEnd() ? Lane.RENEWALS : Lane.LOCKS).name();
    }

    @Override
    public int memory() {
      int bytes = 0;
      for (Operation operation : operations) {
        bytes += operation.size();
      }
      return bytes;
    }
  }

  /** Whether it changes sessions or keys. A renewal only restarts a timer. */
  default boolean writes() {
    return switch (this) {
      case Transaction(_, var operations) -> !operations.stream().allMatch(it -> it.verb().reads());
      case CreateSession _, DestroySession _ -> true;
      case RenewSession _, ReadSessions _ -> false;
    };
  }

  @Override
  default boolean waitsForDisk() {
    return writes();
  }

  @Override
  default boolean needsLeader() {
    return true;
  }
}
