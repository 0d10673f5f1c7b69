package io.ringdaemon.pool;

/**
 * What the entries of a {@link PoolTable} are. Each kind has a table of its own, with its key in
 * gossip and its file.
 */
public enum PoolKind {
  /** Has a list that somebody has given, and spreads it with {@link Balancer}. */
  POOL("pool", 5),

  /**
   * A pool with the one item {@link #LEAD}, whose workers are called candidates. Its first
   * candidate creates it, and it is removed some time after its last. {@link Succession} chooses
   * the leader.
   */
  ELECTION("election", 7);

  /** The only item of an election. */
  public static final String LEAD = "leader";

  private final String singular;
  private final long firstProtocol;

  PoolKind(String singular, long firstProtocol) {
    this.singular = singular;
    this.firstProtocol = firstProtocol;
  }

  public String singular() {
    return singular;
  }

  /** Also the name of its table in keys, topics and files. */
  public String plural() {
    return singular + "s";
  }

  /** The first {@link io.ringdaemon.model.InstanceDesc#PROTOCOL} that knows this kind. */
  long firstProtocol() {
    return firstProtocol;
  }
}
