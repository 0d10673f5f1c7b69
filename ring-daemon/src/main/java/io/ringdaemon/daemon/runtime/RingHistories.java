package io.ringdaemon.daemon.runtime;

import io.ringdaemon.daemon.config.KvStoreConfig;
import io.ringdaemon.daemon.disk.CheckedLines;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.node.OtherDaemons;
import io.ringdaemon.member.ApplicationRing;
import io.ringdaemon.member.Gaps;
import io.ringdaemon.member.History;
import io.ringdaemon.member.History.Excerpt;
import io.ringdaemon.model.ApplicationRingCodec;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.http.Router;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Keeps the events of all rings in the file {@code events}, and completes them through a {@link
 * HistoryExchange}. The events that a crash loses are a gap like any other, which peers fill.
 *
 * <p><b>Threading:</b> confined to the loop, apart from the methods of {@link Feature}.
 * <b>Bounds:</b> 2 MiB, which rings of daemons fill first. It writes only after an event, at most
 * every 5 s, and less often if the file is large.
 */
public final class RingHistories implements Feature {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final int MAX_FILE = 2 << 20;
  private static final int MAX_UNUSED = 100;
  private static final Duration MIN_DELAY = Duration.ofSeconds(5);

  /** For each event in the file. It keeps the writes below about 20 KB a second. */
  private static final Duration DELAY_PER_EVENT = Duration.ofMillis(5);

  private final World world;
  private final String self;
  private final CheckedLines file;
  private final Map<String, History> followed = new LinkedHashMap<>();

  /** Of the rings that this daemon doesn't follow now, latest first. They may return. */
  private final SequencedMap<String, Excerpt> unused;

  private final HistoryExchange exchange;
  private boolean unsaved; // a timer runs
  private boolean stopped;

  private RingHistories(NodeContext node, CheckedLines file, Map<String, Excerpt> saved) {
    this.world = node.clusterWorld();
    this.self = node.self().name();
    this.file = file;
    this.unused = new LinkedHashMap<>(saved);
    this.exchange = new HistoryExchange(world, OtherDaemons.of(node), followed);
    node.gossip().ifPresent(it -> it.store().listenToPeers(exchange::onPeer));
  }

  /** Reads the file, so it blocks. */
  public static RingHistories start(NodeContext node, Collection<RingRuntime> rings) {
    var file = new CheckedLines(node.dataDir(), node.dataDir().resolve("events"));
    Map<String, Excerpt> saved = file.read(HistoryCodec::decode);
    return node.create(() -> {
      var histories = new RingHistories(node, file, saved);
      rings.forEach(it -> histories.follow(it.store(), it.member().history()));
      return histories;
    });
  }

  /** Follows a ring or a partition ring. One that is only in memory shares nothing with peers. */
  public void follow(RingStore place, History history) {
    boolean isOwn = place.kvstore().store() == KvStoreConfig.Store.INMEMORY;
    follow(place.ring() + " " + place.key() + (isOwn ? " " + self : ""), history);
  }

  /** Follows a ring of applications until it is stopped. */
  void follow(ApplicationRing ring) {
    String id = ApplicationRingCodec.key(ring.ring().name()).name();
    follow(id, ring.history());
    ring.listen(() -> {
      if (ring.stopped() && followed.remove(id, ring.history())) {
        unused.putFirst(id, whole(ring.history()));
        while (unused.size() > MAX_UNUSED) {
          unused.pollLastEntry();
        }
      }
    });
  }

  private void follow(String id, History history) {
    if (!history.events().isEmpty()) {
      saveSoon();
    }
    Optional.ofNullable(unused.remove(id)).ifPresent(history::merge);
    followed.put(id, history);
    history.listen(change -> {
      switch (change) {
        case EVENT -> saveSoon();
        case REQUEST -> exchange.onRequest(id);
        case GAP -> exchange.onGap();
      }
    });
  }

  private Excerpt whole(History history) {
    return history.excerpt(Gaps.ALWAYS, world.now());
  }

  private void saveSoon() {
    if (!unsaved && !stopped) {
      unsaved = true;
      long events =
          followed.values().stream().mapToLong(it -> it.events().size()).sum()
              + unused.values().stream().mapToLong(it -> it.events().size()).sum();
      Duration delay = MIN_DELAY.plus(DELAY_PER_EVENT.multipliedBy(Math.min(events, 20_000)));
      world
          .loop()
          .after(
              delay,
              () -> {
                var _ = save();
              });
    }
  }

  /** A failure is only logged, because other checks report the disk. The next event tries again. */
  private CompletionStage<Void> save() {
    if (!unsaved) {
      return CompletableFuture.completedFuture(null);
    }
    unsaved = false;
    Map<String, Excerpt> all = new LinkedHashMap<>();
    followed.forEach((id, history) -> all.put(id, whole(history)));
    all.putAll(unused);
    return file.write(() -> HistoryCodec.encode(all, MAX_FILE))
        .exceptionally(failed -> {
          LOG.log(Level.DEBUG, "The events of rings weren''t saved: {0}", Failures.message(failed));
          return null;
        });
  }

  @Override
  public Optional<Summary> summary() {
    return Optional.empty();
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    return CompletableFuture.runAsync(() -> stopped = true, world.loop())
        .thenComposeAsync(done -> save(), world.loop());
  }
}
