package io.ringdaemon.lifecycle;

import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.token.Tokens;
import java.util.Map;
import java.util.Optional;

/**
 * What an instance saves for its next start.
 *
 * @param protocolLevel that of the daemon which had the instance in the ring; 0 if it isn't known
 * @param settings those that it has taken from its ring; empty in the data of earlier releases
 */
public record SavedInstance(
    Tokens tokens, ReadOnly readOnly, long protocolLevel, Optional<Map<String, String>> settings) {
  public static final SavedInstance NOTHING = new SavedInstance(Tokens.NONE, ReadOnly.NEVER);

  public SavedInstance(Tokens tokens, ReadOnly readOnly) {
    this(tokens, readOnly, 0, Optional.empty());
  }
}
