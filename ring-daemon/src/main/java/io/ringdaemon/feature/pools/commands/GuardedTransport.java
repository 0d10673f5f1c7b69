package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.client.PoolTransport;
import io.ringdaemon.client.internal.DaemonCaller;
import io.ringdaemon.client.internal.StandIns;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.work.Guard;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Names the guard in each renewal at the own daemon, so the daemon knows it for the incarnation
 * that gets items.
 */
record GuardedTransport(DaemonClient client, Guard guard) implements PoolTransport, StandIns {
  @Override
  public Response send(String method, String path, String json, Duration timeout)
      throws IOException {
    boolean renewal = method.equals("POST") && path.contains("?");
    String target = renewal ? path + guard.parameters() : path;
    return new Response(200, client.call(method, target, json, timeout));
  }

  @Override
  public Optional<DaemonCaller> standIn(String url) {
    return client.standIn(url);
  }
}
