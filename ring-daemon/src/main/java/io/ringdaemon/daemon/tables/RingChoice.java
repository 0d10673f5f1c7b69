package io.ringdaemon.daemon.tables;

import io.ringdaemon.node.NodeLife;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The rule for which ring has a node's pools and elections, or its locks. Rings are named by their
 * keys. Once a ring has had entries, they stay there. The first of these that exists counts:
 *
 * <ol>
 *   <li>The ring that the longest-running daemon uses. So a daemon that starts follows the others.
 *   <li>The ring that this node's disk names.
 *   <li>The first ring that has entries in its store.
 * </ol>
 *
 * <p>Until then the configuration decides. While that differs between hosts, two of them could each
 * create the first entry in another ring. So a daemon <i>yields</i> if a member of its ring wants
 * another one, and it grants nothing until all that want another ring have yielded.
 *
 * <p>Jobs are found by their names, so they needn't share a ring. Each new job is treated as a
 * first entry: see {@link #decideForNewJob}.
 *
 * @param configured the ring that the configuration gives them; it may not be usable
 * @param preferred that ring, or the one that {@link UnvotedRings} puts in its place
 * @param usable the rings in which this node may keep them, in the order of preference
 * @param kept the ring that this process has announced as used
 * @param saved the ring with entries that this node ran last, according to its disk
 * @param filled the rings that have entries in their stores, including tombstones
 */
record RingChoice(
    String configured,
    String preferred,
    List<String> usable,
    Optional<String> kept,
    Optional<String> saved,
    Set<String> filled,
    NodeLife self,
    List<Peer> peers) {

  private static final Comparator<NodeLife> BY_AGE =
      Comparator.comparingLong(NodeLife::life).thenComparing(NodeLife::name);

  /** What a daemon says about a ring. The order is part of a format (docs/dev/formats.md). */
  enum Claim {
    /** It has announced nothing yet, or is another program. */
    SILENT,
    /** It has no ring for them. */
    NONE,
    /** It would create the first entry there. */
    WANTS,
    /** It wants the ring, but grants nothing. */
    YIELDS,
    USES
  }

  /**
   * Another daemon that shares a ring with this node.
   *
   * @param older whether it runs 0.12.0. That has no claim for jobs, so its claim for pools is read
   * @param ring what its claim is about; may be empty
   * @param memberOf those rings of this node in which it has an instance
   */
  record Peer(
      NodeLife node, boolean down, boolean older, Claim claim, String ring, Set<String> memberOf) {
    private Peer wanting(String wanted) {
      return new Peer(node, down, older, Claim.WANTS, wanted, memberOf);
    }
  }

  /** Why a node grants nothing. */
  enum Obstacle {
    NONE,
    /** The entries are in a ring that it can't use. */
    RING_MISSING,
    /** There are no entries yet, and another daemon wants another ring. */
    RINGS_DIFFER
  }

  /** {@code cause}: the daemon behind the obstacle; empty if there is none, or it is this one. */
  record Result(String ring, Claim claim, Obstacle obstacle, Optional<Peer> cause) {}

  Result decide() {
    Optional<String> own =
        kept.or(() -> saved).or(() -> usable.stream().filter(filled::contains).findFirst());
    String assumed = own.filter(usable::contains).orElseGet(this::wanted);
    List<Peer> related = related(peers.stream(), assumed);
    List<Peer> running = related.stream().filter(it -> !it.down).toList();
    return first(
            related,
            it -> it.claim == Claim.USES && (kept.isEmpty() || BY_AGE.compare(it.node, self) < 0))
        .map(Peer::ring)
        .or(() -> kept)
        .or(() -> own)
        .map(ring -> used(ring, related))
        .orElseGet(() -> unused(assumed, running));
  }

  /**
   * A daemon that is down still counts if this node can't use the ring that it wants, because the
   * job may exist there already.
   */
  Result decideForNewJob() {
    String ring = wanted();
    return unused(
        ring,
        related(peers.stream().map(this::forJobs), ring).stream()
            .filter(it -> !it.down || !usable.contains(it.ring))
            .toList());
  }

  /**
   * A daemon of 0.12.0 never yields, and creates jobs where it would create the first pool. Once
   * there are pools its claim no longer shows that ring, so its memberships must tell.
   */
  private Peer forJobs(Peer peer) {
    if (!peer.older) {
      return peer;
    }
    return switch (peer.claim) {
      case WANTS, YIELDS -> peer.wanting(peer.ring);
      case USES -> peer.wanting(peer.memberOf.contains(configured) ? configured : peer.ring);
      case SILENT, NONE -> peer;
    };
  }

  /**
   * The ring for a first entry. The configured ring isn't passed over while one of its members
   * can't do the same, because the two daemons would then never agree.
   */
  private String wanted() {
    return peers.stream().anyMatch(it -> it.memberOf.contains(configured) && cannotFollow(it))
        ? configured
        : preferred;
  }

  /** One that lacks the preferred ring is heeded only while that has no entries for it to miss. */
  private boolean cannotFollow(Peer peer) {
    return peer.older
        || (peer.ring.equals(configured)
            && !peer.memberOf.contains(preferred)
            && !filled.contains(preferred));
  }

  /** Groups of hosts may have rings and pools of their own, and share yet another ring. */
  private static List<Peer> related(Stream<Peer> peers, String ring) {
    return peers
        .filter(it -> it.memberOf.contains(ring) || it.memberOf.contains(it.ring))
        .sorted(Comparator.comparing(Peer::node, BY_AGE))
        .toList();
  }

  private Result used(String ring, List<Peer> related) {
    if (!usable.contains(ring)) {
      // Only what is on the disk is passed on, so that the claim ends when all files are deleted.
      return saved.equals(Optional.of(ring))
          ? new Result(ring, Claim.USES, Obstacle.RING_MISSING, Optional.empty())
          : new Result(
              ring, Claim.NONE, Obstacle.RING_MISSING, first(related, it -> it.ring.equals(ring)));
    }
    return new Result(ring, Claim.USES, Obstacle.NONE, Optional.empty());
  }

  private Result unused(String ring, List<Peer> counted) {
    if (!usable.contains(ring)) {
      return new Result(ring, Claim.NONE, Obstacle.NONE, Optional.empty());
    }
    List<Peer> others =
        counted.stream()
            .filter(it -> it.claim == Claim.WANTS || it.claim == Claim.YIELDS)
            .filter(it -> !it.ring.equals(ring))
            .toList();
    Optional<Peer> member = first(others, it -> it.memberOf.contains(ring));
    Optional<Peer> cause = member.or(() -> first(others, it -> it.claim == Claim.WANTS));
    return new Result(
        ring,
        member.isPresent() ? Claim.YIELDS : Claim.WANTS,
        cause.isPresent() ? Obstacle.RINGS_DIFFER : Obstacle.NONE,
        cause);
  }

  private static Optional<Peer> first(List<Peer> peers, Predicate<Peer> wanted) {
    return peers.stream().filter(wanted).findFirst();
  }
}
