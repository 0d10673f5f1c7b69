package io.ringdaemon.gossip.mesh;

/** A problem with the connections to peers, with a line for operators. */
public record MeshProblem(Kind kind, String text) {
  /** What callers decide on. */
  public enum Kind {
    /** This node is alone, and no seed answers. */
    NO_SEED,
    /** A direct path is broken, but its messages arrive on another. */
    DETOUR,
    /** Anything else. Messages may be lost. */
    FAILING
  }

  /** {@code what} says which path is broken, and which one replaces it. */
  public static MeshProblem detour(String what) {
    return new MeshProblem(
        Kind.DETOUR, what + ". Check the firewalls and routes on the direct path");
  }

  public static MeshProblem failing(String text) {
    return new MeshProblem(Kind.FAILING, text);
  }
}
