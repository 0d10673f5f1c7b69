package io.ringdaemon.ring;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.token.Tokens;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * An instance in a view.
 *
 * @param desc its entry as daemons store it. Applications should use the other methods, because an
 *     entry's methods can change in any release
 * @param owned the tokens it owns after conflicts were resolved
 * @param stateSince when this node first saw it in its state
 * @param clockOff whether its clock, or this node's, is wrong: its heartbeats are dated in the
 *     future, or too far in the past
 */
public record Instance(
    InstanceDesc desc, Tokens owned, Health health, Instant stateSince, boolean clockOff) {
  public String id() {
    return desc.id();
  }

  /** Where the application listens, for example {@code 10.0.0.5:9000}. */
  public String address() {
    return desc.addr();
  }

  public InstanceState state() {
    return desc.state();
  }

  public String zone() {
    return desc.zone();
  }

  /** The node name of the daemon that speaks for it; empty if that isn't known. */
  public String host() {
    return desc.origin().node().name();
  }

  /** Names the process that registered it, and differs after a restart. Empty for a daemon. */
  public String incarnation() {
    Optional<Registrant> process = desc.registrant(); // without map(), which allocates in lookups
    return process.isPresent() ? process.get().incarnation() : "";
  }

  /** The labels that its process registered, sorted by name. */
  public Map<String, String> labels() {
    return desc.registrant().map(Registrant::labels).orElse(Map.of());
  }

  /** Whether it may serve {@code operation}. */
  public boolean serves(Operation operation) {
    return (operation.serving >>> StateBits.of(this) & 1) != 0;
  }
}
