package io.ringdaemon.ring;

import io.ringdaemon.model.InstanceDesc;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/**
 * Whether an instance is alive and passes its health check. An instance that is only suspected is
 * still healthy and owns its keys, but can't lead.
 *
 * @param since when this began, by this node's clock
 * @param detail the reason in words; empty if there is none
 * @param cause what decisions need to know of the detail
 */
public record Health(
    boolean healthy, Optional<Reason> reason, Instant since, String detail, Cause cause) {
  static final String HAS_LEFT = " has left";

  /** Tells a planned absence from a failure with the same {@link Reason}. */
  public enum Cause {
    OTHER,
    /** Its node has left gossip in order. */
    LEFT,
    /** Its host is drained. */
    DRAINED;

    /** Decodes an instance's {@code reason} in the HTTP API, which has no field for the cause. */
    public static Cause parse(String detail) {
      if (detail.equals(InstanceDesc.Origin.DRAINED)) {
        return DRAINED;
      }
      return detail.startsWith("its node") && detail.endsWith(HAS_LEFT) ? LEFT : OTHER;
    }
  }

  /** For a health whose detail comes from the HTTP API, or is empty. See {@link Cause#parse}. */
  public Health(boolean healthy, Optional<Reason> reason, Instant since, String detail) {
    this(healthy, reason, since, detail, Cause.parse(detail));
  }

  /** Why an instance is unhealthy or suspected. */
  public enum Reason {
    /** Its heartbeat is older than the ring allows, or its node has not been met for so long. */
    HEARTBEAT,
    /** Its node did not answer another one recently. */
    SUSPECTED,
    /** Its heartbeat is overdue, but this node may have missed it. */
    UNHEARD,
    /** Its node stopped answering, or has restarted. */
    DEAD,
    /** Its own health check fails. */
    CHECK,
    /** Its daemon has announced a restart, and the grace isn't over. */
    RESTARTING;

    /** As in the API. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Its node or its heartbeats have stopped. */
  public boolean down() {
    return reason.filter(why -> why == Reason.DEAD || why == Reason.HEARTBEAT).isPresent();
  }

  /** It is down because its node has left gossip in order. */
  public boolean hasLeft() {
    return cause == Cause.LEFT;
  }

  /** Its daemon restarts, and it keeps its keys meanwhile. */
  public boolean restarting() {
    return reason.filter(why -> why == Reason.RESTARTING).isPresent();
  }

  /** Its host is drained, which counts as a failing check. */
  public boolean drained() {
    return cause == Cause.DRAINED;
  }

  /** Healthy and not suspected. */
  public boolean well() {
    return healthy && reason.isEmpty();
  }

  /**
   * Healthy, suspect (it may be down), failing (its health check fails) or down. As in the API and
   * in events.
   */
  public String status() {
    return reason
        .map(why ->
            switch (why) {
              case HEARTBEAT, DEAD -> "down";
              case SUSPECTED, UNHEARD, RESTARTING -> "suspect";
              case CHECK -> "failing";
            })
        .orElse("healthy");
  }
}
