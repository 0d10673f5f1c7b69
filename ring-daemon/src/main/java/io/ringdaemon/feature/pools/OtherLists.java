package io.ringdaemon.feature.pools;

import io.ringdaemon.feature.workers.PoolView;
import io.ringdaemon.proto.PoolOtherList;
import io.ringdaemon.text.Passwords;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import java.util.List;
import java.util.Optional;

/** Notices a worker that brings a list of its own to a pool that has none of its items. */
final class OtherLists {
  private static final int MAX_NAMED = 3;

  private OtherLists() {}

  /** What the pool must note of a worker that starts with these items; empty if nothing changes. */
  static Optional<PoolOtherList> note(
      PoolView pool, String node, String account, List<String> items) {
    PoolOtherList noted = pool.pool().otherList();
    PoolOtherList.Builder note = PoolOtherList.newBuilder().setNode(node).setAccount(account);
    if (sharesNothing(pool, items)) {
      items.stream().limit(MAX_NAMED).map(Passwords::masked).forEach(note::addFirstItems);
      return Optional.of(note.build()).filter(it -> !it.equals(noted));
    }
    return Optional.of(note.build())
        .filter(any -> noted.getNode().equals(node) && noted.getAccount().equals(account));
  }

  private static boolean sharesNothing(PoolView pool, List<String> items) {
    return !items.isEmpty() && items.stream().allMatch(item -> pool.item(item).isEmpty());
  }

  /** It lasts while that host has a worker with that account. */
  static Optional<Finding> notice(PoolView pool) {
    PoolOtherList noted = pool.pool().otherList();
    if (!sharesNothing(pool, noted.getFirstItemsList())
        || pool.workersOn(noted.getNode())
            .noneMatch(it -> it.getAccount().equals(noted.getAccount()))) {
      return Optional.empty();
    }
    return Optional.of(
        Finding.notice(
            ProblemCode.NAME_CONFLICT,
            "A worker on %s has started with items of which the pool %s has none, such as %s."
                .formatted(
                    Wording.shown(noted.getNode()),
                    pool.name(),
                    Wording.names(noted.getFirstItemsList())),
            "The pool existed already, so the worker gets the pool's items, and nobody works on its own.",
            "If it is another application, give its pool another name. To replace the list: ring-daemon pool %s --items=FILE"
                .formatted(pool.name())));
  }
}
