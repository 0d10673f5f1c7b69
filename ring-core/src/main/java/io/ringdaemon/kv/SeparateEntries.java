package io.ringdaemon.kv;

/**
 * Decodes the entries of a table for which another program gossips a separate key each. This node
 * merges them into one value under {@link #key}, because its store is made for few keys with many
 * entries. Stateless; any thread.
 */
public interface SeparateEntries<V extends Mergeable<V>> {
  /** Name of the other program's type of value, like dskit's codec id. */
  String id();

  /** The key of the value that contains all entries here. */
  Key<V> key();

  /**
   * Decodes an entry. Throws only {@link MalformedValueException}, for any input.
   *
   * @param key the entry's key in the other program
   */
  V decode(String key, byte[] bytes);
}
