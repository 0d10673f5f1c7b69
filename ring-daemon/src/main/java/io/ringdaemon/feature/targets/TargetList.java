package io.ringdaemon.feature.targets;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.time.World;
import io.ringdaemon.web.http.HttpProblem;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * One list of targets and who owns them. After a start it has no answer until the ring looks
 * complete, for at most a minute. Otherwise a host whose network is late would scrape everything.
 *
 * <p><b>Threading:</b> any thread. <b>Bounds:</b> {@link #MAX_MOVES} moves.
 */
final class TargetList {
  private static final long START = Duration.ofMinutes(1).toNanos();

  private static final int MAX_MOVES = 500;

  /** What one kind of server gets. */
  private record View(Sources.Content content, Shares shares) {}

  final String name;
  final Sources sources;
  final Fetches fetches;
  final ListDifferences differences;
  private final World world;
  private final String selfId;
  private final long started;
  private volatile View legacy;
  private volatile View utf8;
  private volatile boolean utf8Names; // whether the last server that asked accepts them
  private volatile List<Shares.Move> moves = List.of();
  private volatile boolean joined;
  private volatile boolean answered;
  private volatile boolean lastAnswerHadTargets;

  TargetList(String name, Sources sources, World world, String selfId, Ring ring) {
    this.name = name;
    this.sources = sources;
    this.world = world;
    this.selfId = selfId;
    this.started = world.nanoTime();
    this.fetches = new Fetches(name, selfId, world::nanoTime);
    this.differences = new ListDifferences(name, selfId);
    this.legacy = new View(sources.content(false), Shares.of(ring, List.of(), List.of()));
    this.utf8 = legacy;
  }

  synchronized void update(Ring ring) {
    Shares before = shares();
    List<String> skipped = fetches.skipped(ring);
    utf8 = view(ring, skipped, sources.content(true));
    legacy = view(ring, skipped, sources.content(false));
    if (joined && !before.hasServers(ring, skipped)) {
      moves =
          Stream.concat(shares().movesSince(before, world.now()).stream(), moves().stream())
              .limit(MAX_MOVES)
              .toList();
    }
    joined = joined || !isStarting() || looksComplete(ring);
    Sources.Content content = (utf8Names ? utf8 : legacy).content;
    if (content.read() || !content.problems().isEmpty()) {
      differences.update(shares(), world.nanoTime());
    }
  }

  @SuppressWarnings("ReferenceEquality") // targets are the same object until they change
  private View view(Ring ring, List<String> skipped, Sources.Content content) {
    return new View(
        content,
        Stream.of(utf8.shares, legacy.shares)
            .filter(
                known -> known.hasServers(ring, skipped) && known.targets() == content.targets())
            .findFirst()
            .orElseGet(() -> Shares.of(ring, skipped, content.targets())));
  }

  private boolean isStarting() {
    return world.nanoTime() - started < START;
  }

  /** The servers of a cluster that boots pass their checks one after the other. */
  private boolean looksComplete(Ring ring) {
    List<Instance> up =
        ring.instances().stream()
            .filter(one -> !one.health().down() && one.state() != InstanceState.LEAVING)
            .toList();
    return up.size() > 1
        && up.stream().anyMatch(one -> one.id().equals(selfId))
        && up.stream().allMatch(one -> one.serves(Operation.LIVE));
  }

  /**
   * This host's share. Fails with status 503, at which a server keeps the targets that it has.
   *
   * @param refreshSeconds the interval that the request names; 0 if it names none
   */
  List<Target> answer(boolean acceptsUtf8Names, long refreshSeconds) {
    boolean isServer = fetches.onRequest(refreshSeconds);
    utf8Names = acceptsUtf8Names;
    followFetches();
    View view = acceptsUtf8Names ? utf8 : legacy;
    Sources.Content now = view.content;
    if (!now.read() || (!answered && isStarting() && !now.reached())) {
      throw new HttpProblem(
          503, "The targets aren't read yet. " + String.join("; ", now.problems()));
    }
    if (!joined) {
      throw new HttpProblem(
              503,
              "Waiting for the other instances of the ring, for up to a minute after the start.")
          .ofType("starting");
    }
    List<Target> own = view.shares.ownedBy(selfId);
    answered = true;
    if (isServer) {
      lastAnswerHadTargets = !own.isEmpty();
    }
    return own;
  }

  /** A server that returns gets its targets with its first answer. */
  private void followFetches() {
    if (!shares().skipped().equals(fetches.skipped(shares().ring()))) {
      synchronized (this) {
        update(shares().ring());
      }
    }
  }

  Shares shares() {
    return (utf8Names ? utf8 : legacy).shares;
  }

  List<String> problems() {
    return sources.content(utf8Names).problems();
  }

  /** Whether the sources are read, and the other servers are known. */
  boolean isComplete() {
    return joined && (sources.content(utf8Names).read() || !problems().isEmpty());
  }

  int owned() {
    return shares().ownedBy(selfId).size();
  }

  /** Those of the last hour, the latest first. */
  List<Shares.Move> moves() {
    return moves.stream()
        .filter(move -> move.at().plus(Duration.ofHours(1)).isAfter(world.now()))
        .toList();
  }

  /** Targets without an owner, or this host's if no server asks for them. */
  List<Target> unscraped() {
    Shares now = shares();
    return !joined
        ? List.of()
        : now.ownedBy(
            isAbandoned() && now.ownedBy(Shares.NOBODY).isEmpty() ? selfId : Shares.NOBODY);
  }

  /** Whether the instance is healthy, but its server has stopped fetching the list. */
  boolean isIdle(Instance instance) {
    return joined
        && instance.serves(Operation.LIVE)
        && fetches.hasStopped(instance, shares().ring());
  }

  /** Whether other servers have this host's targets, because its own has stopped. */
  boolean isTakenOver() {
    return shares().skipped().contains(selfId) && !shares().targets().isEmpty();
  }

  boolean isScrapedHere() {
    return lastAnswerHadTargets && !isAbandoned();
  }

  private boolean isAbandoned() {
    return fetches.hasStoppedHere(shares().ring());
  }

  String path() {
    return "/api/v1/rings/" + shares().ring().name() + "/targets/" + PercentEncoding.encode(name);
  }
}
