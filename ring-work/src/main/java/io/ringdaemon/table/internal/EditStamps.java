package io.ringdaemon.table.internal;

import io.ringdaemon.kv.Hashes;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.EditStamp;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * Says which edits of operators a version of a pool or a job includes: for each leader, the latest
 * one that it has made. This is a version vector. Pure.
 *
 * <p><b>Bounds:</b> the latest {@link #MAX} leaders. Edits before all of theirs count as included.
 */
public final class EditStamps {
  static final int MAX = 8;

  /** Why a leader doesn't make an edit again. */
  public static final String EDITED_SINCE = "Somebody else has edited it since.";

  private EditStamps() {}

  /** The stamps after {@code leader} has made an edit with this version. */
  public static List<EditStamp> add(List<EditStamp> before, NodeLife leader, long version) {
    int id = (int) Hashes.fnv64(leader.toString().getBytes(StandardCharsets.UTF_8));
    EditStamp own = EditStamp.newBuilder().setLeader(id).setVersion(version).build();
    return Stream.concat(Stream.of(own), before.stream().filter(it -> it.getLeader() != id))
        .limit(MAX)
        .toList();
  }

  /**
   * Whether a version with {@code these} stamps includes all edits of one with the {@code others}.
   */
  public static boolean include(List<EditStamp> these, List<EditStamp> others) {
    long forgottenBefore = these.size() < MAX ? 0 : these.get(MAX - 1).getVersion();
    return others.stream()
        .allMatch(other ->
            other.getVersion() < forgottenBefore
                || these.stream()
                    .anyMatch(it ->
                        it.getLeader() == other.getLeader()
                            && it.getVersion() >= other.getVersion()));
  }

  /** The version of the latest edit; 0 if there is none. */
  public static long latest(List<EditStamp> stamps) {
    return stamps.isEmpty() ? 0 : stamps.getFirst().getVersion();
  }
}
