package io.ringdaemon.store.etcd;

import io.ringdaemon.collect.BoundedMap;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Checks that each answer of etcd comes from the history that this daemon has used so far. A member
 * that has lost its disk can return as a cluster of its own, even with the same cluster ID, and
 * would grant the leader's lock a second time.
 *
 * <ul>
 *   <li><b>The first ID</b> is that of the peers, or else that of most endpoints that answer.
 *   <li><b>An answer shows another history</b> if it has another ID, or if it is linearizable and
 *       has a lower revision than an answer that came before its request. It is refused until the
 *       daemon {@linkplain #acceptSuccessor accepts} that history, or an operator does.
 *   <li><b>If the former cluster answers again</b>, here or at a peer, there are two stores. All
 *       answers are refused until it has been silent for {@link #SILENCE}.
 * </ul>
 *
 * <p>An answer without an ID, as from a proxy, changes nothing about what is known of its address.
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

  /**
   * What the header of an answer says.
   *
   * @param revision one that the cluster has reached, or 0. Only that of a linearizable answer may
   *     be lower than one that was known before the request
   */
  public record Header(long cluster, long revision) {}

  /** {@code isBehind}: its revision was lower than one that was known before the request. */
  private record Sighting(Header header, boolean isBehind) {}

  private final LongSupplier nanoTime;
  private final long startedAt;

  /** The latest answer of each address that answers. */
  private final SortedMap<String, Sighting> sightings = new TreeMap<>();

  /** When each cluster last gave this daemon an answer that its majority had confirmed. */
  private final Map<Long, Long> confirmedHere = BoundedMap.lru(MAX_CLUSTERS);

  /** The same here or at any peer. */
  private final Map<Long, Long> confirmedAnywhere = BoundedMap.lru(MAX_CLUSTERS);

  private Ids ids;
  private long revision; // the highest that the store is known to have reached
  private int addresses = 1;
  private boolean awaitsPeers;
  private Optional<String> outdated = Optional.empty();
  private long acceptedAt; // earlier answers of the former cluster are no conflict
  private OptionalLong firstAnswerAt = OptionalLong.empty();

  public ClusterTrust(Ids saved, long revision, LongSupplier nanoTime) {
    this.ids = saved;
    this.revision = revision;
    this.nanoTime = nanoTime;
    this.startedAt = nanoTime.getAsLong();
    this.acceptedAt = startedAt - SILENCE.toNanos();
  }

  /** For a command, which saves nothing. */
  public ClusterTrust() {
    this(Ids.UNKNOWN, 0, System::nanoTime);
  }

  /** As {@code etcdctl} prints it. */
  public static String text(long id) {
    return Long.toHexString(id);
  }

  public synchronized Ids ids() {
    return ids;
  }

  /** Changes whenever a history is chosen or accepted. */
  public synchronized long acceptedAt() {
    return acceptedAt;
  }

  /** A linearizable request that is sent from now on must show at least this revision. */
  public synchronized long revision() {
    return revision;
  }

  /** {@code knownBefore}: what {@link #revision} returned before the request was sent. */
  public synchronized void onAnswer(String address, Header header, long knownBefore) {
    if (header.cluster == NONE) {
      return;
    }
    long now = nanoTime.getAsLong();
    firstAnswerAt = OptionalLong.of(firstAnswerAt.orElse(now));
    if (header.revision == 0) {
      Sighting last = sightings.get(address);
      if (last == null || last.header.cluster != header.cluster) {
        sightings.put(address, new Sighting(header, false));
      }
      return;
    }
    // An earlier history may have been accepted since the request was sent.
    boolean isBehind =
        header.cluster == ids.own && header.revision < Math.min(knownBefore, revision);
    sightings.put(address, new Sighting(header, isBehind));
    if (!isBehind) {
      confirmedHere.put(header.cluster, now);
      confirmedAnywhere.put(header.cluster, now);
      raiseRevision(header);
    }
  }

  private void raiseRevision(Header seen) {
    if (seen.cluster == ids.own) {
      revision = Math.max(revision, seen.revision);
    }
  }

  /** A peer has read this from its store. A daemon that has no history yet takes that one. */
  public synchronized void onReadAtPeer(Header seen) {
    if (ids.own == NONE) {
      ids = new Ids(seen.cluster, NONE);
    }
    raiseRevision(seen);
  }

  /** The address has failed a probe, or no longer belongs to an endpoint. */
  public synchronized void onSilence(String address) {
    sightings.remove(address);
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

  /** While this is set, the endpoints alone don't decide the first ID. */
  public synchronized void awaitPeers(boolean waits) {
    awaitsPeers = waits;
  }

  public synchronized boolean awaitsPeers() {
    return awaitsPeers && ids.own == NONE;
  }

  /**
   * Chooses the first ID, if there is none yet and enough is known.
   *
   * @param addresses how many there are
   * @param allTried whether each of them has answered or failed
   */
  public synchronized void chooseFirst(int addresses, boolean allTried) {
    this.addresses = addresses;
    if (ids.own != NONE || firstAnswerAt.isEmpty() || awaitsPeers) {
      return;
    }
    boolean hasWaited = nanoTime.getAsLong() - firstAnswerAt.getAsLong() >= FIRST_CHOICE.toNanos();
    int voters = allTried || hasWaited ? sightings.size() : addresses;
    answersByCluster().entrySet().stream()
        .max(Comparator.comparingLong(Map.Entry::getValue))
        .filter(most -> 2 * most.getValue() > voters)
        .ifPresent(most -> use(new Ids(most.getKey(), NONE)));
  }

  private Map<Long, Long> answersByCluster() {
    return sightings.values().stream()
        .collect(Collectors.groupingBy(it -> it.header.cluster, Collectors.counting()));
  }

  /** The ring has moved to another etcd, so no answer is believed until an operator decides. */
  public synchronized void refuseAll(String why) {
    outdated = Optional.of(why);
  }

  /** What {@link #refuseAll} was told. */
  public synchronized Optional<String> outdated() {
    return outdated;
  }

  /** Why an answer with this ID is refused; empty if the ID is no reason. */
  public synchronized Optional<String> refusal(long cluster) {
    if (outdated.isPresent()) {
      return outdated;
    }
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

  /** Why the latest answer of an address is refused, and no request may be sent to it. */
  public synchronized Optional<String> refusalOf(String address) {
    Sighting last = sightings.getOrDefault(address, new Sighting(new Header(NONE, 0), false));
    return last.isBehind
        ? Optional.of("it answers with an older revision than the store has had")
        : refusal(last.header.cluster);
  }

  /** The addresses that show another history, and their latest answers. */
  public synchronized SortedMap<String, Header> strangers() {
    SortedMap<String, Header> found = new TreeMap<>();
    sightings.forEach((address, last) -> {
      if (last.isBehind || last.header.cluster != ids.own) {
        found.put(address, last.header);
      }
    });
    return found;
  }

  /** Whether an endpoint still answers with the history that this daemon uses. */
  public synchronized boolean hasOwnHistory() {
    return strangers().size() < sightings.size();
  }

  public synchronized boolean allAnswer() {
    return sightings.size() >= addresses;
  }

  /** Whether the former cluster has answered again. */
  public synchronized boolean isInConflict() {
    Long at = confirmedAnywhere.get(ids.former);
    return at != null && at - acceptedAt > 0 && nanoTime.getAsLong() - at < SILENCE.toNanos();
  }

  /** The ID that all answering endpoints have, if they all show another history. */
  public synchronized OptionalLong successor() {
    return ids.own != NONE && answersByCluster().size() == 1 && !hasOwnHistory()
        ? OptionalLong.of(answersByCluster().keySet().iterator().next())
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

  /**
   * Makes the history of the {@link #successor} the store's. Returns false if there is none.
   *
   * @param isMove the old cluster may keep running, so it isn't watched for a conflict
   */
  public synchronized boolean acceptSuccessor(boolean isMove) {
    OptionalLong next = successor();
    next.ifPresent(cluster -> use(new Ids(cluster, isMove ? NONE : otherThan(cluster))));
    return next.isPresent();
  }

  /**
   * An operator says that this cluster is the store. Returns false if no endpoint answers with its
   * ID. If the other cluster is running, the operator has chosen between both, so it is no longer
   * watched for a conflict.
   */
  public synchronized boolean accept(long cluster) {
    if (!answersByCluster().containsKey(cluster)) {
      return false;
    }
    long other = otherThan(cluster);
    Long at = confirmedAnywhere.get(other);
    boolean isRunning = at != null && nanoTime.getAsLong() - at < RUNNING.toNanos();
    use(new Ids(cluster, isRunning ? NONE : other));
    return true;
  }

  private long otherThan(long cluster) {
    return cluster == ids.own ? ids.former : ids.own;
  }

  /** Takes the latest history among the endpoints that have the new ID. */
  private void use(Ids next) {
    boolean keepsHistory = next.own == ids.own && hasOwnHistory();
    ids = next;
    acceptedAt = nanoTime.getAsLong();
    outdated = Optional.empty();
    if (!keepsHistory) {
      revision = 0;
      sightings.values().forEach(it -> raiseRevision(it.header));
      sightings.replaceAll((address, last) -> new Sighting(last.header, false));
    }
  }
}
