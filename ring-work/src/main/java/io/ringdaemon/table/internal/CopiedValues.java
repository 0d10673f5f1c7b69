package io.ringdaemon.table.internal;

import io.ringdaemon.kv.Key;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A store that answers from its copy of the values in etcd or Consul, which may be outdated. */
public interface CopiedValues {
  /**
   * Completes when the key's watchers have everything that was written before the call. Failed
   * reads are repeated. Fails after {@code patience}, even if a request is still open. On the loop.
   */
  CompletionStage<Void> awaitCurrent(Key<?> key, Duration patience);

  /** How long ago the copy of a key was last known to be current; empty if never. Any thread. */
  Optional<Duration> age(String key);

  /**
   * From now on, daemons that write this key faster leave room for the slower ones. On the loop.
   */
  void takeTurns(Key<?> key);
}
