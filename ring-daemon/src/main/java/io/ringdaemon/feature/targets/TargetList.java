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
 * <p><b>Threading:</b> {@link #update} in one thread at a time, all else in any. <b>Bounds:</b>
 * {@link #MAX_MOVES} moves.
 */
final class TargetList {
  private static final long START = Duration.ofMinutes(1).toNanos();

  /** More than twice Prometheus' default {@code refresh_interval}. */
  private static final long ABANDONED = Duration.ofSeconds(150).toNanos();

  private static final int MAX_MOVES = 500;

  /** What one kind of server gets. */
  private record View(Sources.Content content, Shares shares) {}

  final String name;
  final Sources sources;
  private final World world;
  private final String selfId;
  private final long started;
  private volatile View legacy;
  private volatile View utf8;
  private volatile boolean utf8Names; // whether the last server that asked accepts them
  private volatile List<Shares.Move> moves = List.of();
  private volatile boolean joined;
  private volatile boolean answered;
  private volatile long lastAsked;
  private volatile boolean lastAnswerHadTargets;

  TargetList(String name, Sources sources, World world, String selfId, Ring ring) {
    this.name = name;
    this.sources = sources;
    this.world = world;
    this.selfId = selfId;
    this.started = world.nanoTime();
    this.lastAsked = started;
    this.legacy = new View(sources.content(false), Shares.of(ring, List.of()));
    this.utf8 = legacy;
  }

  @SuppressWarnings("ReferenceEquality") // a ring is the same object until it changes
  void update(Ring ring) {
    Ring before = shares().ring();
    utf8 = view(ring, sources.content(true));
    legacy = view(ring, sources.content(false));
    if (joined && ring != before) {
      moves =
          Stream.concat(shares().movesSince(before, world.now()).stream(), moves().stream())
              .limit(MAX_MOVES)
              .toList();
    }
    joined = joined || !isStarting() || looksComplete(ring);
  }

  @SuppressWarnings("ReferenceEquality") // both are the same objects until they change
  private View view(Ring ring, Sources.Content content) {
    return new View(
        content,
        Stream.of(utf8.shares, legacy.shares)
            .filter(known -> known.ring() == ring && known.targets() == content.targets())
            .findFirst()
            .orElseGet(() -> Shares.of(ring, content.targets())));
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

  /** This host's share. Fails with status 503, at which a server keeps the targets that it has. */
  List<Target> answer(boolean acceptsUtf8Names) {
    lastAsked = world.nanoTime();
    utf8Names = acceptsUtf8Names;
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
    lastAnswerHadTargets = !own.isEmpty();
    return own;
  }

  Shares shares() {
    return (utf8Names ? utf8 : legacy).shares;
  }

  List<String> problems() {
    return sources.content(utf8Names).problems();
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

  /** Whether that instance is this host's, and has targets that no server asks for. */
  boolean isIdle(String id) {
    return id.equals(selfId) && joined && isAbandoned() && owned() > 0;
  }

  boolean isScrapedHere() {
    return lastAnswerHadTargets && !isAbandoned();
  }

  private boolean isAbandoned() {
    return world.nanoTime() - lastAsked > ABANDONED;
  }

  String path() {
    return "/api/v1/rings/" + shares().ring().name() + "/targets/" + PercentEncoding.encode(name);
  }
}
