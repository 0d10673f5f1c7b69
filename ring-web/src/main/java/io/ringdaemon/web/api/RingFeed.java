package io.ringdaemon.web.api;

import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.InstanceChange;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.LastContact;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.http.EventStream.EncodedEvent;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The events for clients that follow a ring: {@code ring} is the whole ring, {@code change} has
 * what differs from the state that a client was sent before. Each event is made and encoded once
 * for all clients that need it.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> the latest state, and the list of instances that
 * a slow client was sent last.
 */
final class RingFeed {
  /** A ring at one moment. Clients that have the same state have the same object. */
  static final class State {
    private final RingJson head; // without instances
    private final List<Instance> instances;
    private final LastContact lastContact;
    private WeakReference<@Nullable EncodedEvent> whole = new WeakReference<>(null);
    private final Map<State, EncodedEvent> changes = new WeakHashMap<>(); // by the state before

    private State(RingStatus status) {
      head = RingJson.of(status, List.of());
      instances = status.ring().instances();
      lastContact = status.lastContact();
    }
  }

  private record Change(
      String ring,
      String hash,
      @Nullable String leaderId,
      long epoch,
      List<InstanceJson> instances,
      List<String> removed) {}

  private final boolean withTokens;
  private @Nullable State latest;
  private WeakReference<@Nullable Ring> seen = new WeakReference<>(null); // has the latest state

  RingFeed(boolean withTokens) {
    this.withTokens = withTokens;
  }

  /** The state that {@code status} has. Heartbeats don't make another one. */
  synchronized State state(RingStatus status) {
    State known = latest;
    if (known != null
        && seen.refersTo(status.ring())
        && sameLeader(known, status)
        && known.head.restartGraceMillis() == status.restartGrace().toMillis()) {
      return known;
    }
    State now = new State(status);
    seen = new WeakReference<>(status.ring());
    if (known != null
        && known.head.equals(now.head)
        && differences(known.instances, now.instances).isEmpty()) {
      return known;
    }
    latest = now;
    return now;
  }

  private static boolean sameLeader(State known, RingStatus status) {
    return status.leaderId().equals(Optional.ofNullable(known.head.leaderId()))
        && status.leader().map(leader -> leader.epoch() == known.head.epoch()).orElse(true);
  }

  /** The event for a client that has the state {@code before}, or none if that is null. */
  EncodedEvent event(@Nullable State before, State now) {
    synchronized (now) {
      // A change has no settings, so a client needs the whole ring if the node has taken others.
      if (before != null
          && before.head.keyHash().equals(now.head.keyHash())
          && before.head.replicationFactor() == now.head.replicationFactor()) {
        return now.changes.computeIfAbsent(before, earlier -> change(earlier, now));
      }
      EncodedEvent whole = now.whole.get();
      if (whole == null) {
        List<InstanceJson> all =
            now.instances.stream()
                .map(one -> InstanceJson.of(one, now.lastContact, withTokens))
                .toList();
        whole = encoded("ring", now.head.with(all));
        now.whole = new WeakReference<>(whole);
      }
      return whole;
    }
  }

  private EncodedEvent change(State before, State now) {
    List<InstanceJson> changed = new ArrayList<>();
    List<String> removed = new ArrayList<>();
    for (InstanceChange one : differences(before.instances, now.instances)) {
      Optional<Instance> after = one.after();
      if (after.isEmpty()) {
        removed.add(one.before().orElseThrow().id());
      } else {
        boolean sameTokens =
            one.before().filter(was -> was.owned().equals(after.get().owned())).isPresent();
        changed.add(InstanceJson.of(after.get(), now.lastContact, withTokens && !sameTokens));
      }
    }
    return encoded(
        "change",
        new Change(
            now.head.ring(),
            now.head.hash(),
            now.head.leaderId(),
            now.head.epoch(),
            changed,
            removed));
  }

  /** A large ring has many megabytes, so it is written straight to bytes. Its JSON is one line. */
  private static EncodedEvent encoded(String name, Object data) {
    return new EncodedEvent(Json.bytes("event: " + name + "\ndata: ", data, "\n\n"));
  }

  /** The instances that joined, left, or differ in more than a heartbeat. Both lists are sorted. */
  private static List<InstanceChange> differences(List<Instance> before, List<Instance> now) {
    List<InstanceChange> found = new ArrayList<>();
    int next = 0;
    for (Instance after : now) {
      for (; next < before.size() && before.get(next).id().compareTo(after.id()) < 0; next++) {
        found.add(new InstanceChange(Optional.of(before.get(next)), Optional.empty()));
      }
      boolean known = next < before.size() && before.get(next).id().equals(after.id());
      Instance was = known ? before.get(next++) : null;
      if (was == null || !same(was, after)) {
        found.add(new InstanceChange(Optional.ofNullable(was), Optional.of(after)));
      }
    }
    for (; next < before.size(); next++) {
      found.add(new InstanceChange(Optional.of(before.get(next)), Optional.empty()));
    }
    return found;
  }

  @SuppressWarnings("ReferenceEquality") // views share the instances that didn't change
  private static boolean same(Instance was, Instance is) {
    return was == is
        || (was.desc().sameButForHeartbeat(is.desc())
            && was.owned().equals(is.owned())
            && was.health().equals(is.health())
            && was.stateSince().equals(is.stateSince())
            && was.clockOff() == is.clockOff());
  }
}
