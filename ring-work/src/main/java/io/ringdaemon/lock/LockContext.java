package io.ringdaemon.lock;

import io.ringdaemon.kv.Key;
import io.ringdaemon.lock.internal.StrongTable;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.time.World;
import java.util.Optional;

/**
 * Where a node keeps the locks of a ring.
 *
 * @param maxMemory limit for all sessions and keys, in bytes
 * @param disk saves advisory locks. It restores nothing, because {@code saved} does that
 * @param saved from this node's disk. They are merged as soon as it is known what the peers have
 * @param strong the voters' copy, which strong locks need; empty if the ring has no voters
 */
public record LockContext(
    World world,
    TableStore tables,
    Key<LockTable> key,
    NodeLife self,
    long maxMemory,
    TableDisk<LockTable> disk,
    SavedLocks saved,
    Optional<StrongTable<LockTable>> strong) {}
