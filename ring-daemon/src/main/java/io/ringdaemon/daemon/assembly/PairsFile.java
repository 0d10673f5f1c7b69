package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.disk.ValueFile;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.feature.workers.PoolRing;
import io.ringdaemon.hatracker.ElectedReplicasCodec;
import io.ringdaemon.internal.Heap;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Chooses the file in which Prometheus pairs save their elected replicas. That is {@value #USUAL}.
 * But a ring named "ha" keeps the elections of applications under the same name, and then the pairs
 * give way.
 */
final class PairsFile {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  private static final String USUAL = "ha.elections";
  private static final String SPARE = "ha-elections";

  private PairsFile() {}

  /** Moves saved replicas to the file, and returns its name. Blocks; before any ring starts. */
  static String choose(NodeContext node) {
    Path spare = node.dataDir().resolve(SPARE);
    boolean hasRing = node.config().rings().containsKey("ha");
    if (!hasReplicas(node)) {
      return hasRing || Files.exists(spare) || hasElectionsOfRing(node) ? SPARE : USUAL;
    }
    if (hasRing) {
      move(node.dataDir().resolve(USUAL), spare);
    }
    return hasRing ? SPARE : USUAL;
  }

  private static boolean hasReplicas(NodeContext node) {
    return ValueFile.of(node.world(), node.dataDir(), USUAL, ElectedReplicasCodec.INSTANCE)
        .peek(Heap.FOR_LIMITS / 16)
        .filter(replicas -> !replicas.entries().isEmpty())
        .isPresent();
  }

  /** They may be left behind by a ring that is no longer configured. */
  private static boolean hasElectionsOfRing(NodeContext node) {
    return PoolRing.peek(node, USUAL)
        .filter(it -> !it.copy().table().entries().isEmpty())
        .isPresent();
  }

  private static void move(Path from, Path to) {
    try {
      Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException unwritable) {
      LOG.log(
          Level.WARNING, "{0} can''t be renamed to {1}: {2}", from, to, DataDir.text(unwritable));
    }
  }
}
