package io.ringdaemon.web.api;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.ReplicationSet;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.http.HttpProblem;
import java.util.List;
import java.util.Optional;

/**
 * What a request asks about each key: an operation, a number of {@code live} owners, or the
 * holders.
 *
 * @param name as in the API
 */
record Lookup(String name, Finder finder) {
  private static final String HOLDERS = "holders";

  /** Throws as {@link Ring#owners(int, Operation)} does. */
  @FunctionalInterface
  interface Finder {
    ReplicationSet find(Ring ring, int key);
  }

  /** Reads the parameters {@code operation} and {@code count}. */
  static Lookup of(Optional<String> operation, Optional<String> count) {
    String name = operation.orElse(Operation.LIVE.name());
    if (count.isPresent()) {
      return counted(name, Numbers.count(count.get()));
    }
    if (name.equals(HOLDERS)) {
      return new Lookup(name, Lookup::holders);
    }
    Operation known =
        Operation.named(name)
            .orElseThrow(() ->
                HttpProblem.invalidParameter(
                    "operation",
                    "Unknown operation \"%s\": use live, holders, read, write, write-no-extend or reporting."
                        .formatted(name)));
    return new Lookup(name, (ring, key) -> ring.owners(key, known));
  }

  private static Lookup counted(String name, int count) {
    if (!name.equals(Operation.LIVE.name())) {
      throw HttpProblem.invalidParameter(
          "count", "A count works only with the operation live. Leave out one of the two.");
    }
    return new Lookup(
        name,
        (ring, key) -> {
          List<Instance> found = ring.liveOwners(key, count);
          return found.isEmpty() ? nobody(ring, key) : new ReplicationSet(found, found.size() - 1);
        });
  }

  /** A write must reach all holders. */
  private static ReplicationSet holders(Ring ring, int key) {
    List<Instance> found = ring.holders(key);
    return found.isEmpty() ? nobody(ring, key) : new ReplicationSet(found, 0);
  }

  /** No instance serves, so this throws with the reason. */
  private static ReplicationSet nobody(Ring ring, int key) {
    return ring.owners(key, Operation.LIVE);
  }
}
