package io.ringdaemon.pool;

import io.ringdaemon.internal.ProtocolLevel;
import java.util.List;

/**
 * What the entries of a {@link PoolTable} are. Each kind has tables of its own, with their keys in
 * gossip and their files.
 */
public enum PoolKind {
  /** Spreads a list of items over workers. */
  POOL("pool", ProtocolLevel.POOLS, List.of("pool-pieces", "large-pools", "pools")),

  /** Gives the one item {@link #LEAD} to a candidate. */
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
