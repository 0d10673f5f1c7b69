package io.ringdaemon.gossip.mesh.scalecube;

import io.ringdaemon.proto.SwimRecord;

/**
 * Limits scalecube's membership gossip. When many nodes start at once, each of them tells all
 * others about all others, so it would grow with the cube of their number. Within 10 s a record is
 * accepted once, whoever sends it, and sent to the same peer once. This node sends at most 500
 * records a second. To reach random peers it opens up to four connections at once, and then one in
 * two seconds. Scalecube's regular SYNC delivers what was held back. Pure.
 */
final class GossipBudget {
  enum Verdict {
    SEND,
    REPEATED,
    OVER
  }

  private record Sent(String to, String memberId, SwimRecord.Status status, int incarnation) {
    static Sent of(String to, SwimRecord record) {
      return new Sent(to, record.getMember().getId(), record.getStatus(), record.getIncarnation());
    }
  }

  static final int PER_SECOND = 500;
  private static final int MAX_CONNECTIONS = 4;
  private static final double CONNECTIONS_PER_SECOND = 0.5;

  private static final String HERE = ""; // the receiver is this node
  private static final String RELAYS = "*";

  private final Recent<Sent> recent = new Recent<>();
  private double allowance = PER_SECOND; // records
  private double connections = MAX_CONNECTIONS;
  private long last;
  private boolean started;

  /** Whether a received record is new. If it isn't, this node is already passing it on. */
  boolean isNews(SwimRecord record, long now) {
    return recent.add(Sent.of(HERE, record), now);
  }

  /** Whether this record wasn't sent to this peer lately. Notes it as sent to that peer only. */
  boolean isNewsTo(String to, SwimRecord record, long now) {
    return recent.add(Sent.of(to, record), now);
  }

  /** The same for all {@linkplain Fanout#relays relays} together. */
  boolean isNewsToRelays(SwimRecord record, long now) {
    return isNewsTo(RELAYS, record, now);
  }

  /** Whether a connection to a random peer may be opened now. If so, it is counted. */
  boolean allowsConnection(long now) {
    refill(now);
    if (connections < 1) {
      return false;
    }
    connections--;
    return true;
  }

  Verdict check(String to, SwimRecord record, long now) {
    refill(now);
    Sent sent = Sent.of(to, record);
    if (!recent.add(sent, now)) {
      return Verdict.REPEATED;
    }
    if (allowance < 1) {
      recent.remove(sent);
      return Verdict.OVER;
    }
    allowance--;
    recent.add(Sent.of(HERE, record), now);
    return Verdict.SEND;
  }

  private void refill(long now) {
    if (started) {
      double seconds = (now - last) / 1e9;
      allowance = Math.min(PER_SECOND, allowance + seconds * PER_SECOND);
      connections = Math.min(MAX_CONNECTIONS, connections + seconds * CONNECTIONS_PER_SECOND);
    }
    started = true;
    last = now;
  }
}
