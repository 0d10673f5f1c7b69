package io.ringdaemon.table.internal;

import io.ringdaemon.internal.ComputedList;
import java.util.List;

/** A file's content, in parts that may be a {@link ComputedList}. */
public final class FileParts {
  private FileParts() {}

  public static List<byte[]> join(byte[] first, List<byte[]> rest) {
    return new ComputedList<>(rest.size() + 1, index -> index == 0 ? first : rest.get(index - 1));
  }

  public static int length(List<byte[]> parts) {
    return parts.stream().mapToInt(it -> it.length).sum();
  }
}
