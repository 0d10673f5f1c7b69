package io.ringdaemon.client;

import io.ringdaemon.client.ClientViews.Latest;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.PackedOwners;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.token.TokenRanges;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * Knows which instance of a view is this process, and which keys that instance has.
 *
 * <p><b>Threading:</b> immutable; any thread.
 */
final class OwnKeys {
  /** For the instance of this host's daemon. */
  static final OwnKeys OF_DAEMON = new OwnKeys((view, one) -> one.id().equals(view.selfId()));

  private final BiPredicate<RingState, Instance> isOwn;

  private OwnKeys(BiPredicate<RingState, Instance> isOwn) {
    this.isOwn = isOwn;
  }

  /** An earlier or later process with the same id is another instance. */
  static OwnKeys ofRegistration(String id, String incarnation) {
    return new OwnKeys((view, one) -> one.id().equals(id) && one.incarnation().equals(incarnation));
  }

  Optional<Instance> instanceIn(Latest view) {
    return view.ring().instances().stream().filter(one -> isOwn(view, one)).findFirst();
  }

  boolean isOwn(Latest view, Instance instance) {
    return isOwn.test(view.state(), instance);
  }

  boolean isFirstOwner(Latest view, String key) {
    Ring ring = view.ring();
    int token = ring.tokenOf(key);
    long packed =
        ring.tokenCount() == 0 ? PackedOwners.NONE : ring.ownersPacked(token, Operation.LIVE);
    return packed == PackedOwners.NONE
        ? isAmong(view, ring.liveOwners(token, 1))
        : isOwn(view, ring.instances().get(PackedOwners.ordinal(packed, 0)));
  }

  boolean isHolder(Latest view, String key) {
    return isAmong(view, view.holders(key));
  }

  private boolean isAmong(Latest view, List<Instance> instances) {
    for (Instance instance : instances) {
      if (isOwn(view, instance)) {
        return true;
      }
    }
    return false;
  }

  TokenRanges held(Latest view) {
    return instanceIn(view).map(own -> view.ring().heldRanges(own.id())).orElse(TokenRanges.NONE);
  }
}
