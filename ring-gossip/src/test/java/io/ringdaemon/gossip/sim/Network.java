package io.ringdaemon.gossip.sim;

import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.time.VirtualTime;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Set;

/**
 * What connects the nodes of a simulation: {@link SimulatedMesh} or {@link RealMesh}. It tells the
 * {@link Invariants} what is true, whatever the nodes believe.
 */
interface Network {
  /** The mesh of a new life, not started yet. Without {@code seeds} it finds all others. */
  Mesh join(String name, VirtualTime.Node loop, Set<String> seeds, Disk disk);

  Conditions conditions();

  /** Applies from now on. */
  void conditions(Conditions conditions);

  /** Ends all cuts. */
  void heal();

  /** Whether two running nodes can reach each other. */
  boolean reach(String a, String b);

  /** For each of these running nodes, which of them it reaches, including itself. */
  List<BitSet> reached(List<String> names);

  /** The time since a node came or failed, or a cut began or ended. */
  Duration calmFor();

  /** The longest time that a cut has lasted. */
  Duration longestCut();
}
