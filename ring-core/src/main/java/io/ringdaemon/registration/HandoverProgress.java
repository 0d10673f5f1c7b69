package io.ringdaemon.registration;

/**
 * What a registered process says about moving its data to other instances. A drain waits for it.
 */
public enum HandoverProgress {
  /** The process hasn't said anything. It may have data or not. */
  UNKNOWN,
  /** It has no hand-over listener, so it moves nothing. */
  NONE,
  /** It holds keys, or its listener hasn't finished. */
  PENDING,
  /** The last call of its listener has failed, and will be repeated. */
  FAILING,
  /** Its listener has finished the latest view, in which only other instances hold keys. */
  DONE
}
