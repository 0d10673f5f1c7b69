package io.ringdaemon.lifecycle;

import io.ringdaemon.model.InstanceDesc.ReadOnly;
import io.ringdaemon.token.Tokens;

/**
 * What an instance saves for its next start.
 *
 * @param protocolLevel that of the daemon which had the instance in the ring; 0 if it isn't known
 */
public record SavedInstance(Tokens tokens, ReadOnly readOnly, long protocolLevel) {
  public static final SavedInstance NOTHING = new SavedInstance(Tokens.NONE, ReadOnly.NEVER);

  public SavedInstance(Tokens tokens, ReadOnly readOnly) {
    this(tokens, readOnly, 0);
  }
}
