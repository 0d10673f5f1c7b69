package io.ringdaemon.feature.locks;

import io.ringdaemon.daemon.config.KvStoreConfig.Store;
import io.ringdaemon.daemon.config.LocksConfig;
import io.ringdaemon.daemon.disk.TableFile;
import io.ringdaemon.daemon.runtime.NodeContext;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.RingStore;
import io.ringdaemon.daemon.runtime.RingValue;
import io.ringdaemon.lock.LockMember;
import io.ringdaemon.lock.LockTable;
import io.ringdaemon.lock.SavedLocks;
import io.ringdaemon.lock.internal.RevisionCodec;
import io.ringdaemon.lock.internal.Revisions;
import io.ringdaemon.lock.internal.StrongTable;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.http.Router;
import java.io.File;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * The {@link StrongTable} of each gossiped ring with voters. It runs whether or not this node
 * serves locks, because it may be a voter or the leader.
 *
 * <p><b>Threading:</b> any thread.
 */
final class VotedLocks implements Feature {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final int MAX_NAMES = 10;

  /** A running daemon touches the files of its tables every 10 s. */
  private static final Duration MAX_LAG = Duration.ofSeconds(30);

  /** {@code granting}: lets a daemon that doesn't serve locks grant them when it leads. */
  private record Kept(
      String ring,
      TableFile<Revisions<LockTable>> file,
      StrongTable<LockTable> table,
      Optional<LockMember> granting) {}

  private final NodeContext node;
  private final List<Kept> kept;

  /** Reads the saved tables, so it blocks. */
  VotedLocks(NodeContext node, Map<String, RingRuntime> rings) {
    this.node = node;
    this.kept =
        rings.values().stream()
            .filter(it -> it.member().majority().isPresent())
            .filter(it -> it.store().kvstore().store() == Store.MEMBERLIST)
            .map(it -> start(node, it))
            .toList();
  }

  private static Kept start(NodeContext node, RingRuntime ring) {
    LocksConfig config = node.config().locks();
    RingStore place = ring.store();
    String name = place.ring() + ".strong-locks";
    setAsideIfOutdated(node.dataDir().resolve(name).toFile(), place.ring());
    var codec = new RevisionCodec<>(RingValue.LOCKS.codec());
    var file =
        new TableFile<>(
            node.world(),
            node.dataDir(),
            name,
            codec::encodeCopy,
            codec::decodeCopy,
            config.strong());
    var key = RingValue.LOCKS.key(place.key());
    var courier = place.gossip().orElseThrow().courier();
    StrongTable<LockTable> table =
        node.create(
            () -> {
              file.atStart()
                  .ifPresent(file::save); // from now on it is touched, even if it is empty
              return new StrongTable<>(
                  place.world(), node.self(), ring.member(), courier, key, file, config.strong());
            });
    if (config.enabled() || !config.strong() || ring.member().lifecycler().isEmpty()) {
      return new Kept(place.ring(), file, table, Optional.empty());
    }
    LockMember granting =
        node.create(
            () ->
                new LockMember(
                    place.world(),
                    place.store(),
                    key.name(),
                    node.self(),
                    ring.member(),
                    courier,
                    LockRuntime.MAX_MEMORY,
                    SavedLocks.NONE,
                    Optional.of(table),
                    node.metrics(),
                    step -> {}));
    return new Kept(place.ring(), file, table, Optional.of(granting));
  }

  /** If all daemons were taken back to an older release, its advisory locks are the later ones. */
  static void setAsideIfOutdated(File file, String ring) {
    boolean outdated =
        Stream.of(RingValue.LOCKS, RingValue.JOBS)
            .map(other -> new File(file.getParentFile(), other.file(ring)))
            .anyMatch(other -> other.lastModified() > file.lastModified() + MAX_LAG.toMillis());
    if (outdated && file.renameTo(new File(file + ".unused"))) {
      LOG.log(
          Level.WARNING,
          "{0} isn''t restored, because an older release has run here since. The file now ends in .unused.",
          file);
    }
  }

  /** Empty if the ring has no voters, or isn't gossiped. */
  Optional<StrongTable<LockTable>> of(String ring) {
    return kept.stream().filter(it -> it.ring.equals(ring)).map(Kept::table).findFirst();
  }

  /** Why the locks of this gossiped ring aren't as strong as the options say. */
  List<Finding> problems(String ring, LockTable known) {
    boolean wanted = node.config().locks().strong();
    StrongTable<LockTable> table = of(ring).orElse(null);
    List<Finding> problems = new ArrayList<>();
    if (table == null) {
      if (wanted) {
        problems.add(
            advisory(
                "locks.strong needs voters, and the ring " + ring + " has none",
                "Give it voters, see docs/voters.md."));
      }
      return problems;
    }
    List<String> missing = table.missing();
    if (!missing.isEmpty()) {
      String names = String.join(", ", missing.stream().limit(MAX_NAMES).toList());
      problems.add(
          new Finding(
              Finding.Level.WARNING,
              "locks.strong differs",
              "Daemons that can lead and lack locks.strong: " + names + ".",
              "Locks become strong only when all have it. Once they are, an older release grants none.",
              "Set it on all of them, or on none. Upgrade older releases, and forget hosts that are gone."));
    } else if (wanted && !table.isStrong() && StrongTable.bytes(known) > StrongTable.MAX_BYTES) {
      problems.add(
          advisory(
              "sessions and keys take %d KiB, and locks.strong allows %d KiB"
                  .formatted(StrongTable.bytes(known) >> 10, StrongTable.MAX_BYTES >> 10),
              "Remove keys and sessions that nobody needs."));
    }
    table
        .obstacle()
        .ifPresent(
            why ->
                problems.add(
                    new Finding(
                        Finding.Level.WARNING,
                        "no locks",
                        "Strong locks can't be changed: " + why + ".",
                        "Clients get status 500.",
                        "Start, upgrade or repair the voters.")));
    return problems;
  }

  private static Finding advisory(String why, String advice) {
    return new Finding(
        Finding.Level.WARNING,
        "advisory",
        "Locks are advisory: " + why + ".",
        "A lock can be granted twice, and a confirmed write can be lost.",
        advice);
  }

  @Override
  public Optional<Summary> summary() {
    List<Finding> unsaved =
        kept.stream()
            .flatMap(it -> it.file.failure().stream())
            .map(
                why ->
                    new Finding(
                        Finding.Level.WARNING,
                        "not saved",
                        "Strong locks can't be saved: " + why + ".",
                        "This node confirms no change of them.",
                        "Fix data_dir."))
            .toList();
    return unsaved.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Strong locks", "/docs/locks.md", unsaved));
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.runAsync(
        () ->
            kept.forEach(
                it -> {
                  it.granting.ifPresent(LockMember::stop);
                  it.table.stop();
                  it.file.stop();
                }),
        node.world().loop());
  }
}
