package io.ringdaemon.pool;

import io.ringdaemon.internal.ProtocolLevel;
import java.util.List;

/**
 * What the entries of a {@link PoolTable} are. Each kind has tables of its own, with their keys in
 * gossip and their files.
 */
public enum PoolKind {
  /** Has a list that somebody has given, and spreads it with {@link Balancer}. */
  POOL("pool", ProtocolLevel.POOLS, List.of(LargePools.PIECES, LargePools.ENTRIES, "pools")),

  /**
   * A pool with the one item {@link #LEAD}, whose workers are called candidates. Its first
   * candidate creates it, and it is removed some time after its last. {@link Succession} chooses
   * the leader.
   */
  ELECTION("election", ProtocolLevel.ELECTIONS_AND_LARGE_POOLS, List.of("elections"));

  /** The only item of an election. */
  public static final String LEAD = "leader";

  private final String singular;
  private final ProtocolLevel firstProtocol;

  @SuppressWarnings("ImmutableEnumChecker") // made by List.of
  private final List<String> tables;

  PoolKind(String singular, ProtocolLevel firstProtocol, List<String> tables) {
    this.tables = tables;
    this.singular = singular;
    this.firstProtocol = firstProtocol;
  }

  public String singular() {
    return singular;
  }

  /** The names of its tables in keys, topics and files. The last is the main one. */
  public List<String> tables() {
    return tables;
  }

  public String plural() {
    return singular + "s";
  }

  /** The first level that knows this kind. */
  ProtocolLevel firstProtocol() {
    return firstProtocol;
  }
}
