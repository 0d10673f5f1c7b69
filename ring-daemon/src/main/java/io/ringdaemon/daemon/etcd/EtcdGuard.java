package io.ringdaemon.daemon.etcd;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.daemon.etcd.HistoryRule.Case;
import io.ringdaemon.daemon.etcd.HistoryRule.Endpoints;
import io.ringdaemon.daemon.etcd.HistoryRule.Peers;
import io.ringdaemon.daemon.node.OtherDaemons;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Finding;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * What a daemon knows about one etcd: its history, its endpoints and its rings. While its endpoints
 * show another history, the guard collects what the peers say and applies {@link HistoryRule}.
 *
 * <p><b>Threading:</b> confined to the loop, except {@link #trust} and {@link #keep}.
 * <b>Bounds:</b> one report for each peer.
 */
public final class EtcdGuard {
  /** How long a daemon tries its saved peers before it decides without them. */
  static final Duration SAVED_PEERS = Duration.ofSeconds(8);

  /** How long a daemon that has saved nothing tries its seeds before it asks only its endpoints. */
  static final Duration SEEDS = Duration.ofSeconds(3);

  /** Endpoints that haven't answered yet get this long to show the old history. */
  private static final Duration SLOW_ENDPOINTS = Duration.ofSeconds(1);

  /** Of a longer time between two checks, the rest is a stall, in which no peer could be met. */
  private static final Duration MAX_STEP = Duration.ofMillis(500);

  /** A peer's report counts this long. A round of 1,000 peers takes less. */
  private static final Duration REPORT_TIME = Duration.ofSeconds(60);

  private static final int MAX_KEYS = 64;

  /**
   * The last planned move of the rings, or the operator's last choice of an etcd.
   *
   * @param at in milliseconds since 1970; 0 if there was none
   * @param from the ID of the cluster that was left; {@link ClusterTrust#NONE} after a choice
   * @param endpoints those that were left, as {@linkplain OtherDaemons#word words}
   */
  record Move(long at, long from, List<String> endpoints) {
    static Move chosenAt(long at) {
      return new Move(at, ClusterTrust.NONE, List.of());
    }
  }

  /** {@code endpoints}: those that have shown this history; empty if 0.10.0 has saved the IDs. */
  public record Saved(ClusterTrust.Ids ids, long revision, List<String> endpoints, Move move) {
    public static final Saved NOTHING =
        new Saved(ClusterTrust.Ids.UNKNOWN, 0, List.of(), Move.chosenAt(0));
  }

  /** What a peer has said about the history that this daemon has used. */
  enum Opinion {
    AGREES,
    DISAGREES,
    /** Its read has failed. */
    UNKNOWN
  }

  /** {@code hasDisagreed}: and hasn't agreed since, so that losing it isn't taken for consent. */
  private record Report(long askedAt, Opinion opinion, boolean hasDisagreed) {}

  private final World world;
  private final ClusterTrust trust;
  private final List<String> configured;
  private final Set<String> keys = ConcurrentHashMap.newKeySet();
  private final Map<String, Report> reports = BoundedMap.lru(Mesh.MAX_MEMBERS);
  private volatile Supplier<CompletionStage<Long>> read = CompletableFuture::new;
  private List<String> endpoints;
  private Move move;
  private OptionalLong doubtsSince = OptionalLong.empty();
  private long checkedAt;
  private Duration doubted = Duration.ZERO; // running time since doubtsSince
  private Duration waited = Duration.ZERO; // the part of that since a peer last disagreed

  public EtcdGuard(World world, Saved saved, List<String> configured) {
    this.world = world;
    this.trust = new ClusterTrust(saved.ids, saved.revision, world::nanoTime);
    this.configured = configured.stream().map(OtherDaemons::word).sorted().toList();
    this.endpoints = saved.endpoints;
    this.move = saved.move;
  }

  public ClusterTrust trust() {
    return trust;
  }

  /** A ring or a map with this key is in this etcd. {@code revision} reads its current revision. */
  public void keep(String key, Supplier<CompletionStage<Long>> revision) {
    if (keys.size() < MAX_KEYS) {
      keys.add(OtherDaemons.word(key));
    }
    read = revision;
  }

  /** As {@linkplain OtherDaemons#word words}. */
  Set<String> keys() {
    return keys;
  }

  CompletionStage<Long> readRevision() {
    return read.get();
  }

  Saved toSave() {
    return new Saved(trust.ids(), trust.revision(), endpoints, move);
  }

  Move move() {
    return move;
  }

  boolean usesAny(List<String> others) {
    return !Collections.disjoint(configured, others);
  }

  boolean hasNewEndpoints() {
    return !endpoints.isEmpty() && !usesAny(endpoints);
  }

  /** Whether this daemon can tell without a read that it has lost the history that it has used. */
  boolean hasLostHistory() {
    return trust.outdated().isPresent()
        || (trust.successor().isPresent() && (trust.allAnswer() || hasNewEndpoints()));
  }

  /** Whether the peers must be asked about the history that this daemon has used. */
  boolean needsPeers() {
    return doubtsSince.isPresent();
  }

  void onOpinion(String peer, long askedAt, Opinion opinion) {
    if (doubtsSince.isPresent() && askedAt - doubtsSince.getAsLong() >= 0) {
      Report last = reports.get(peer);
      boolean hadDisagreed = last != null && last.hasDisagreed;
      boolean hasDisagreed =
          opinion == Opinion.UNKNOWN ? hadDisagreed : opinion == Opinion.DISAGREES;
      reports.put(peer, new Report(askedAt, opinion, hasDisagreed));
    }
  }

  /** A peer still uses this daemon's history, or this daemon has none yet. */
  void followPeer(ClusterTrust.Header seen, long movedAt) {
    if (trust.ids().own() == ClusterTrust.NONE) {
      move = Move.chosenAt(movedAt);
    }
    trust.onReadAtPeer(seen);
  }

  /** See {@link ClusterTrust#accept}. */
  boolean accept(long cluster) {
    boolean isAccepted = trust.accept(cluster);
    if (isAccepted) {
      move = Move.chosenAt(world.now().toEpochMilli());
      endpoints = configured;
    }
    return isAccepted;
  }

  /** Must be called regularly, and often while it {@link #needsPeers}. Returns the warning. */
  Optional<Finding> check(OtherDaemons others) {
    long now = world.nanoTime();
    Duration step = Duration.ofNanos(Math.min(now - checkedAt, MAX_STEP.toNanos()));
    checkedAt = now;
    if (trust.hasOwnHistory() && trust.silenceOf(trust.ids().own()).isPresent()) {
      endpoints = configured;
    }
    if (trust.successor().isEmpty() && !trust.awaitsPeers()) {
      doubtsSince = OptionalLong.empty();
      reports.clear();
    } else if (doubtsSince.isEmpty()) {
      doubtsSince = OptionalLong.of(now);
      doubted = Duration.ZERO;
      waited = Duration.ZERO;
    } else {
      doubted = doubted.plus(step);
      waited = disagreeing(others).isEmpty() ? waited.plus(step) : Duration.ZERO;
    }
    if (trust.awaitsPeers()) {
      boolean allAnswered = !reports.isEmpty() && unknown(others).isEmpty();
      trust.awaitPeers(!allAnswered && doubted.compareTo(SEEDS) < 0);
      return Optional.empty();
    }
    return trust.strangers().isEmpty() || trust.outdated().isPresent()
        ? EtcdFindings.ofTwoClusters(trust)
        : decide(others);
  }

  private Optional<Finding> decide(OtherDaemons others) {
    if (!trust.hasOwnHistory() && trust.successor().isEmpty()) {
      return Optional.of(EtcdFindings.strangers(trust));
    }
    long own = trust.ids().own();
    Case now = currentCase(others);
    return switch (HistoryRule.decide(now)) {
      case REFUSE_FOR_ENDPOINT ->
          EtcdFindings.ofTwoClusters(trust).or(() -> Optional.of(EtcdFindings.strangers(trust)));
      case REFUSE_FOR_PEER -> Optional.of(EtcdFindings.usedByPeers(trust, disagreeing(others)));
      case ACCEPT_MOVE -> {
        if (trust.acceptSuccessor(true)) {
          move = new Move(world.now().toEpochMilli(), own, endpoints);
          endpoints = configured;
        }
        yield Optional.empty();
      }
      case ACCEPT -> {
        if (trust.acceptSuccessor(false)) {
          endpoints = configured;
        }
        yield Optional.empty();
      }
      // A restore or a move ends within this time, and is no reason for a warning.
      case WAIT ->
          Optional.of(
                  EtcdFindings.waiting(trust, now.hasOldId() ? unknown(others) : silent(others)))
              .filter(any -> doubted.compareTo(SAVED_PEERS) > 0);
    };
  }

  private Case currentCase(OtherDaemons others) {
    boolean hasOldId = trust.successor().equals(OptionalLong.of(trust.ids().own()));
    return new Case(
        endpointsNow(hasOldId),
        hasOldId,
        peersNow(others),
        waited,
        others.running().size() + 1,
        known(others).size() + 1,
        silent(others).isEmpty() && trust.silence().compareTo(ClusterTrust.SILENCE) >= 0);
  }

  private Endpoints endpointsNow(boolean hasOldId) {
    if (trust.hasOwnHistory()) {
      return Endpoints.OLD_HISTORY;
    }
    if (hasNewEndpoints() && (trust.allAnswer() || doubted.compareTo(SLOW_ENDPOINTS) >= 0)) {
      return Endpoints.REPLACED;
    }
    if (!hasOldId) {
      return Endpoints.OTHER_ID;
    }
    return trust.allAnswer() ? Endpoints.ALL_BEHIND : Endpoints.SOME_BEHIND;
  }

  private Peers peersNow(OtherDaemons others) {
    if (!disagreeing(others).isEmpty()) {
      return Peers.DISAGREE;
    }
    if (!unmet(others).isEmpty() && doubted.compareTo(SAVED_PEERS) < 0) {
      return Peers.AWAITED;
    }
    return unknown(others).isEmpty() ? Peers.AGREE : Peers.UNKNOWN;
  }

  /** A daemon whose store hasn't answered since its start may be cut off from its saved peers. */
  private Set<String> unmet(OtherDaemons others) {
    return trust.silenceOf(trust.ids().own()).isEmpty() ? others.unmet() : Set.of();
  }

  private Set<String> known(OtherDaemons others) {
    Set<String> names = others.members();
    names.addAll(unmet(others));
    return names;
  }

  private Optional<Opinion> opinionOf(String peer) {
    return Optional.ofNullable(reports.get(peer))
        .filter(it -> world.nanoTime() - it.askedAt < REPORT_TIME.toNanos())
        .map(Report::opinion);
  }

  private List<String> disagreeing(OtherDaemons others) {
    return others.running().stream()
        .map(it -> it.id().name())
        .filter(it -> opinionOf(it).equals(Optional.of(Opinion.DISAGREES)))
        .toList();
  }

  /** The running peers that haven't agreed, and those that went down after they had disagreed. */
  private List<String> unknown(OtherDaemons others) {
    Set<String> running =
        others.running().stream().map(it -> it.id().name()).collect(Collectors.toSet());
    return others.members().stream()
        .filter(it -> !opinionOf(it).equals(Optional.of(Opinion.AGREES)))
        .filter(it ->
            running.contains(it)
                || Optional.ofNullable(reports.get(it)).filter(Report::hasDisagreed).isPresent())
        .toList();
  }

  /** The known peers that haven't said when the old cluster last answered them. */
  private List<String> silent(OtherDaemons others) {
    return known(others).stream().filter(it -> opinionOf(it).isEmpty()).toList();
  }
}
