package io.ringdaemon.lock;

import com.google.protobuf.ByteString;
import io.ringdaemon.lock.LockResult.Failure;
import io.ringdaemon.lock.internal.Capacity;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Applies commands to sessions and keys, with the rules of Consul (docs/dev/reference/locks.md).
 * Pure: it takes a table and the time, and returns a new table.
 *
 * <ul>
 *   <li>A key is held by at most one session. Locks are advisory: anyone can write a held key.
 *   <li>When a session ends, its keys are released or deleted, and nobody can acquire them during
 *       its lock-delay. After a release by the holder there is no delay.
 *   <li>Each change gets a larger index than all changes before it.
 * </ul>
 *
 * <p><b>Differs</b> from Consul: a plain write keeps {@code LockIndex}. Consul sets it to 0.
 */
public final class LockRules {
  /** Larger entries are returned only if an operation reads or changes them. */
  private static final int MAX_RETURNED = 4 << 10;

  /** The maximum size of results, so that they fit into a message between nodes. */
  private static final int MAX_RESULTS = 640 << 10;

  /** The largest value that still counts as part of a lock, and not as data. */
  private static final int MAX_LOCK_VALUE = 4 << 10;

  /** For strong locks. {@link StrongRules} limits them, and a read may return all of them. */
  static final LockRules STRONG =
      new LockRules(Long.MAX_VALUE, Capacity.MESSAGE_BYTES - (512 << 10));

  private static final LockResult TOO_LARGE =
      refused(new Failure(0, true, "the results are too large"));

  private final long maxMemory;
  private final int maxResults;

  /**
   * Commands are refused if the table would need more than {@code maxMemory} bytes. Sessions and
   * acquisitions may use a quarter more.
   */
  public LockRules(long maxMemory) {
    this(maxMemory, MAX_RESULTS);
  }

  private LockRules(long maxMemory, int maxResults) {
    this.maxMemory = maxMemory;
    this.maxResults = maxResults;
  }

  /** Whether a result fits into a message between nodes. */
  boolean fitsMessage(LockResult result) {
    return result.size() <= maxResults;
  }

  /** Whether a command is part of an election, and so may use room that plain writes leave. */
  static boolean mayUseReserve(LockCommand command) {
    return !(command instanceof LockCommand.Transaction transaction)
        || transaction.operations().stream()
            .allMatch(it ->
                it.verb().reads()
                    || ((it.verb() == Operation.Verb.LOCK || it.verb() == Operation.Verb.UNLOCK)
                        && it.value().size() <= MAX_LOCK_VALUE));
  }

  /** The table after a command, and the command's result. */
  public record Outcome(LockTable table, LockResult result) {}

  /** An operation failed, so the whole transaction is undone. */
  private static final class OperationException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private final boolean invalid;

    OperationException(boolean invalid, String text) {
      super(text, null, false, false);
      this.invalid = invalid;
    }
  }

  /** Changes that are made together. They all get the same index. */
  private static final class Edit {
    private final long index;
    private final long now;
    private final Map<String, LockEntry> changed = new TreeMap<>();
    private LockTable table;
    private long growth;

    Edit(LockTable table, long index, long now) {
      this.table = table;
      this.index = index;
      this.now = now;
    }

    LockEntry put(String id, LockEntry.Content content) {
      Optional<LockEntry> before = table.entry(id);
      if (before.isPresent() && before.get().content().equals(content)) {
        return before.get(); // don't notify waiting clients
      }
      LockEntry entry = new LockEntry(id, index, content);
      growth += entry.memory() - before.map(LockEntry::memory).orElse(0);
      table = table.with(entry);
      changed.put(id, entry);
      return entry;
    }

    /** When the key can be acquired, in Unix ms; 0 if that is now. */
    long delayedUntil(String key) {
      long until =
          table
              .entry(LockEntry.key(key))
              .map(it -> LockRules.delayedUntil(it.content()))
              .orElse(0L);
      return until > now ? until : 0;
    }

    LockTable changes() {
      return LockTable.of(changed.values());
    }
  }

  /**
   * Applies a command.
   *
   * @param index of the changes; larger than all in the table
   * @param now in Unix milliseconds
   */
  public Outcome apply(LockTable table, LockCommand command, long index, long now) {
    Edit edit = new Edit(table, index, now);
    LockResult result;
    switch (command) {
      case LockCommand.CreateSession create -> {
        LockEntry made =
            edit.put(LockEntry.session(create.id()), create.session().created(index, now));
        result = new LockResult(List.of(), List.of(made), edit.changes());
      }
      case LockCommand.RenewSession renew -> {
        return new Outcome(table, renewed(table, renew.id()));
      }
      case LockCommand.ReadSessions read -> {
        result =
            new LockResult(
                List.of(), List.of(), LockTable.of(table.range(LockEntry.session(read.prefix()))));
        return new Outcome(table, fitsMessage(result) ? result : TOO_LARGE);
      }
      case LockCommand.DestroySession destroy -> {
        end(edit, Set.of(destroy.id()));
        result = new LockResult(List.of(), List.of(), edit.changes());
      }
      case LockCommand.Transaction transaction ->
          result = transaction(edit, transaction.operations());
    }
    if (!result.done()) {
      return new Outcome(table, result);
    }

    if (edit.growth > 0 && isFull(edit.table, mayUseReserve(command))) {
      return noRoom(table, "");
    }
    return new Outcome(edit.table, result);
  }

  static Outcome noRoom(LockTable table, String detail) {
    String full =
        "no room for more locks%s: remove keys and sessions that nobody needs".formatted(detail);
    return new Outcome(table, refused(new Failure(0, true, full)));
  }

  /**
   * Tombstones may take as much memory again. If they counted like entries, a removal wouldn't make
   * room.
   */
  boolean isFull(LockTable table, boolean withReserve) {
    long reserve = withReserve ? maxMemory / 4 : 0;
    return Math.max(table.totals().memory(), table.memory() / 2) - reserve > maxMemory;
  }

  /**
   * Like {@link #apply}, for stores in which every node executes commands. There renewals are
   * stored too, unless the last one is less than a quarter of the TTL ago.
   */
  Outcome applyInStore(LockTable table, LockCommand command, long index, long now) {
    Optional<Session> renewed =
        command instanceof LockCommand.RenewSession renew
            ? table.session(renew.id())
            : Optional.empty();
    if (renewed.filter(session -> now - session.renewed() >= session.ttl().toMillis() / 4).isEmpty()
        || !(command instanceof LockCommand.RenewSession renew)) {
      return apply(table, command, index, now);
    }
    Edit edit = new Edit(table, index, now);
    LockEntry entry = edit.put(LockEntry.session(renew.id()), renewed.get().renewed(now));
    return new Outcome(edit.table, new LockResult(List.of(), List.of(entry), edit.changes()));
  }

  private static LockResult refused(Failure failure) {
    return new LockResult(List.of(failure), List.of(), LockTable.EMPTY);
  }

  private static LockResult renewed(LockTable table, String id) {
    return table
        .entry(LockEntry.session(id))
        .filter(entry -> !entry.isTombstone())
        .map(entry -> new LockResult(List.of(), List.of(entry), LockTable.EMPTY))
        .orElseGet(() -> refused(new Failure(0, true, "Session id '" + id + "' not found")));
  }

  /** The result for a transaction that was executed before. Its results are no longer known. */
  LockResult executedBefore(LockTable table, LockCommand.Transaction transaction) {
    Map<String, LockEntry> entries = read(table, transaction.operations());
    return new LockResult(List.of(), List.of(), LockTable.of(entries.values()), true);
  }

  /** Ends sessions that expired or whose node failed. */
  public Outcome invalidate(LockTable table, Collection<String> sessions, long index, long now) {
    Edit edit = new Edit(table, index, now);
    end(edit, new HashSet<>(sessions));
    return new Outcome(edit.table, new LockResult(List.of(), List.of(), edit.changes()));
  }

  /**
   * The entries of {@code seen} that say who may work: its sessions, and the keys that are locks
   * there or in the {@code restored} table. Other keys keep the value of the backup.
   */
  static LockTable toWriteBack(LockTable restored, LockTable seen) {
    Stream<LockEntry> locks =
        seen.keys("").stream()
            .filter(entry ->
                delayedUntil(entry.content()) > 0
                    || Stream.of(seen, restored)
                        .anyMatch(
                            it -> it.key(entry.name()).filter(LockedKey::isHeld).isPresent()));
    return LockTable.of(Stream.concat(seen.sessions().stream(), locks).toList());
  }

  /** Whether a lock-delay was dated by a clock that was ahead, and would last far too long. */
  static boolean isOverlong(long delayedUntil, long now) {
    return delayedUntil > now + 2 * Session.MAX_LOCK_DELAY.toMillis();
  }

  /** Makes such delays end after the longest time that a session can ask for. */
  static Outcome shortenDelays(LockTable table, long index, long now) {
    Edit edit = new Edit(table, index, now);
    long until = now + Session.MAX_LOCK_DELAY.toMillis();
    for (LockEntry entry : table.keys("")) {
      if (isOverlong(delayedUntil(entry.content()), now)) {
        edit.put(
            entry.id(),
            entry.content() instanceof LockedKey key
                ? key.released(until)
                : new LockEntry.Removed(until));
      }
    }
    return new Outcome(edit.table, new LockResult(List.of(), List.of(), edit.changes()));
  }

  static long delayedUntil(LockEntry.Content content) {
    return switch (content) {
      case LockedKey key -> key.delayedUntil();
      case LockEntry.Removed removed -> removed.delayedUntil();
      case Session _ -> 0;
    };
  }

  /**
   * Ends sessions, and releases or deletes their keys. After a partition, keys may also be held by
   * sessions that no longer exist.
   */
  private static void end(Edit edit, Set<String> sessions) {
    for (LockEntry entry : edit.table.keys("")) {
      if (entry.content() instanceof LockedKey key && sessions.contains(key.session())) {
        Optional<Session> session = edit.table.session(key.session());
        long delayed = session.map(ended -> ended.delayedUntil(edit.now)).orElse(0L);
        boolean delete = session.filter(Session::deletes).isPresent();
        edit.put(entry.id(), delete ? new LockEntry.Removed(delayed) : key.released(delayed));
      }
    }
    for (String id : sessions) {
      if (edit.table.session(id).isPresent()) {
        edit.put(LockEntry.session(id), new LockEntry.Removed(0));
      }
    }
  }

  private LockResult transaction(Edit edit, List<Operation> operations) {
    LockTable before = edit.table;
    List<Failure> failures = new ArrayList<>();
    List<LockEntry> results = new ArrayList<>();
    for (int i = 0; i < operations.size(); i++) {
      if (LockResult.sizeOf(results) > maxResults) { // stop before they get much larger
        return TOO_LARGE;
      }
      try {
        execute(edit, operations.get(i), results);
      } catch (OperationException failed) {
        failures.add(new Failure(i, failed.invalid, String.valueOf(failed.getMessage())));
      }
    }
    boolean done = failures.isEmpty();
    List<LockEntry> returned = done ? results : List.of();
    Map<String, LockEntry> entries = read(done ? edit.table : before, operations);
    LockResult result = new LockResult(failures, returned, LockTable.of(entries.values()));
    if (LockResult.sizeOf(returned) > maxResults || !fitsMessage(result)) {
      return TOO_LARGE;
    }
    if (!done || edit.changed.isEmpty()) {
      return result;
    }
    entries.putAll(edit.changed);
    return new LockResult(failures, returned, LockTable.of(entries.values()));
  }

  /** The entries that the operations refer to, so that the requesting node gets them, too. */
  private static Map<String, LockEntry> read(LockTable table, List<Operation> operations) {
    Map<String, LockEntry> found = new TreeMap<>();
    for (Operation operation : operations) {
      if (operation.verb() == Operation.Verb.GET_TREE) {
        table.keys(operation.key()).forEach(entry -> found.put(entry.id(), entry));
      } else {
        table
            .entry(LockEntry.key(operation.key()))
            .filter(entry -> entry.size() <= MAX_RETURNED || operation.verb().reads())
            .ifPresent(entry -> found.put(entry.id(), entry));
      }
    }
    return found;
  }

  private static void execute(Edit edit, Operation operation, List<LockEntry> results) {
    String name = operation.key();
    if (name.length() > LockTableCodec.MAX_KEY) {
      throw new OperationException(true, "The key is too long");
    }
    String id = LockEntry.key(name);
    Optional<LockEntry> entry = edit.table.entry(id).filter(found -> !found.isTombstone());
    switch (operation.verb()) {
      case SET -> set(edit, operation, results);
      case CAS -> {
        require(
            entry.map(LockEntry::index).orElse(0L) == operation.index(),
            "failed to set key \"%s\", index is stale",
            name);
        set(edit, operation, results);
      }
      case LOCK -> lock(edit, operation, results);
      case UNLOCK -> unlock(edit, operation, results);
      case GET -> {
        require(entry.isPresent(), "key \"%s\" doesn't exist", name);
        results.add(entry.orElseThrow());
      }
      case GET_OR_EMPTY ->
          results.add(
              entry.orElseGet(
                  () -> new LockEntry(id, 0, new LockedKey(ByteString.EMPTY, 0, "", 0, 0, 0))));
      case GET_TREE ->
          edit.table.keys(name).stream()
              .filter(found -> !found.isTombstone())
              .forEach(results::add);
      case CHECK_INDEX -> {
        require(entry.isPresent(), "failed to check index, key \"%s\" doesn't exist", name);
        long index = entry.orElseThrow().index();
        require(
            index == operation.index(),
            "failed index check for key \"%s\", current modify index %d != %d",
            name,
            index,
            operation.index());
        results.add(withoutValue(entry.orElseThrow()));
      }
      case CHECK_SESSION -> {
        require(entry.isPresent(), "failed to check session, key \"%s\" doesn't exist", name);
        String holder = edit.table.key(name).map(LockedKey::session).orElse("");
        require(
            holder.equals(operation.session()),
            "failed session check for key \"%s\", current session \"%s\" != \"%s\"",
            name,
            holder,
            operation.session());
        results.add(withoutValue(entry.orElseThrow()));
      }
      case CHECK_NOT_EXISTS -> require(entry.isEmpty(), "key \"%s\" exists", name);
      case DELETE -> entry.ifPresent(found -> delete(edit, found));
      case DELETE_TREE ->
          edit.table.keys(name).stream()
              .filter(found -> !found.isTombstone())
              .forEach(found -> delete(edit, found));
      case DELETE_CAS -> {
        require(
            entry.isEmpty() || entry.get().index() == operation.index(),
            "failed to delete key \"%s\", index is stale",
            name);
        entry.ifPresent(found -> delete(edit, found));
      }
    }
  }

  @SuppressWarnings("AnnotateFormatMethod") // no dependency has the annotation
  private static void require(boolean holds, String text, Object... args) {
    if (!holds) {
      throw new OperationException(false, text.formatted(args));
    }
  }

  private static void set(Edit edit, Operation operation, List<LockEntry> results) {
    LockedKey key = existingOrNew(edit, operation.key()).with(operation.value(), operation.flags());
    results.add(withoutValue(edit.put(LockEntry.key(operation.key()), key)));
  }

  private static LockedKey existingOrNew(Edit edit, String name) {
    return edit.table
        .key(name)
        .orElseGet(
            () -> new LockedKey(ByteString.EMPTY, 0, "", 0, edit.index, edit.delayedUntil(name)));
  }

  private static void lock(Edit edit, Operation operation, List<LockEntry> results) {
    String name = operation.key();
    String session = operation.session();
    require(edit.delayedUntil(name) == 0, "failed to lock key \"%s\" due to lock delay", name);
    checkSession(session);
    if (edit.table.session(session).isEmpty()) {
      throw new OperationException(true, "invalid session \"%s\"".formatted(session));
    }
    LockedKey key = existingOrNew(edit, name).with(operation.value(), operation.flags());
    if (!key.session().equals(session)) {
      require(!key.isHeld(), "failed to lock key \"%s\", lock is already held", name);
      key = key.acquiredBy(session);
    }
    results.add(withoutValue(edit.put(LockEntry.key(name), key)));
  }

  private static void unlock(Edit edit, Operation operation, List<LockEntry> results) {
    String name = operation.key();
    checkSession(operation.session());
    Optional<LockedKey> key = edit.table.key(name);
    require(
        key.isPresent() && key.get().session().equals(operation.session()),
        "failed to unlock key \"%s\", lock isn't held, or is held by another session",
        name);
    LockedKey released = key.orElseThrow().with(operation.value(), operation.flags()).released(0);
    results.add(withoutValue(edit.put(LockEntry.key(name), released)));
  }

  private static void checkSession(String session) {
    if (session.isEmpty()) {
      throw new OperationException(true, "missing session");
    }
  }

  private static void delete(Edit edit, LockEntry entry) {
    edit.put(entry.id(), new LockEntry.Removed(edit.delayedUntil(entry.name())));
  }

  private static LockEntry withoutValue(LockEntry entry) {
    return entry.content() instanceof LockedKey key
        ? new LockEntry(entry.id(), entry.index(), key.with(ByteString.EMPTY, key.flags()))
        : entry;
  }
}
