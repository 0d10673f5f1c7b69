package io.ringdaemon.table.internal.log;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The two files of a table: its snapshot and its log. All methods block. When one returns, its
 * change would survive a power loss. When one fails, its change may have been made, also in part
 * unless it says otherwise.
 */
public interface TableFiles {
  /** Empty if there is none. */
  Optional<byte[]> readSnapshot() throws IOException;

  /** Replaces it in one step, never in part. */
  void replaceSnapshot(List<byte[]> content) throws IOException;

  /** Empty if there is none. */
  Optional<byte[]> readLog() throws IOException;

  /** Replaces it by one that has {@code start}, and then zeros up to this size. */
  void createLog(byte[] start, int size) throws IOException;

  /** Fails if there is none. */
  void writeLog(int position, byte[] bytes) throws IOException;

  /** Unlike the other changes, a power loss may undo this. */
  void deleteLog() throws IOException;
}
