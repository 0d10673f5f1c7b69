package io.ringdaemon.table.internal;

import java.util.AbstractList;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;

/** A file's content. Each part is made whenever it is read, so the heap never holds all of them. */
public final class FileParts extends AbstractList<byte[]> {
  private final int size;
  private final IntFunction<byte[]> part;

  /** {@code part} must always give the same bytes for one index. */
  public FileParts(int size, IntFunction<byte[]> part) {
    this.size = size;
    this.part = part;
  }

  public static List<byte[]> join(byte[] first, List<byte[]> rest) {
    return new FileParts(rest.size() + 1, index -> index == 0 ? first : rest.get(index - 1));
  }

  public static int length(List<byte[]> parts) {
    return parts.stream().mapToInt(it -> it.length).sum();
  }

  @Override
  public byte[] get(int index) {
    return part.apply(Objects.checkIndex(index, size));
  }

  @Override
  public int size() {
    return size;
  }
}
