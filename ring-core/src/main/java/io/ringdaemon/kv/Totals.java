package io.ringdaemon.kv;

/** Sums over the entries of a map. Those of tombstones are kept apart from the others. */
public record Totals(
    long bytes, long memory, int tombstones, long tombstoneBytes, long tombstoneMemory) {
  public static final Totals NONE = new Totals(0, 0, 0, 0, 0);

  public Totals plus(EntryMap.Entry<?> entry) {
    return add(1, entry);
  }

  public Totals minus(EntryMap.Entry<?> entry) {
    return add(-1, entry);
  }

  private Totals add(int sign, EntryMap.Entry<?> entry) {
    long size = (long) sign * entry.size();
    long used = (long) sign * entry.memory();
    return entry.isTombstone()
        ? new Totals(
            bytes, memory, tombstones + sign, tombstoneBytes + size, tombstoneMemory + used)
        : new Totals(bytes + size, memory + used, tombstones, tombstoneBytes, tombstoneMemory);
  }
}
