package io.ringdaemon.pool;

import java.util.List;

/**
 * What the entries of a {@link PoolTable} are. Each kind has tables of its own, with their keys in
 * gossip and their files.
 */
public enum PoolKind {
  /** Has a list that somebody has given, and spreads it with {@link Balancer}. */
  POOL("pool", 5, List.of(LargePools.PIECES, LargePools.ENTRIES, "pools")),

  /**
   * A pool with the one item {@link #LEAD}, whose workers are called candidates. Its first
   * candidate creates it, and it is removed some time after its last. {@link Succession} chooses
   * the leader.
   */
  ELECTION("election", 7, List.of("elections"));

  /** The only item of an election. */
  public static final String LEAD = "leader";

  private final String singular;
  private final long firstProtocol;

  @SuppressWarnings("ImmutableEnumChecker") // made by List.of
  private final List<String> tables;

  PoolKind(String singular, long firstProtocol, List<String> tables) {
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

  /** The first {@link io.ringdaemon.model.InstanceDesc#PROTOCOL} that knows this kind. */
  long firstProtocol() {
    return firstProtocol;
  }
}
