package io.ringdaemon.daemon.console;

import io.ringdaemon.client.internal.AccessToken;
import tools.jackson.core.JacksonException;

/** What the daemon answered, byte for byte. Not to be changed. */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record RawAnswer(int status, byte[] bytes) {
  public boolean ok() {
    return status < 300;
  }

  /** Why the daemon refused. */
  public String problem() {
    try {
      return new Answer(
              status,
              JsonTree.read(bytes),
              "",
              Credential.advice(status, AccessToken.NONE, Credential.DIRECTORY))
          .problem();
    } catch (JacksonException notJson) {
      return "The daemon answered with status " + status + ".";
    }
  }
}
