package io.ringdaemon.pool;

import java.util.List;

/**
 * What the entries of a {@link PoolTable} are. Each kind has tables of its own, with their keys in
 * gossip and their files.
 */
public enum PoolKind {
  /** Spreads a list of items over workers. */
  POOL("pool", List.of("pool-pieces", "large-pools", "pools")),

  /** Gives the one item {@link #LEAD} to a candidate. */
  ELECTION("election", List.of("elections"));

  /** The only item of an election. */
  public static final String LEAD = "leader";

  private final String singular;

  @SuppressWarnings("ImmutableEnumChecker") // made by List.of
  private final List<String> tables;

  PoolKind(String singular, List<String> tables) {
    this.tables = tables;
    this.singular = singular;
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
}
