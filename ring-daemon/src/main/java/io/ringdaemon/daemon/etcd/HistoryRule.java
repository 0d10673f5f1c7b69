package io.ringdaemon.daemon.etcd;

import io.ringdaemon.store.etcd.ClusterTrust;
import java.time.Duration;

/**
 * Decides what a daemon does when an endpoint of etcd shows another history than the one that it
 * has used. The first row that applies counts (docs/store-failures.md, "Another cluster of etcd").
 */
final class HistoryRule {
  /** What the daemon's own endpoints show. */
  enum Endpoints {
    /** One of them still has the old history. */
    OLD_HISTORY,
    /** The operator has replaced all of them. */
    REPLACED,
    /** All answer, with the old ID and a lower revision. */
    ALL_BEHIND,
    /** Those that answer have the old ID and a lower revision. */
    SOME_BEHIND,
    OTHER_ID
  }

  /** The most serious of what the peers have said. */
  enum Peers {
    /** One of them has read the old history since the question. */
    DISAGREE,
    /** The daemon still tries to reach the peers that it had before its start. */
    AWAITED,
    /** One of them runs, but can't tell or doesn't answer. */
    UNKNOWN,
    AGREE
  }

  enum Decision {
    REFUSE_FOR_ENDPOINT,
    REFUSE_FOR_PEER,
    ACCEPT_MOVE,
    ACCEPT,
    WAIT
  }

  /**
   * What a daemon knows.
   *
   * @param waited its running time since the old history was last seen, here or at a peer
   * @param reached the daemons that it reaches, of those that are {@code known}. Both count itself
   * @param isSilentEverywhere every known daemon confirms that the old cluster has been silent
   */
  record Case(
      Endpoints endpoints,
      boolean hasOldId,
      Peers peers,
      Duration waited,
      int reached,
      int known,
      boolean isSilentEverywhere) {}

  private HistoryRule() {}

  static Decision decide(Case now) {
    if (now.endpoints == Endpoints.OLD_HISTORY) {
      return Decision.REFUSE_FOR_ENDPOINT;
    }
    if (now.endpoints == Endpoints.REPLACED && now.peers == Peers.AGREE) {
      return Decision.ACCEPT_MOVE;
    }
    if (now.peers == Peers.DISAGREE) {
      return Decision.REFUSE_FOR_PEER;
    }
    if (now.endpoints == Endpoints.ALL_BEHIND && now.peers == Peers.AGREE) {
      return Decision.ACCEPT;
    }
    if (now.hasOldId) {
      boolean reachesMost = 2 * now.reached > now.known || now.known == 2;
      boolean hasWaited = now.waited.compareTo(ClusterTrust.SILENCE) >= 0;
      return hasWaited && reachesMost ? Decision.ACCEPT : Decision.WAIT;
    }
    return now.isSilentEverywhere ? Decision.ACCEPT : Decision.WAIT;
  }
}
