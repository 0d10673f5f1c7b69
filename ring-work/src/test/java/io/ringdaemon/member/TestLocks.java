package io.ringdaemon.member;

import io.ringdaemon.kv.Key;
import io.ringdaemon.lock.LockContext;
import io.ringdaemon.lock.LockMember;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.LockTableCodec;
import io.ringdaemon.lock.LockView;
import io.ringdaemon.lock.SavedLocks;
import io.ringdaemon.metrics.Metrics;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.token.HashFunction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Starts {@link TestMembers} that also have locks. */
final class TestLocks {
  final TestMembers members = new TestMembers();

  /** What the locks of each node have told their listener. */
  final Map<TestMembers.Node, List<LockView.Step>> seen = new HashMap<>();

  private final Map<TestMembers.Node, LockMember> locks = new HashMap<>();

  TestLocks(String... names) {
    members.beforeStart = this::start;
    for (String name : names) {
      members.add(name, HashFunction.FNV1A, false);
    }
  }

  LockMember of(TestMembers.Node node) {
    return locks.get(node);
  }

  private void start(TestMembers.Node node) {
    Key<LockTable> key = new Key<>("locks", LockTableCodec.INSTANCE);
    LockContext context =
        new LockContext(
            node.loop.world(),
            new TableStore.Gossiped(node.store, node),
            key,
            new NodeLife(node.name, 1),
            1 << 20,
            new NoDisk<>(LockTable.EMPTY),
            SavedLocks.NONE,
            Optional.empty());
    seen.put(node, new ArrayList<>());
    locks.put(node, new LockMember(context, node.member, Metrics.noop(), seen.get(node)::add));
    node.share(key);
  }
}
