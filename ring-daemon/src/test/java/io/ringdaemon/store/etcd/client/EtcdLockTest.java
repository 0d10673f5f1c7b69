package io.ringdaemon.store.etcd.client;

import io.ringdaemon.store.LeaderLockContract;
import io.ringdaemon.store.StoreLock;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.store.etcd.EtcdServer;
import io.ringdaemon.time.World;
import java.io.IOException;
import org.junit.jupiter.api.Tag;

/** The lock over a real etcd. */
@Tag("slow")
class EtcdLockTest extends LeaderLockContract {
  @Override
  protected EtcdServer start() throws IOException {
    return EtcdServer.start(folder);
  }

  @Override
  protected EtcdBackend backend(World world) {
    EtcdBackend backend =
        new EtcdBackend(EtcdKvStoreTest.config(server.port()), new ClusterTrust());
    open.add(backend);
    return backend;
  }

  @Override
  protected StoreLock lock(World world, String name) {
    return new EtcdLock(world, backend(world), "ring-daemon/leader/collectors/ring/", name);
  }

  @Override
  protected void takeAway() throws Exception {
    EtcdBackend backend = backend(null);
    for (String key : backend.list("ring-daemon/leader/").toCompletableFuture().join()) {
      server.delete(key);
    }
  }
}
