package io.ringdaemon.job;

import io.ringdaemon.kv.SharedList;
import java.util.List;

/**
 * The hashes of the entries of the table that was last asked for them. Every comparison with a peer
 * needs all, and encoding 10,000 jobs for that would hold up the loop. Any thread.
 */
final class JobHashes {
  private SharedList<JobEntry> known = SharedList.of(List.of());
  private long[] hashes = {};

  /** The caller must not change the result. */
  synchronized long[] of(SharedList<JobEntry> entries) {
    if (entries.size() == known.size()) {
      hashes = hashes.clone();
      for (int at : entries.differing(known)) {
        hashes[at] = entries.get(at).hash();
      }
    } else {
      hashes = entries.stream().mapToLong(JobEntry::hash).toArray();
    }
    known = entries;
    return hashes;
  }
}
