package io.ringdaemon.feature.pairs;

import io.ringdaemon.feature.pairs.WriteRequest.Scrape;
import io.ringdaemon.feature.pairs.WriteRequest.Source;
import io.ringdaemon.hatracker.ClusterId;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the pair that has sent series which have a label {@code cluster} of their own. Prometheus
 * doesn't overwrite that label, so they seem to come from a pair of that name.
 *
 * <p>Prometheus adds the series {@code up} to each scrape, without the exporter's labels. So a
 * value of the label names a pair if {@code up} has it. The sender of other series is:
 *
 * <ol>
 *   <li>the pair whose {@code up} has their job, instance and time, in this request or an earlier
 *       one;
 *   <li>or else the only pair in their request;
 *   <li>or else the only pair that has sent that value with that replica's name before.
 * </ol>
 *
 * <p>Series without an instance, such as those of rules, have no {@code up}. So their first rule is
 * the only pair whose {@code up} comes with their replica's name from the same address.
 *
 * <p>Series keep the pair that their label names if they come from a relay, or if two pairs send
 * them for the same target or with the same labels. The two pairs would then write the very same
 * series, which receivers refuse. If the other pair sends to another daemon, only those refusals
 * show it.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> those of {@link Sightings}.
 */
final class Senders {
  /** A pair sends {@code up} within this time, unless it drops that series. */
  private static final Duration MAX_SCRAPE_INTERVAL = Duration.ofSeconds(150);

  /** The samples of two replicas can overlap after a failover, but not for this long. */
  private static final Duration MAX_FAILOVER = Duration.ofMinutes(1);

  private static final Duration CLEANUP_INTERVAL = Duration.ofMinutes(1);

  /** The name of a cluster or replica. */
  private record Name(String tenant, String name) {}

  private record Target(Name cluster, long hash) {}

  /** A replica's name at the address of a client. */
  private record Client(Name replica, String address) {}

  private record Moment(long target, long time) {}

  private final LongSupplier nanoTime;
  private final BiPredicate<String, String> hasElection;
  private final BooleanSupplier allFollowRules;

  /** The labels of the series {@code up}, in both directions. */
  private final Sightings<Name, String> clustersOfReplica = new Sightings<>();

  private final Sightings<Name, String> replicasOfCluster = new Sightings<>();

  private final Sightings<Client, String> clustersOfClient = new Sightings<>();

  /** By cluster, the replicas that came in one request with another replica. */
  private final Sightings<Name, String> relayed = new Sightings<>();

  /** By pair, the replicas that came in one request with another pair. */
  private final Sightings<Name, String> accompanied = new Sightings<>();

  /**
   * By an own label's value, the pairs that may be its senders, and those that are taken for it.
   */
  private final Sightings<Name, Source> suspected = new Sightings<>();

  private final Sightings<Name, Source> senders = new Sightings<>();

  /** By a target with an own label, the senders that its {@code up} has shown, and all pairs. */
  private final Sightings<Target, Source> proven = new Sightings<>();

  private final Sightings<Target, String> writers = new Sightings<>();

  /** Apart from {@link #writers}, because rules can have more series than a table has room for. */
  private final Sightings<Target, String> writersOfRules = new Sightings<>();

  /** The own labels of series without an instance that several pairs write. It has one key. */
  private final Sightings<String, String> sharedRules = new Sightings<>();

  /** By tenant, the own labels in requests that the receiver has refused, and keeps refusing. */
  private final Sightings<String, String> refused = new Sightings<>();

  private final Sightings<String, String> contested = new Sightings<>();

  private long cleanedAt;

  /**
   * @param hasElection is asked with a tenant and a cluster
   * @param allFollowRules whether the other daemons look for the senders of series without an
   *     instance too. Otherwise two daemons could each forward one replica's copy
   */
  Senders(
      LongSupplier nanoTime,
      BiPredicate<String, String> hasElection,
      BooleanSupplier allFollowRules) {
    this.allFollowRules = allFollowRules;
    this.nanoTime = nanoTime;
    this.hasElection = hasElection;
    this.cleanedAt = nanoTime.getAsLong();
  }

  /** The senders of those {@code scrapes} of a request whose label may not name them. */
  synchronized Map<Scrape, Source> find(String tenant, String address, List<Scrape> scrapes) {
    long now = nanoTime.getAsLong();
    if (now - cleanedAt > CLEANUP_INTERVAL.toNanos()) {
      cleanedAt = now;
      Stream.of(
              clustersOfReplica,
              replicasOfCluster,
              clustersOfClient,
              relayed,
              accompanied,
              suspected,
              senders,
              proven,
              writers,
              writersOfRules,
              refused,
              contested)
          .forEach(it -> it.forgetOld(now));
    }
    return new Search(tenant, address, scrapes, now).run();
  }

  /** The receiver has found a second writer for some series of a request with these labels. */
  synchronized void onConflict(String tenant, Set<String> ownLabels) {
    long now = nanoTime.getAsLong();
    for (String label : ownLabels) {
      if (refused.add(tenant, label, now).compareTo(MAX_FAILOVER) > 0) {
        contested.add(tenant, label, now);
      }
    }
  }

  /** The own labels of series without an instance that are stored for only one of their pairs. */
  synchronized List<String> sharedRules() {
    sharedRules.forgetOld(nanoTime.getAsLong());
    return sharedRules.of("").stream().sorted().toList();
  }

  /** The search in one request. */
  private final class Search {
    private final String tenant;
    private final String address;
    private final List<Scrape> scrapes;
    private final long now;
    private final Map<Source, List<Scrape>> byLabels;
    private final Map<Moment, Source> scrapers = new HashMap<>();

    Search(String tenant, String address, List<Scrape> scrapes, long now) {
      this.tenant = tenant;
      this.address = address;
      this.scrapes = scrapes;
      this.now = now;
      this.byLabels = scrapes.stream().collect(Collectors.groupingBy(Scrape::labeled));
      byLabels
          .keySet()
          .removeIf(it -> !ClusterId.isName(it.cluster()) || !ClusterId.isName(it.replica()));
    }

    private Name name(String name) {
      return new Name(tenant, name);
    }

    Map<Scrape, Source> run() {
      boolean isRelayed = byLabels.keySet().stream().map(Source::replica).distinct().count() > 1;
      byLabels.forEach((source, own) -> {
        if (isRelayed) {
          relayed.add(name(source.cluster()), source.replica(), now);
        }
        if (contested.of(tenant).contains(source.cluster())) {
          contested.add(tenant, source.cluster(), now); // for as long as the label exists
          if (own.stream().anyMatch(it -> !it.hasInstance())) {
            sharedRules.add("", source.cluster(), now);
          }
        }
        if (own.stream().anyMatch(it -> it.upTime().isPresent())) {
          clustersOfReplica.add(name(source.replica()), source.cluster(), now);
          replicasOfCluster.add(name(source.cluster()), source.replica(), now);
          clustersOfClient.add(client(source), source.cluster(), now);
        }
      });
      List<Source> doubtful = byLabels.keySet().stream().filter(this::mayBeOwnLabel).toList();
      if (doubtful.isEmpty()) {
        return Map.of();
      }
      Set<Source> pairs =
          byLabels.keySet().stream().filter(this::isPair).collect(Collectors.toSet());
      if (pairs.size() > 1) {
        pairs.forEach(it -> accompanied.add(name(it.cluster()), it.replica(), now));
      }
      for (Scrape scrape : scrapes) {
        if (pairs.contains(scrape.labeled())) {
          scrape
              .upTime()
              .ifPresent(at -> scrapers.put(new Moment(scrape.target(), at), scrape.labeled()));
        }
      }
      Map<Scrape, Source> found = new HashMap<>();
      for (Source labeled : doubtful) {
        Source likely = pairs.contains(labeled) ? labeled : likelySender(labeled, pairs);
        Source ofRules = pairOfClient(labeled).orElse(likely);
        boolean followsRules = ofRules.equals(labeled) || allFollowRules.getAsBoolean();
        for (Scrape scrape : byLabels.getOrDefault(labeled, List.of())) {
          if (scrape.target() == Scrape.UNKNOWN) {
            continue;
          }
          if (scrape.hasInstance()) {
            found.put(scrape, senderOf(scrape, likely, pairs.contains(labeled)));
          } else if (followsRules) {
            found.put(scrape, senderOfRule(scrape, ofRules, pairs.contains(labeled)));
          }
        }
      }
      return Collections.unmodifiableMap(found);
    }

    private boolean mayBeOwnLabel(Source labeled) {
      Name cluster = name(labeled.cluster());
      return !relayed.of(cluster).contains(labeled.replica())
          && !contested.of(tenant).contains(labeled.cluster())
          && (byLabels.size() > 1
              || !senders.of(cluster).isEmpty()
              || pairOfClient(labeled).isPresent());
    }

    private Client client(Source source) {
      return new Client(name(source.replica()), address);
    }

    /** The sender of series without an instance. Empty if their label names a pair of theirs. */
    private Optional<Source> pairOfClient(Source labeled) {
      return only(clustersOfClient.of(client(labeled)).stream()
              .map(cluster -> new Source(cluster, labeled.replica())))
          .filter(pair -> !pair.equals(labeled) && !isPair(labeled));
    }

    private boolean isPair(Source source) {
      return replicasOfCluster.of(name(source.cluster())).contains(source.replica())
          && !isLabelOfTargets(source);
    }

    /**
     * A label from the configuration of targets is on {@code up}, too. It shows if two replicas
     * send it that otherwise belong to different pairs.
     */
    private boolean isLabelOfTargets(Source source) {
      Set<String> own = clustersOfReplica.of(name(source.replica()));
      return own.size() > 1
          && replicasOfCluster.of(name(source.cluster())).stream()
              .map(replica -> clustersOfReplica.of(name(replica)))
              .anyMatch(other ->
                  other.size() > 1 && other.stream().filter(own::contains).limit(2).count() == 1);
    }

    /** The rules 2 and 3, for a label that names no pair. */
    private Source likelySender(Source labeled, Set<Source> pairs) {
      Name cluster = name(labeled.cluster());
      only(pairs.stream())
          .filter(it -> isLabelOfTargets(labeled) || isSettled(cluster, it))
          .ifPresent(it -> senders.add(cluster, it, now));
      List<Source> known =
          senders.of(cluster).stream()
              .filter(it -> it.replica().equals(labeled.replica()))
              .toList();
      return only(known.stream().filter(it -> pairs.isEmpty() || pairs.contains(it)))
          .or(() -> only(known.stream()))
          .orElse(labeled);
    }

    /** A cluster with an election may be a pair behind a relay, whose {@code up} is yet to come. */
    private boolean isSettled(Name cluster, Source pair) {
      return !accompanied.of(name(pair.cluster())).contains(pair.replica())
          && (suspected.add(cluster, pair, now).compareTo(MAX_SCRAPE_INTERVAL) > 0
              || !hasElection.test(tenant, cluster.name)
              || senders.of(cluster).contains(pair));
    }

    private Source senderOf(Scrape scrape, Source likely, boolean namesPair) {
      Source labeled = scrape.labeled();
      Name cluster = name(labeled.cluster());
      Target target = new Target(cluster, scrape.target());
      Source scraper = scrapers.get(new Moment(scrape.target(), scrape.time()));
      if (scraper != null && !scraper.equals(labeled)) {
        proven.add(target, scraper, now);
        senders.add(cluster, scraper, now);
      }
      Source sender =
          scraper != null
              ? scraper
              : only(proven.of(target).stream()
                      .filter(it -> it.replica().equals(labeled.replica())))
                  .orElse(likely);
      if (!sender.equals(labeled) || (namesPair && !writers.of(target).isEmpty())) {
        writers.add(target, sender.cluster(), now);
      }
      return writers.of(target).size() > 1 ? labeled : sender;
    }

    private Source senderOfRule(Scrape series, Source sender, boolean namesPair) {
      Source labeled = series.labeled();
      Target target = new Target(name(labeled.cluster()), series.target());
      if (!sender.equals(labeled) || (namesPair && !writersOfRules.of(target).isEmpty())) {
        writersOfRules.add(target, sender.cluster(), now);
      }
      if (writersOfRules.of(target).size() > 1) {
        sharedRules.add("", labeled.cluster(), now);
        return labeled;
      }
      return sender;
    }
  }

  private static Optional<Source> only(Stream<Source> sources) {
    List<Source> first = sources.limit(2).toList();
    return first.size() == 1 ? Optional.of(first.getFirst()) : Optional.empty();
  }
}
