package io.ringdaemon.store.etcd;

import io.ringdaemon.collect.BoundedMap;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Decides which cluster of etcd is the store, by the ID in each answer. A member that has lost its
 * disk can return as a cluster of its own, and would grant the leader's lock a second time.
 *
 * <ul>
 *   <li><b>The first ID</b> is that of most endpoints that answer.
 *   <li><b>Answers with another ID are refused.</b>
 *   <li><b>A new ID</b>, as after a restore, is accepted when all endpoints that answer have it,
 *       and the old cluster has been silent for {@link #SILENCE}, here and at every peer. An
 *       operator can accept one at any time.
 *   <li><b>If the former cluster answers again</b>, here or at a peer, there are two stores. All
 *       answers are refused until it has been silent for as long again.
 * </ul>
 *
 * <p>An answer without an ID, as from a proxy, is always believed.
 *
 * <p><b>Threading:</b> any thread, because each answer is checked where it arrives. <b>Bounds:</b>
 * one entry for each address.
 */
public final class ClusterTrust {
  public static final Duration SILENCE = Duration.ofSeconds(60);

  /** In place of an ID. */
  public static final long NONE = 0;

  /** How long the first choice waits for endpoints that are slower than the first to answer. */
  private static final Duration FIRST_CHOICE = Duration.ofSeconds(1);

  /** A cluster that has answered within this time is running. Longer than a round of probes. */
  private static final Duration RUNNING = Duration.ofSeconds(15);

  private static final int MAX_CLUSTERS = 64;

  /** What a daemon keeps on its disk: the ID of its store, and the one that it had before. */
  public record Ids(long own, long former) {
    public static final Ids UNKNOWN = new Ids(NONE, NONE);
  }

  private final LongSupplier nanoTime;
  private final long startedAt;

  /** The cluster of each address that answers. */
  private final SortedMap<String, Long> clusters = new TreeMap<>();

  /** When each cluster last gave this daemon an answer that its majority had confirmed. */
  private final Map<Long, Long> confirmedHere = BoundedMap.lru(MAX_CLUSTERS);

  /** The same here or at any peer. */
  private final Map<Long, Long> confirmedAnywhere = BoundedMap.lru(MAX_CLUSTERS);

  private Ids ids;
  private long acceptedAt; // earlier answers of the former cluster are no conflict
  private OptionalLong firstAnswerAt = OptionalLong.empty();

  public ClusterTrust(Ids saved, LongSupplier nanoTime) {
    this.ids = saved;
    this.nanoTime = nanoTime;
    this.startedAt = nanoTime.getAsLong();
    this.acceptedAt = startedAt - SILENCE.toNanos();
  }

  /** For a command, which saves nothing. */
  public ClusterTrust() {
    this(Ids.UNKNOWN, System::nanoTime);
  }

  /** As {@code etcdctl} prints it. */
  public static String text(long id) {
    return Long.toHexString(id);
  }

  public synchronized Ids ids() {
    return ids;
  }

  /** {@code isConfirmed}: by a majority, as a linearizable read or a write is, but no renewal. */
  public synchronized void onAnswer(String address, long cluster, boolean isConfirmed) {
    if (cluster == NONE) {
      clusters.remove(address);
      return;
    }
    long now = nanoTime.getAsLong();
    clusters.put(address, cluster);
    firstAnswerAt = OptionalLong.of(firstAnswerAt.orElse(now));
    if (isConfirmed) {
      confirmedHere.put(cluster, now);
      confirmedAnywhere.put(cluster, now);
    }
  }

  /** The address has failed a probe, or no longer belongs to an endpoint. */
  public synchronized void onSilence(String address) {
    clusters.remove(address);
  }

  /** A peer has had its last confirmed answer from a cluster this long ago. */
  public synchronized void onAnswerAtPeer(long cluster, Duration age) {
    confirmedAnywhere.merge(
        cluster,
        nanoTime.getAsLong() - age.toNanos(),
        (one, other) -> one - other > 0 ? one : other);
  }

  /** The time since this daemon's last confirmed answer from a cluster; empty without one. */
  public synchronized Optional<Duration> silenceOf(long cluster) {
    return Optional.ofNullable(confirmedHere.get(cluster))
        .map(at -> Duration.ofNanos(nanoTime.getAsLong() - at));
  }

  /**
   * Chooses the first ID, if there is none yet and enough is known.
   *
   * @param addresses how many there are
   * @param allTried whether each of them has answered or failed
   */
  public synchronized void chooseFirst(int addresses, boolean allTried) {
    if (ids.own != NONE || firstAnswerAt.isEmpty()) {
      return;
    }
    boolean hasWaited = nanoTime.getAsLong() - firstAnswerAt.getAsLong() >= FIRST_CHOICE.toNanos();
    int voters = allTried || hasWaited ? clusters.size() : addresses;
    answersByCluster().entrySet().stream()
        .max(Comparator.comparingLong(Map.Entry::getValue))
        .filter(most -> 2 * most.getValue() > voters)
        .ifPresent(most -> ids = new Ids(most.getKey(), NONE));
  }

  private Map<Long, Long> answersByCluster() {
    return clusters.values().stream()
        .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
  }

  /** Why an answer with this ID is refused; empty if it is believed. */
  public synchronized Optional<String> refusal(long cluster) {
    if (isInConflict()) {
      return Optional.of(
          "its former cluster %s answers again, so there are two".formatted(text(ids.former)));
    }
    if (cluster == NONE || cluster == ids.own) {
      return Optional.empty();
    }
    return Optional.of(
        ids.own == NONE
            ? "its endpoints belong to different clusters"
            : "it answers as the cluster %s, but the store is the cluster %s"
                .formatted(text(cluster), text(ids.own)));
  }

  /** Why no request may be sent to an address; empty if one may. */
  public synchronized Optional<String> refusalOf(String address) {
    return refusal(clusters.getOrDefault(address, NONE));
  }

  /** The addresses that answer with another ID than that of the store, and their IDs. */
  public synchronized SortedMap<String, Long> strangers() {
    SortedMap<String, Long> found = new TreeMap<>(clusters);
    found.values().removeIf(cluster -> cluster == ids.own);
    return found;
  }

  /** Whether the former cluster has answered again. */
  public synchronized boolean isInConflict() {
    Long at = confirmedAnywhere.get(ids.former);
    return at != null && at - acceptedAt > 0 && nanoTime.getAsLong() - at < SILENCE.toNanos();
  }

  /** The ID that all answering endpoints have, if it isn't that of the store. */
  public synchronized OptionalLong successor() {
    return ids.own != NONE && answersByCluster().size() == 1 && !clusters.containsValue(ids.own)
        ? OptionalLong.of(clusters.values().iterator().next())
        : OptionalLong.empty();
  }

  /**
   * The time since the store last answered here or at a peer, but no longer than this process runs.
   */
  public synchronized Duration silence() {
    long now = nanoTime.getAsLong();
    return Duration.ofNanos(
        Math.min(now - startedAt, now - confirmedAnywhere.getOrDefault(ids.own, startedAt)));
  }

  /** Must be called regularly while every peer says that the store is silent there. */
  public synchronized void onPeersAgree() {
    if (silence().compareTo(SILENCE) >= 0) {
      successor().ifPresent(cluster -> use(new Ids(cluster, ids.own)));
    }
  }

  /**
   * An operator says that this cluster is the store. Returns false if no endpoint answers with its
   * ID. If the other cluster is running, the operator has chosen between both, so it is no longer
   * watched for a conflict.
   */
  public synchronized boolean accept(long cluster) {
    if (!clusters.containsValue(cluster)) {
      return false;
    }
    long other = cluster == ids.own ? ids.former : ids.own;
    Long at = confirmedAnywhere.get(other);
    boolean isRunning = at != null && nanoTime.getAsLong() - at < RUNNING.toNanos();
    use(new Ids(cluster, isRunning ? NONE : other));
    return true;
  }

  private void use(Ids next) {
    ids = next;
    acceptedAt = nanoTime.getAsLong();
  }
}
