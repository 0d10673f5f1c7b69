package io.ringdaemon.job.internal;

import io.ringdaemon.proto.JobRequest;
import io.ringdaemon.time.internal.Lane;
import io.ringdaemon.time.internal.Ticket;

/** Says how a request about a job waits for the loop. */
public final class JobTickets {
  private JobTickets() {}

  public static Ticket of(JobRequest request) {
    String holder = request.getName() + " " + request.getRun().getHolder();
    return switch (request.getVerb()) {
      case END, FAIL -> Ticket.end(holder);
      case RENEW -> Ticket.of(Lane.RENEWALS, holder);
      default -> Ticket.of(Lane.JOBS, holder);
    };
  }
}
