package io.ringdaemon.node;

import java.util.Comparator;

/**
 * One process of a node: the node's name, and when the process started, in Unix milliseconds. After
 * a restart the name is the same and the start time is later.
 */
public record NodeLife(String name, long life) implements Comparable<NodeLife> {
  /** For entries of other programs, which don't name a node. */
  public static final NodeLife UNKNOWN = new NodeLife("", 0);

  private static final Comparator<NodeLife> ORDER =
      Comparator.comparing(NodeLife::name).thenComparingLong(NodeLife::life);

  public boolean known() {
    return !name.isEmpty();
  }

  @Override
  public int compareTo(NodeLife other) {
    return ORDER.compare(this, other);
  }

  /** Each message needs this several times, and the generated one is slow until it is optimized. */
  @Override
  public boolean equals(Object other) {
    return other instanceof NodeLife node && life == node.life && name.equals(node.name);
  }

  @Override
  public int hashCode() {
    return 31 * name.hashCode() + Long.hashCode(life);
  }

  @Override
  public String toString() {
    return name + "@" + life;
  }
}
