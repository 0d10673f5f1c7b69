package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.RingConfig;
import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.node.OtherDaemons;
import io.ringdaemon.daemon.runtime.HostTable.Absence;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.RingStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * The hosts that belong to the cluster. It feeds a {@link HostTable} from the mesh and the rings,
 * keeps it in the file {@code hosts}, and compares it with peers through a {@link HostExchange}.
 *
 * <p><b>Threading:</b> confined to the loop, except {@link #members} and {@link #stop}.
 * <b>Bounds:</b> one write in {@link #SAVE_DELAY}. While all hosts run, it has no timer.
 */
public final class HostList {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final String SAVED = "saved "; // the first line; then Unix milliseconds

  /**
   * The changes of a moment are looked at together, because that means looking at all instances.
   */
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private static final Duration WHILE_ABSENT = Duration.ofSeconds(5);
  private static final Duration SAVE_DELAY = Duration.ofSeconds(3);

  private record Saved(long at, List<HostRow> rows) {
    static final Saved NOTHING = new Saved(0, List.of());
  }

  private final NodeContext node;
  private final World world;
  private final Collection<RingRuntime> rings;
  private final ApplicationRings applications;
  private final CheckedLines file;
  private final OtherDaemons others;
  private final HostTable table;
  private final HostExchange exchange;
  private final Set<String> running = new HashSet<>();
  private volatile HostViews views;
  private final Map<String, String> voterNames = new HashMap<>(); // by address, until a change
  private long savedVersion;
  private boolean refreshesSoon;
  private boolean watchesAbsent;
  private boolean savesSoon;

  private HostList(
      NodeContext node,
      Collection<RingRuntime> rings,
      ApplicationRings applications,
      CheckedLines file,
      Saved saved) {
    this.node = node;
    this.world = node.clusterWorld();
    this.rings = rings;
    this.applications = applications;
    this.file = file;
    this.others = OtherDaemons.of(node);
    this.table = new HostTable(world, node.self().name(), saved.rows);
    this.exchange = new HostExchange(world, others, table, saved.at, this::refreshSoon);
    this.views = new HostViews(node, table.absent(), Set.of(), Set.of());
  }

  /** Reads the file, so it blocks. A daemon that doesn't gossip has no list. */
  public static HostList start(
      NodeContext node, Collection<RingRuntime> rings, ApplicationRings applications) {
    var file = new CheckedLines(node.dataDir(), node.dataDir().resolve("hosts"));
    Saved saved = node.gossip().isPresent() ? file.read(HostList::decode) : Saved.NOTHING;
    return node.create(() -> {
      HostList list = new HostList(node, rings, applications, file, saved);
      node.gossip()
          .ifPresent(gossip -> {
            gossip.store().listenToPeers(list::onPeer);
            gossip.mesh().peers().forEach(list::onPeer);
            rings.forEach(ring -> ring.member().listen(list::refreshSoon));
            rings.forEach(ring -> ring.vote().ifPresent(it -> it.nameVotersBy(list::voterAt)));
          });
      return list;
    });
  }

  private static Saved decode(List<String> lines) {
    if (lines.isEmpty()) {
      return Saved.NOTHING;
    }
    if (!lines.getFirst().matches(SAVED + "\\d{1,18}")) {
      throw new MalformedValueException("the list of hosts has no date");
    }
    return new Saved(
        Long.parseLong(lines.getFirst().substring(SAVED.length())),
        lines.stream().skip(1).map(HostRow::parse).toList());
  }

  /** See {@link HostViews#members}. Any thread. */
  public List<MemberStatus> members(List<RingStatus> statuses, Set<String> inMaintenance) {
    return views.members(statuses, inMaintenance);
  }

  /**
   * Takes a host out of the list on all daemons, unless it runs. Completes after the write to this
   * host's disk, even if that fails: see {@link #save}.
   */
  public CompletionStage<Void> forget(String host) {
    table.forget(host);
    refresh();
    exchange.tell(table.absence(host).stream().toList());
    return save();
  }

  /** Saves the last changes. Any thread. */
  public CompletionStage<Void> stop() {
    return CompletableFuture.completedFuture(null).thenComposeAsync(any -> save(), world.loop());
  }

  private String voterAt(String address) {
    return voterNames.computeIfAbsent(address, table::voterAt);
  }

  private void onPeer(Peer changed) {
    if (Mesh.isOtherProgram(changed.id())) {
      return;
    }
    List<Peer> peers = others.peers().get();
    String name = changed.id().name();
    Peer latest =
        peers.stream()
            .filter(it -> it.id().name().equals(name))
            .max(Comparator.comparing((Peer it) -> it.state().reachable()).thenComparing(Peer::id))
            .orElse(changed);
    table.onPeer(latest);
    if (!latest.state().reachable()) {
      running.remove(name);
    } else if (running.add(name)) {
      exchange.onMet(latest.id(), running.size());
    }
    refreshSoon();
  }

  private void refreshSoon() {
    if (!refreshesSoon) {
      refreshesSoon = true;
      world
          .loop()
          .after(
              PAUSE,
              () -> {
                refreshesSoon = false;
                refresh();
              });
    }
  }

  private void refresh() {
    Set<String> withInstances = new HashSet<>();
    Set<String> down = new HashSet<>();
    Stream.concat(rings.stream().map(it -> it.member().ring()), applications.views().stream())
        .map(Ring::instances)
        .flatMap(List::stream)
        .forEach(it -> withInstances.add(it.host()));
    for (RingRuntime ring : rings) {
      for (Instance one :
          ring.store().gossipKey().isPresent()
              ? ring.member().ring().instances()
              : List.<Instance>of()) {
        if (one.desc().origin().known()) {
          table.onInstance(one.host(), one.desc().origin().node().life());
        }
        if (one.health().down()) {
          down.add(one.host());
        }
      }
      ring.vote().stream()
          .flatMap(it -> it.statuses().stream())
          .forEach(it -> table.onVoter(it.address(), it.node()));
    }
    table.onInstances(withInstances);
    automaticPeriod().ifPresent(table::forgetAbsentFor);
    table.trim();
    voterNames.clear();
    List<Absence> absent = table.absent();
    views = new HostViews(node, absent, withInstances, down);
    forgetInMesh(withInstances);
    if (absent.stream().anyMatch(it -> !it.row().isTombstone())) {
      watchAbsent();
    }
    if (table.version() != savedVersion) {
      saveSoon();
    }
  }

  /** That of the first ring. Empty if that forgets nothing by itself. */
  private Optional<Duration> automaticPeriod() {
    return node.config().rings().values().stream()
        .findFirst()
        .filter(it -> it.leaderElection().enabled() && !node.config().autoForgetDryRun())
        .map(RingConfig::autoForget)
        .filter(RingConfig.AutoForget::enabled)
        .map(RingConfig.AutoForget::after);
  }

  /** Other parts wait for the peers that the mesh lists as dead. */
  private void forgetInMesh(Set<String> withInstances) {
    others.peers().get().stream()
        .filter(it -> it.state() == PeerState.DEAD && !withInstances.contains(it.id().name()))
        .filter(
            it -> table.absence(it.id().name()).filter(one -> one.row().isTombstone()).isPresent())
        .forEach(it -> node.gossip().orElseThrow().mesh().forget(it.id()));
  }

  /** Polls while a host is absent, because nothing reports expiries or applications' instances. */
  private void watchAbsent() {
    if (!watchesAbsent) {
      watchesAbsent = true;
      world
          .loop()
          .after(
              WHILE_ABSENT,
              () -> {
                watchesAbsent = false;
                refresh();
              });
    }
  }

  private void saveSoon() {
    if (!savesSoon) {
      savesSoon = true;
      world
          .loop()
          .after(
              SAVE_DELAY,
              () -> {
                savesSoon = false;
                var _ = save();
              });
    }
  }

  /**
   * A failure is only logged, because other checks report the disk. The next change tries again.
   */
  private CompletionStage<Void> save() {
    if (table.version() == savedVersion) {
      return CompletableFuture.completedFuture(null);
    }
    savedVersion = table.version();
    return file.write(
            Stream.concat(
                    Stream.of(SAVED + world.now().toEpochMilli()),
                    table.rows().stream().map(HostRow::line))
                .toList())
        .exceptionally(failed -> {
          savedVersion = -1;
          LOG.log(
              System.Logger.Level.DEBUG, "The hosts weren''t saved: {0}", Failures.message(failed));
          return null;
        });
  }
}
