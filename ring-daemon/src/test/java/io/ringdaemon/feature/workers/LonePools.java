package io.ringdaemon.feature.workers;

import com.google.protobuf.ByteString;
import io.ringdaemon.LoneMember;
import io.ringdaemon.LoneNode;
import io.ringdaemon.client.PoolTransport;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.disk.TableFile;
import io.ringdaemon.daemon.proof.CrashedClients;
import io.ringdaemon.gossip.mesh.peers.ClusterLabel;
import io.ringdaemon.kv.Key;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.PoolMember;
import io.ringdaemon.pool.PoolTable;
import io.ringdaemon.proto.PoolList;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.internal.log.TableFormat;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The tables of pools or elections, with the real rules on one node. */
public final class LonePools {
  static final ClusterLabel LABEL = new ClusterLabel("production", true);

  private static final Map<String, String> JSON = Map.of("content-type", "application/json");

  private record Fixed(PoolRing get) implements PoolRing.Source {
    @Override
    public List<Place> snapshotPlaces() {
      return List.of();
    }

    @Override
    public Optional<PoolRing> shown() {
      return Optional.of(get);
    }
  }

  private LonePools() {}

  public static PoolRing.Source source(WorkerKind kind, LoneNode node, Path folder) {
    return new Fixed(ring(kind, node, folder));
  }

  private static PoolRing ring(WorkerKind kind, LoneNode node, Path folder) {
    Courier alone =
        new Courier() {
          @Override
          public void send(NodeLife to, String topic, byte[] body) {}

          @Override
          public void receive(String topic, Receiver receiver) {}

          @Override
          public void stopReceiving(String topic) {}
        };
    TableFile<PoolTable> file =
        new TableFile<>(
            node.world,
            DataDir.open(folder.resolve(kind.poolKind().plural()), node.world.loop()),
            "ring.pools",
            new TableFormat<>(PoolCodec.INSTANCE, PoolCodec::encodeCopy, PoolCodec::decodeCopy),
            false);
    PoolMember member =
        node.create(
            () ->
                new PoolMember(
                    kind.poolKind(),
                    node.world,
                    node.store,
                    LoneMember.NODE,
                    node.member,
                    alone,
                    table -> TableDisk.none(PoolTable.EMPTY)));
    return new PoolRing(
        kind,
        node.world,
        node.member,
        member,
        false,
        List.of(file),
        List.of(),
        new CrashedClients(false, folder.resolve("ring-daemon-test.sock"), (pause, task) -> {}),
        () -> LABEL,
        Optional::empty);
  }

  /**
   * Stores the pool or election "stuck", whose worker w has a stuck item. A real one takes seconds.
   */
  public static void addStuck(PoolKind kind, LoneNode node) {
    ByteString firstItem = ByteString.copyFrom(new byte[] {1});
    PoolRecord.Builder pool =
        PoolRecord.newBuilder()
            .setName("stuck")
            .setIndex(1)
            .setTimestamp(node.world.now().getEpochSecond())
            .addNames(PoolKind.LEAD)
            .setListed(1)
            .addHolders(1)
            .addEpochs(1)
            .setRecalled(firstItem)
            .setStuck(firstItem)
            .addWorkers(
                PoolWorker.newBuilder()
                    .setId("w")
                    .setIncarnation("i")
                    .setLease(600_000)
                    .setReady(true));
    PoolTable table =
        PoolCodec.INSTANCE.decode(PoolList.newBuilder().addPools(pool).build().toByteArray());
    Key<PoolTable> key =
        new Key<>(node.member.config().key() + "/" + kind.plural(), PoolCodec.INSTANCE);
    node.await(node.create(() -> node.store.cas(key, held -> held.merge(table).value())));
  }

  public static PoolTransport transport(Site site) {
    return (method, path, json, timeout) -> {
      TextResponse response = site.ask(method, path, JSON, json);
      return new PoolTransport.Response(response.status(), response.body());
    };
  }
}
