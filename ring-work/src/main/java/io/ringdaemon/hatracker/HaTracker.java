package io.ringdaemon.hatracker;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * Decides whose samples are kept: those of the elected replica of each cluster. Remembers when each
 * elected replica was last seen. Pure: it takes events and the time.
 *
 * <p>Two rules keep an outage of the receiver from losing samples:
 *
 * <ul>
 *   <li>The elected replica isn't silent while it waits for the receiver's answer, or pauses before
 *       it repeats a failed request. Otherwise the standby would be elected, and the samples that
 *       wait in the former replica would be dropped.
 *   <li>The standby {@linkplain #mustKeep keeps} the samples of the outage. They are the only copy
 *       if the elected replica dies before the receiver returns.
 * </ul>
 *
 * <p><b>Threading:</b> public methods can be called from anywhere; everything else is confined to
 * the loop. <b>Bounds:</b> {@link Settings}; further clusters are refused.
 */
public final class HaTracker {
  /** What happens with samples. */
  public enum Verdict {
    /** Their replica is elected. */
    ACCEPT,
    /** Another replica is elected. */
    DROP,
    /** No replica is elected, or the elected one is silent: {@link ReplicaElections#settle}. */
    UNDECIDED,
    /** The cluster is new, and there are too many. */
    TOO_MANY_CLUSTERS
  }

  /**
   * The options.
   *
   * @param failoverTimeout how long the elected replica must be silent before another is elected
   * @param bySampleTime whether timestamps of samples are compared instead of arrival times
   * @param clustersPerTenant maximum number of clusters of a tenant; 0 for no limit
   * @param memory no new clusters are accepted once all take so many bytes in the store
   */
  public record Settings(
      Duration failoverTimeout, boolean bySampleTime, int clustersPerTenant, long memory) {}

  /**
   * A cluster as this node sees it.
   *
   * @param lastSeen how long ago samples of the elected replica arrived, at this node or another
   * @param isAssumed whether no samples are known since the election, or since this node has
   *     learned of it. Then {@code lastSeen} counts from there
   * @param standby the replica whose samples were dropped last; empty if this node dropped none
   * @param standbySeen how long ago that was
   * @param duplicates samples that this node dropped
   * @param undelivered for how long the receiver is known to have stored none of its samples
   */
  public record ClusterStatus(
      ClusterId id,
      String replica,
      Instant electedAt,
      long changes,
      Duration lastSeen,
      boolean isAssumed,
      String standby,
      Duration standbySeen,
      long duplicates,
      Duration undelivered) {}

  private static final class Cluster {
    private static final AtomicLongFieldUpdater<Cluster> DUPLICATES =
        AtomicLongFieldUpdater.newUpdater(Cluster.class, "duplicates");

    private volatile ReplicaDesc elected;

    /** The same object for all clusters with a replica of this name, so that it stays in caches. */
    private volatile String replica;

    private volatile long seen;

    /** When {@link #seen} was last set without any samples. */
    private volatile long assumed;

    /**
     * Up to when the elected replica has supplied samples, in Unix milliseconds: their latest
     * timestamp if {@link Settings#bySampleTime}, otherwise when the receiver last confirmed some.
     */
    private volatile long newestSample;

    private volatile String standby = "";
    private volatile long standbySeen;
    private volatile long duplicates;

    /** Whether the elected replica last sent its samples to another node. */
    private volatile boolean seenElsewhere = true;

    /** Whether the receiver refuses the samples of the elected replica. */
    private volatile boolean refused;

    /** Whether this node has seen the receiver store samples of the elected replica. */
    private volatile boolean wasStored;

    /** Requests that this node has forwarded, and that wait for the receiver's answer. */
    private final AtomicInteger unanswered = new AtomicInteger();

    /** By when the elected replica should have repeated a failed request. A success resets it. */
    private volatile long backoffEnds;

    /** When the receiver's Retry-After ends. It outlasts the success of a parallel request. */
    private volatile long retryAfterEnds;

    /** Outlasts an election, because the receiver may refuse both replicas. */
    private volatile @Nullable Delivery delivery;

    private Cluster(ReplicaDesc elected, String replica, long nanos, long millis) {
      this.elected = elected;
      this.replica = replica;
      this.seen = nanos;
      this.assumed = nanos;
      this.standbySeen = nanos;
      this.newestSample = millis;
      this.backoffEnds = nanos;
      this.retryAfterEnds = nanos;
    }

    /** Since when the elected replica is silent, at {@code nanos}. Waiting isn't silence. */
    private long silentSince(long nanos) {
      if (refused) {
        return seen;
      }
      long pauseEnds = later(backoffEnds, retryAfterEnds);
      boolean waits = unanswered.get() > 0 || pauseEnds - nanos > 0;
      return later(seen, waits ? nanos : pauseEnds);
    }

    /** Another replica gets the full timeout, too: nobody knows yet when it was last seen. */
    private void elect(ReplicaDesc next, String name, long nanos) {
      if (!name.equals(replica)) {
        standby = replica;
        standbySeen = seen;
        seen = nanos;
        assumed = nanos;
        seenElsewhere = true;
        refused = false;
        wasStored = false;
        backoffEnds = nanos;
        retryAfterEnds = nanos;
        replica = name;
      }
      elected = next;
    }

    private Duration undelivered(long nanos) {
      Delivery last = delivery;
      return last != null && last.isValid(nanos) ? last.failingFor() : Duration.ZERO;
    }

    private boolean isAssumed() {
      return seenElsewhere && seen - assumed < SPREAD_OF_ELECTION.toNanos();
    }

    private void seen(long nanos, long newest) {
      if (nanos - seen > 0) {
        seen = nanos;
      }
      if (newest > newestSample) {
        newestSample = newest;
      }
    }
  }

  private static final int MAX_NAMES = 10_000;

  /** Another node reports the moment at which it learned of an election as a sighting. */
  private static final Duration SPREAD_OF_ELECTION = Duration.ofSeconds(2);

  /** The longest pauses of a sender that are waited for. A dead one is replaced that much later. */
  private static final Duration MAX_BACKOFF = Duration.ofMinutes(5);

  private static final Duration MAX_RETRY_AFTER = Duration.ofMinutes(15);

  /** See {@link #isStandbyWorthTrying}. */
  private static final Duration TRY_STANDBY_AGAIN = Duration.ofHours(1);

  private final Settings settings;
  private final long timeoutNanos;
  private final long timeoutMillis;
  private final Map<String, Cluster> clusters = new ConcurrentHashMap<>();
  private final Map<String, Integer> perTenant = new ConcurrentHashMap<>();
  private final Map<String, String> names = new HashMap<>();

  /** Estimated size of all clusters in the store, including removed ones. */
  private volatile long memory;

  public HaTracker(Settings settings) {
    this.settings = settings;
    this.timeoutNanos = settings.failoverTimeout().toNanos();
    this.timeoutMillis = settings.failoverTimeout().toMillis();
  }

  /** Decides about samples that a replica sent. */
  public Verdict check(String tenant, String cluster, String replica, Arrival arrival) {
    Cluster known = clusters.get(ClusterId.key(tenant, cluster));
    if (known == null) {
      return hasRoomFor(tenant, 1) ? Verdict.UNDECIDED : Verdict.TOO_MANY_CLUSTERS;
    }
    if (known.replica.equals(replica)) {
      if (!known.refused) {
        known.seen(arrival.nanos(), settings.bySampleTime() ? arrival.newest() : 0);
        if (known.seenElsewhere) {
          known.seenElsewhere = false;
        }
      }
      return Verdict.ACCEPT;
    }
    known.standby = replica;
    known.standbySeen = arrival.nanos();
    return isSilent(known, arrival) ? Verdict.UNDECIDED : Verdict.DROP;
  }

  /**
   * Whether a standby must keep these samples, because the receiver may have nothing from their
   * time. If it still must after {@link Elections#settle}, it is told to try again.
   */
  public boolean mustKeep(String tenant, String cluster, Arrival arrival) {
    Cluster known = clusters.get(ClusterId.key(tenant, cluster));
    return known != null && isAhead(known, arrival);
  }

  /** Accepted samples are on their way to the receiver, until {@link #delivered} is called. */
  public void forwarding(String tenant, String cluster) {
    Cluster known = clusters.get(ClusterId.key(tenant, cluster));
    if (known != null) {
      known.unanswered.incrementAndGet();
    }
  }

  /** A request with samples of the cluster has ended, and the receiver has stored some or none. */
  public void attempted(String tenant, String cluster, boolean storedAny, long nanos) {
    Cluster known = clusters.get(ClusterId.key(tenant, cluster));
    if (known != null) {
      known.delivery = Delivery.own(known.delivery, !storedAny, nanos);
    }
  }

  /** The receiver has stored or discarded samples for good, at the Unix time {@code millis}. */
  public void confirmed(String tenant, String cluster, long nanos, long millis) {
    Cluster known = clusters.get(ClusterId.key(tenant, cluster));
    if (known != null) {
      known.backoffEnds = nanos;
      known.seen(nanos, settings.bySampleTime() ? 0 : millis);
    }
  }

  /** The receiver has said that it has stored samples of this replica. */
  public void stored(String tenant, String cluster, String replica) {
    Cluster known = clusters.get(ClusterId.key(tenant, cluster));
    if (known != null && !known.wasStored && known.replica.equals(replica)) {
      known.wasStored = true;
    }
  }

  /**
   * Whether the elected replica should give way if the receiver rejects its requests, but may have
   * stored parts of them. A replica that has had no success since it replaced the other one stays
   * for an hour. The cause is then probably common to both, and each change costs samples.
   */
  public boolean isStandbyWorthTrying(String tenant, String cluster, Instant now) {
    Cluster known = clusters.get(ClusterId.key(tenant, cluster));
    return known != null
        && (known.wasStored
            || known.elected.electedChanges() == 0
            || now.toEpochMilli() - known.elected.electedAt() >= TRY_STANDBY_AGAIN.toMillis());
  }

  /**
   * A request has failed, and the replica will repeat it. Senders double their pause with each
   * attempt, so the next pause is at most about as long as the samples have waited so far.
   *
   * @param age of the newest sample of the request
   * @param retryAfter the pause that the receiver asks for; zero if it names none
   */
  public void failed(
      String tenant,
      String cluster,
      String replica,
      Duration age,
      Duration retryAfter,
      long nanos) {
    Cluster known = clusters.get(ClusterId.key(tenant, cluster));
    if (known != null && known.replica.equals(replica)) {
      known.backoffEnds = later(known.backoffEnds, nanos + atMost(MAX_BACKOFF, age));
      known.retryAfterEnds =
          later(known.retryAfterEnds, nanos + atMost(MAX_RETRY_AFTER, retryAfter));
    }
  }

  private static long atMost(Duration limit, Duration pause) {
    return Math.max(0, Math.min(limit.toNanos(), TimeUnit.NANOSECONDS.convert(pause)));
  }

  private static long later(long nanos, long other) {
    return nanos - other > 0 ? nanos : other;
  }

  /**
   * A request with samples of the elected replica has ended, at {@code nanos}. If the receiver
   * finally {@code refused} it, the replica counts as silent from then on, so that one with better
   * credentials can be elected. Otherwise it counts as seen: it sends nothing while it waits.
   */
  public void delivered(
      String tenant, String cluster, String replica, boolean refused, long nanos) {
    Cluster known = clusters.get(ClusterId.key(tenant, cluster));
    if (known == null) {
      return;
    }
    // Not below 0: the cluster may have been removed and added again since the request began.
    known.unanswered.updateAndGet(count -> Math.max(0, count - 1));
    if (known.replica.equals(replica)) {
      if (known.refused != refused) {
        known.refused = refused;
      }
      if (!refused) {
        known.seen(nanos, known.newestSample);
      }
    }
  }

  private boolean isSilent(Cluster cluster, Arrival arrival) {
    return settings.bySampleTime()
        ? isAhead(cluster, arrival)
        : sendsNothing(cluster, arrival.nanos());
  }

  private boolean isAhead(Cluster cluster, Arrival arrival) {
    return arrival.earliest() - cluster.newestSample >= timeoutMillis;
  }

  private boolean sendsNothing(Cluster cluster, long nanos) {
    return nanos - cluster.silentSince(nanos) >= timeoutNanos;
  }

  /** Whether this many new clusters of the tenant are accepted. */
  boolean hasRoomFor(String tenant, int added) {
    int most = settings.clustersPerTenant();
    return memory < settings.memory()
        && (most == 0 || perTenant.getOrDefault(tenant, 0) + added <= most);
  }

  /** Counts samples that were dropped because another replica is elected. */
  public void countDuplicates(String tenant, String cluster, long samples) {
    Cluster known = clusters.get(ClusterId.key(tenant, cluster));
    if (known != null) {
      Cluster.DUPLICATES.addAndGet(known, samples);
    }
  }

  Duration failoverTimeout() {
    return settings.failoverTimeout();
  }

  /** The latest election of a cluster; empty if the cluster is unknown. */
  Optional<ReplicaDesc> election(String key) {
    return Optional.ofNullable(clusters.get(key)).map(known -> known.elected);
  }

  /** The elected replica; empty if the cluster is unknown. Any thread. */
  public Optional<String> elected(String tenant, String cluster) {
    return Optional.ofNullable(clusters.get(ClusterId.key(tenant, cluster)))
        .map(known -> known.replica);
  }

  /** A cluster whose elected replica changed, and how long the one before was silent. */
  public record Change(ClusterId id, String before, String after, Duration silence) {}

  /**
   * Takes over elections and removals from the store.
   *
   * @param millis the Unix time in milliseconds; later samples of a cluster that is new here count
   */
  List<Change> update(Collection<ElectedReplica> entries, long nanos, long millis) {
    List<Change> changes = new ArrayList<>();
    long added = 0;
    for (ElectedReplica entry : entries) {
      ClusterId id = ClusterId.parse(entry.id());
      Cluster known = clusters.get(entry.id());
      added += known == null ? entry.memory() : 0;
      if (entry.isTombstone()) {
        if (clusters.remove(entry.id()) != null) {
          perTenant.computeIfPresent(id.tenant(), (name, count) -> count == 1 ? null : count - 1);
        }
      } else if (known == null) {
        clusters.put(
            entry.id(), new Cluster(entry.desc(), shared(entry.desc().replica()), nanos, millis));
        perTenant.merge(id.tenant(), 1, Integer::sum);
      } else {
        String after = shared(entry.desc().replica());
        if (!known.replica.equals(after)) {
          changes.add(new Change(id, known.replica, after, age(nanos, known.seen)));
        }
        known.elect(entry.desc(), after, nanos);
      }
    }
    memory(memory + added);
    return changes;
  }

  /** Corrects the memory, because the store forgets removed clusters after a while. */
  void memory(long bytes) {
    memory = bytes;
  }

  private String shared(String replica) {
    if (names.size() >= MAX_NAMES) {
      names.clear();
    }
    return names.computeIfAbsent(replica, name -> name);
  }

  /** Another node saw samples of the elected replica. */
  void seenElsewhere(String key, String replica, long nanos, long newestSample) {
    Cluster known = clusters.get(key);
    if (known != null && known.replica.equals(replica)) {
      known.seenElsewhere |= nanos - known.seen > 0;
      known.seen(nanos, newestSample);
    }
  }

  /** This node's latest request with the cluster's samples, unless it is outdated. */
  Optional<Delivery> ownDelivery(String key, long nanos) {
    return Optional.ofNullable(clusters.get(key))
        .map(known -> known.delivery)
        .filter(last -> last.isOwn() && last.isValid(nanos));
  }

  /**
   * Another node's request has ended at {@code endedAt}. A node that gets a standby's samples asks
   * again within the failover timeout, so the report counts for twice that time.
   */
  void attemptedElsewhere(String key, long endedAt, Duration failingFor, long nanos) {
    Cluster known = clusters.get(key);
    if (known != null) {
      known.delivery =
          Delivery.heard(known.delivery, endedAt, failingFor, nanos + 2 * timeoutNanos);
    }
  }

  /** Another node is gone. Elected replicas may have sent to it until now. */
  void lostNode(long nanos) {
    for (Cluster known : clusters.values()) {
      if (known.seenElsewhere) {
        known.seen(nanos, known.newestSample);
      }
    }
  }

  /**
   * Whether another replica, whose samples have just arrived, can be elected. Even if silence is
   * measured by the timestamps of samples, the elected replica must have sent nothing for the
   * timeout. Otherwise its samples would be lost, for example after the receiver was down.
   */
  boolean isVacant(String key, Arrival arrival) {
    Cluster known = clusters.get(key);
    return known == null || (isSilent(known, arrival) && sendsNothing(known, arrival.nanos()));
  }

  /** What other nodes are told about the elected replica; null if the cluster is unknown. */
  @Nullable Sighting sighting(String key, long nanos) {
    Cluster known = clusters.get(key);
    return known == null
        ? null
        : new Sighting(known.replica, known.silentSince(nanos), known.newestSample);
  }

  /** Since when an elected replica is silent, and up to when it has supplied samples. */
  record Sighting(String replica, long nanos, long newestSample) {}

  /** Clusters of which nobody has seen samples for {@code duration}. */
  List<String> idle(long nanos, Duration duration) {
    return clusters.entrySet().stream()
        .filter(entry -> nanos - entry.getValue().seen >= duration.toNanos())
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Clusters of which only other nodes can know that samples have lately arrived or been stored.
   */
  List<String> unconfirmed(long nanos) {
    return clusters.entrySet().stream()
        .filter(it ->
            it.getValue().isAssumed()
                || nanos - it.getValue().seen >= timeoutNanos / 2
                || it.getValue().undelivered(nanos).isPositive())
        .map(Map.Entry::getKey)
        .toList();
  }

  /** The clusters of which the receiver has stored nothing for {@code duration}. Any thread. */
  public List<ClusterStatus> undelivered(Duration duration, long nanos) {
    return clusters.entrySet().stream()
        .filter(entry -> entry.getValue().undelivered(nanos).compareTo(duration) >= 0)
        .map(entry -> status(ClusterId.parse(entry.getKey()), entry.getValue(), nanos))
        .toList();
  }

  /** Every cluster, in no order. Any thread. */
  public List<ClusterStatus> clusters(long nanos) {
    return clusters.entrySet().stream()
        .map(entry -> status(ClusterId.parse(entry.getKey()), entry.getValue(), nanos))
        .toList();
  }

  private static ClusterStatus status(ClusterId id, Cluster cluster, long nanos) {
    ReplicaDesc desc = cluster.elected;
    return new ClusterStatus(
        id,
        desc.replica(),
        Instant.ofEpochMilli(desc.electedAt()),
        desc.electedChanges(),
        age(nanos, cluster.seen),
        cluster.isAssumed(),
        cluster.standby,
        age(nanos, cluster.standbySeen),
        cluster.duplicates,
        cluster.undelivered(nanos));
  }

  private static Duration age(long nanos, long then) {
    return Duration.ofMillis(Math.max(0, TimeUnit.NANOSECONDS.toMillis(nanos - then)));
  }
}
