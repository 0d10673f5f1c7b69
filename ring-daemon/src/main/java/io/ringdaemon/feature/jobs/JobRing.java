package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.daemon.disk.TableFile;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.job.JobCodec;
import io.ringdaemon.job.JobMember;
import io.ringdaemon.job.JobTable;
import io.ringdaemon.kv.Key;
import io.ringdaemon.kv.KvStore;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.proto.Job;
import io.ringdaemon.table.NoDisk;
import io.ringdaemon.table.SavedTable;
import io.ringdaemon.table.TableDisk;
import io.ringdaemon.table.TableStore;
import io.ringdaemon.table.internal.FencedStore;
import io.ringdaemon.table.internal.log.TableFormat;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * All that a daemon runs for the jobs of one ring.
 *
 * @param member empty if this node neither runs them nor votes
 * @param moving saves them while the ring has two stores
 * @param refusal why this node doesn't run them; empty if it does
 * @param whyOutdated see {@link RingRuntime#whyOutdated}
 */
record JobRing(
    RingMember ring,
    KvStore store,
    Optional<JobMember> member,
    Optional<TableFile<JobTable>> file,
    Optional<SavedTable<JobTable>> moving,
    String refusal,
    Supplier<Optional<String>> whyOutdated) {
  static final TableFormat<JobTable> FORMAT =
      new TableFormat<>(JobCodec.INSTANCE, JobCodec::encodeCopy, JobCodec::decodeCopy);
  static final String NO_RING =
      "This node runs no jobs. They belong to the ring \"jobs\", or else the first, which needs register and leader_election.enabled. Use the same rings as the other hosts.";

  /** Reads the saved jobs, so it blocks. */
  static JobRing start(NodeContext node, RingRuntime runtime) {
    RingMember ring = runtime.member();
    RingStore place = runtime.store();
    boolean runs = ring.election().isPresent();
    if (!takesPart(ring)) {
      return new JobRing(
          ring,
          place.store(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          NO_RING,
          Optional::empty);
    }
    String name = RingValue.JOBS.file(place.ring());
    if (place.kvstore().store() == KvStoreConfig.Store.MEMBERLIST) {
      // If the ring moves to a store again, the jobs that have run until then are the later ones.
      node.dataDir()
          .kept()
          .setAsideUnused(
              node.dataDir().resolve(RingValue.JOB_ENTRIES.file(place.ring())),
              "its ring is in gossip now");
    }
    Optional<TableStore> led = runtime.leaderTables();
    Optional<TableFile<JobTable>> file =
        place.gossip().isPresent()
            ? Optional.of(openFile(node, name, true))
            : led.map(any ->
                openFile(node, RingValue.JOB_ENTRIES.file(place.ring()), false).withoutAgeLimit());
    TableDisk<JobTable> disk = file.isPresent() ? file.get() : new NoDisk<>(JobTable.EMPTY);
    if (place.kvstore().store() == KvStoreConfig.Store.MULTI) {
      // Other hosts may still use the old store alone, or the new one already.
      Key<JobTable> key = RingValue.JOBS.key(place.key());
      var moving =
          node.create(() -> place.gossip().map(it -> new SavedTable<>(it, key, disk, false)));
      String refusal =
          "This node runs no jobs while the ring %s has two stores. Finish its move, see docs/store-migration.md."
              .formatted(place.ring());
      return new JobRing(
          ring, place.store(), Optional.empty(), file, moving, refusal, Optional::empty);
    }
    TableStore tables = led.orElseGet(place::tables);
    JobMember member =
        node.create(() -> {
          file.ifPresent(TableFile::beginUse);
          return new JobMember(place.world(), tables, node.self(), ring, disk);
        });
    return new JobRing(
        ring,
        tables.kv(),
        Optional.of(member),
        file,
        Optional.empty(),
        runs ? "" : NO_RING,
        runtime::whyOutdated);
  }

  /** Reads the file, so it blocks. {@code awaited}: whether jobs will wait for this disk. */
  static TableFile<JobTable> openFile(NodeContext node, String name, boolean awaited) {
    return new TableFile<>(node.clusterWorld(), node.dataDir(), name, FORMAT, awaited);
  }

  /** Whether this node runs a ring's jobs, or keeps them as a witness. */
  static boolean takesPart(RingMember ring) {
    return ring.election().isPresent() || ring.majority().isPresent();
  }

  String name() {
    return ring.ring().name();
  }

  /** Whether gossip keeps the jobs, alone or beside another store. */
  boolean isGossiped() {
    return file.isPresent() && !(store instanceof FencedStore);
  }

  /** That of its leader. Any thread. */
  String strength() {
    return ring.leadership().map(Leadership::strength).orElse("advisory");
  }

  /** One of the jobs in its {@link #member}'s table. Any thread. */
  JobView view(Job job) {
    JobMember jobs = member.orElseThrow();
    return new JobView(job, this, jobs.now(job), jobs.isUnconfirmed(job));
  }

  /** Whether this node decides on its jobs now. Any thread. */
  boolean decides() {
    return ring.decides();
  }

  Key<JobTable> key() {
    return RingValue.JOBS.key(ring.config().key());
  }

  void stop() {
    member.ifPresent(JobMember::stop);
    moving.ifPresent(SavedTable::stop);
    file.ifPresent(TableFile::stop);
  }
}
