package io.ringdaemon.lock;

import java.util.List;

/**
 * What a {@link LockCommand} did.
 *
 * @param failures why nothing was changed; empty if the command succeeded
 * @param results what the operations return, in their order
 * @param entries the leader's current entries: those that were changed or read, and those that
 *     prevented the command
 * @param repeated whether the command had been executed before; then there are no results
 */
public record LockResult(
    List<Failure> failures, List<LockEntry> results, LockTable entries, boolean repeated) {
  /**
   * An operation that can't be done.
   *
   * @param operation its position in the transaction
   * @param invalid whether it can't be done even if nobody holds the lock
   * @param text the same text as in Consul
   */
  public record Failure(int operation, boolean invalid, String text) {}

  public LockResult {
    failures = List.copyOf(failures);
    results = List.copyOf(results);
  }

  public LockResult(List<Failure> failures, List<LockEntry> results, LockTable entries) {
    this(failures, results, entries, false);
  }

  public boolean done() {
    return failures.isEmpty();
  }

  /** Whether a result is also among the entries, so that a message needs to contain only its id. */
  boolean isEntry(LockEntry result) {
    return entries.entry(result.id()).filter(result::equals).isPresent();
  }

  /** Approximate size in a message, in bytes. */
  long size() {
    long size = sizeOf(entries.entries());
    for (LockEntry result : results) {
      size += result.size() - (isEntry(result) ? result.content().size() : 0);
    }
    return size;
  }

  static long sizeOf(List<LockEntry> entries) {
    long size = 0;
    for (LockEntry entry : entries) {
      size += entry.size();
    }
    return size;
  }

  /** Approximate memory in bytes. */
  public long memory() {
    long memory = 100 + entries.memory();
    for (LockEntry result : results) {
      memory += result.memory();
    }
    return memory;
  }
}
