package io.ringdaemon.web.page;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.EmptyRingException;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.ReplicationSet;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.TooFewHealthyInstancesException;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.Wording;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Who owns a key.
 *
 * @param asked whether a key was given
 * @param answer how many owners must respond, or why none can
 * @param hidden settings of the page that the form sends along
 */
public record KeyBox(
    String key,
    boolean asked,
    long hash,
    String operation,
    List<InstanceRow> owners,
    String answer,
    boolean failed,
    String api,
    Map<String, String> hidden) {
  /** The owners that are asked now: of a routed key only the first. */
  List<InstanceRow> serving() {
    return operation.equals(Operation.LIVE.name()) ? owners.stream().limit(1).toList() : owners;
  }

  static KeyBox of(RingStatus status, RingQuery query) {
    Ring ring = status.ring();
    String key = query.key();
    Operation operation = query.operation();
    int hash = ring.tokenOf(key);
    List<InstanceRow> owners = List.of();
    String answer = "";
    if (!key.isEmpty()) {
      try {
        ReplicationSet set = ring.owners(hash, operation);
        owners = set.instances().stream().map(InstanceRow.in(status)).toList();
        answer = answer(ring, hash, operation, set);
      } catch (TooFewHealthyInstancesException e) {
        answer =
            operation.equals(Operation.LIVE)
                ? "No instance is healthy, so none can handle this key."
                : "Unavailable. This key needs %d healthy owners, but only %d %s up. Not available: %s."
                    .formatted(
                        e.needed(),
                        e.found(),
                        e.found() == 1 ? "is" : "are",
                        Wording.names(e.unhealthy()));
      } catch (EmptyRingException e) {
        answer = "This ring has no instances, so no key has an owner.";
      }
    }
    return new KeyBox(
        key,
        !key.isEmpty(),
        Integer.toUnsignedLong(hash),
        operation.name(),
        owners,
        answer,
        owners.isEmpty(),
        "/api/v1/rings/%s/owners?key=%s&operation=%s"
            .formatted(
                PercentEncoding.encode(ring.name()), PercentEncoding.encode(key), operation.name()),
        query.hidden("key", "operation"));
  }

  private static String answer(Ring ring, int hash, Operation operation, ReplicationSet set) {
    List<Instance> owners = set.instances();
    String first = Wording.shown(owners.getFirst().id());
    if (!operation.equals(Operation.LIVE)) {
      return owners.size() == 1
          ? first + " must respond."
          : owners.size() == 2 && set.minSuccess() == 2
              ? "Both must respond."
              : "%d of these %d must respond.".formatted(set.minSuccess(), owners.size());
    }
    return first
        + " handles this key."
        + next(ring, hash, owners.getFirst())
            .map(next -> " If it fails, " + Wording.shown(next.id()) + " takes over.")
            .orElse("");
  }

  /** The next instance on the ring that can handle keys, in any zone. */
  private static Optional<Instance> next(Ring ring, int hash, Instance first) {
    int tokens = ring.tokenCount();
    return IntStream.range(0, tokens)
        .map(step -> (ring.successor(hash) + step) % tokens)
        .mapToObj(token -> ring.instances().get(ring.ownerOf(token)))
        .filter(one -> one.state() == InstanceState.ACTIVE && one.health().healthy())
        .filter(one -> !one.id().equals(first.id()))
        .findFirst();
  }
}
