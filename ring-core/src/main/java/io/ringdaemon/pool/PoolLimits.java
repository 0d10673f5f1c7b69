package io.ringdaemon.pool;

import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Printable;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * What a pool may contain. Each change sends and saves a whole pool, up to four times a second, so
 * pools must stay small.
 */
public final class PoolLimits {
  public static final int MAX_ITEMS = 4_096;
  public static final int MAX_WORKERS = 100;
  public static final int MAX_ITEM_BYTES = 200;
  public static final int MAX_ID_BYTES = 128;

  public static final int MAX_ELECTIONS = 200;

  /** Items that a worker may release in one request. */
  public static final int MAX_RELEASED = 256;

  /** Characters of a failure's reason. */
  public static final int MAX_REASON = 100;

  static final int MAX_POOL_BYTES = 64 << 10;
  static final int MAX_TABLE_BYTES = 256 << 10;
  static final int MAX_ELECTIONS_BYTES = 1 << 20;

  /** Leaves room for {@link #MAX_WORKERS} with names of the usual length. */
  private static final int MAX_LIST_BYTES = 44 << 10;

  static final int MAX_FAILURE_BYTES = 2 << 10;

  // The most that these take when encoded, whatever their values are.
  private static final int GRANT_BYTES = 8;
  private static final int WORKER_STATE_BYTES = 56;
  private static final int HEAD_BYTES = 200;

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._@:-]{0,127}");
  private static final Pattern INCARNATION = Pattern.compile("[A-Za-z0-9._-]{1,64}");

  private PoolLimits() {}

  public static boolean isPoolName(String text) {
    return NAME.matcher(text).matches();
  }

  public static boolean isIncarnation(String text) {
    return INCARNATION.matcher(text).matches();
  }

  public static boolean isItem(String text) {
    return isPathSegment(text, MAX_ITEM_BYTES);
  }

  public static boolean isWorkerId(String text) {
    return isPathSegment(text, MAX_ID_BYTES);
  }

  private static boolean isPathSegment(String text, int maxBytes) {
    return !text.isEmpty()
        && !text.equals(".")
        && !text.equals("..")
        && bytes(text) <= maxBytes
        && text.strip().equals(text)
        && Printable.text(text).equals(text);
  }

  private static int bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  /** Why a list doesn't fit into a pool; empty if it does. */
  public static Optional<String> tooLong(List<String> items) {
    return items.size() <= MAX_ITEMS && listBytes(items) <= MAX_LIST_BYTES
        ? Optional.empty()
        : Optional.of(
            "A list of %d such items is too long. A pool has room for about 1,000 names of 32 bytes, or 4,096 items by --count. Use shorter names, or hash your things onto a count."
                .formatted(items.size()));
  }

  /** How many of the first items are "0", "1" and so on. Only that number is stored of them. */
  static int counted(List<String> items) {
    int count = 0;
    while (count < items.size() && items.get(count).equals(Integer.toString(count))) {
      count++;
    }
    return count;
  }

  /** The size of a list once all its items have workers. */
  private static int listBytes(List<String> items) {
    return items.size() * GRANT_BYTES
        + items.stream().skip(counted(items)).mapToInt(item -> bytes(item) + 3).sum();
  }

  /** The size that a pool can reach without new items or workers. */
  static int poolBytes(List<String> items, Collection<PoolWorker> workers) {
    return HEAD_BYTES
        + MAX_FAILURE_BYTES
        + listBytes(items)
        + workers.stream().mapToInt(PoolLimits::workerBytes).sum();
  }

  static int workerBytes(PoolWorker worker) {
    return WORKER_STATE_BYTES
        + bytes(worker.getId() + worker.getIncarnation() + worker.getNode() + worker.getAddress())
        + bytes(worker.getInstance())
        + 16; // tags and lengths
  }
}
