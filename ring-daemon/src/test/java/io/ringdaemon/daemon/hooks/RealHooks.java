package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.local.RealThreads;
import java.time.InstantSource;

/** For tests whose hooks are real commands and webhooks. */
public final class RealHooks {
  public static final HookRun RUN =
      new HookRun(RealThreads.INSTANCE, Poster.REAL, InstantSource.system());

  private RealHooks() {}
}
