package io.ringdaemon.pool.internal;

import io.ringdaemon.proto.PoolRequest;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;

/**
 * Says how a request about a pool waits for the loop. All those of a worker share a lane, and so
 * keep their order.
 */
public final class PoolTickets {
  private PoolTickets() {}

  public static Ticket of(PoolRequest request) {
    return request.hasLeave()
        ? Ticket.end("")
        : Ticket.of(request.hasRenewal() ? Lane.RENEWALS : Lane.POOLS);
  }
}
