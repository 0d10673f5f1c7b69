package io.ringdaemon.pool;

import io.ringdaemon.text.Printable;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * What a pool may contain. Each change sends and saves a pool's whole entry, up to four times a
 * second, so entries must stay small. A list that doesn't fit into one makes a large pool ({@code
 * LargePools}).
 */
public final class PoolLimits {
  public static final int MAX_ITEMS = 10_000;
  public static final int MAX_DATA_BYTES = 1 << 10;

  /** Of all names and data of a list. */
  public static final int MAX_LIST_BYTES = 4 << 20;

  public static final int MAX_WORKERS = 100;
  public static final int MAX_ITEM_BYTES = 200;
  public static final int MAX_ID_BYTES = 128;

  public static final int MAX_ELECTIONS = 200;

  /** Items that a worker may release in one request. */
  public static final int MAX_RELEASED = 256;

  /** Characters of a failure's reason. */
  public static final int MAX_REASON = 100;

  /** Elections that are down and have no candidate. Beyond this the oldest are removed. */
  static final int MAX_REMNANTS = 100;

  static final int MAX_POOL_BYTES = 64 << 10;

  /** Of the entries of all small pools, without their workers. */
  static final int MAX_TABLE_BYTES = 256 << 10;

  /** Of the workers of all pools. */
  static final int MAX_WORKERS_BYTES = 1 << 20;

  static final int MAX_ELECTIONS_BYTES = 1 << 20;

  /**
   * Of the entries of all large pools, without their workers. That bounds their items, each of
   * which takes a few hundred bytes of heap.
   */
  static final int MAX_LARGE_TABLE_BYTES = 512 << 10;

  /** Of the names and data of all large pools. */
  static final int MAX_LISTS_BYTES = 13 << 20;

  /** Holds all lists and an upload of the longest, with what pieces take besides names and data. */
  static final int MAX_PIECES_BYTES = MAX_LISTS_BYTES + MAX_LIST_BYTES + (2 << 20);

  /**
   * Reasons beyond this are dropped, the oldest first. Like histories, they may exceed an entry's
   * limit.
   */
  static final int MAX_FAILURE_BYTES = 16 << 10;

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

  static int bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  public static boolean isData(String text) {
    return bytes(text) <= MAX_DATA_BYTES && fitsEnvironment(text);
  }

  /** An environment variable can't hold the character NUL. */
  static boolean fitsEnvironment(String text) {
    return text.indexOf(0) < 0;
  }

  /** Why a list with so many items and bytes of names and data is too long; empty if it isn't. */
  public static Optional<String> tooLong(int items, long bytes) {
    if (items > MAX_ITEMS) {
      return Optional.of(
          "The list is too long: a pool has up to 10,000 items. Use several pools, or hash your things onto a --count.");
    }
    return bytes > MAX_LIST_BYTES
        ? Optional.of(
            "The list is too long: its names and data may have 4 MiB. Leave out columns, or use several pools.")
        : Optional.empty();
  }
}
