package io.ringdaemon.daemon.disk;

import io.ringdaemon.gossip.mesh.peers.PeerMemory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The cluster that a node belongs to, and addresses of peers, one a line, then their names. So a
 * node whose seeds are gone finds its cluster again.
 */
public final class PeersFile implements PeerMemory {
  private static final String CLUSTER = "cluster "; // then the label; no address has a space
  private static final String NODE = "node "; // then the address, a space, and the name

  private final DataDir dir;
  private final Path file;

  public PeersFile(DataDir dir, Path file) {
    this.dir = dir;
    this.file = file;
  }

  @Override
  public Saved load() {
    try {
      List<String> lines = dir.readNow(file).orElse("").lines().toList();
      Map<String, String> names = new LinkedHashMap<>();
      lines.stream()
          .filter(line -> line.startsWith(NODE))
          .map(line -> line.split(" ", 3))
          .filter(words -> words.length == 3)
          .forEach(words -> names.put(words[1], words[2]));
      return new Saved(
          lines.stream()
              .filter(line -> line.startsWith(CLUSTER))
              .map(line -> line.substring(CLUSTER.length()))
              .findFirst(),
          lines.stream().filter(line -> !line.isBlank() && !line.contains(" ")).toList(),
          names);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(DataDir.text(unreadable), unreadable);
    }
  }

  /**
   * Records that this node belongs to the cluster with this label, although it has met no other
   * node of it. Returns false if that is recorded already.
   */
  public boolean bootstrap(String label) {
    Saved saved = load();
    if (saved.cluster().equals(Optional.of(label))) {
      return false;
    }
    save(new Saved(Optional.of(label), saved.addresses(), saved.names()));
    return true;
  }

  @Override
  public void save(Saved saved) {
    Stream<String> cluster = saved.cluster().stream().map(label -> CLUSTER + label);
    Stream<String> names =
        saved.addresses().stream()
            .filter(saved.names()::containsKey)
            .map(address -> NODE + address + " " + saved.names().get(address));
    try {
      dir.writeNow(
          file,
          Stream.of(cluster, saved.addresses().stream(), names)
              .flatMap(lines -> lines)
              .collect(Collectors.joining("\n", "", "\n")));
    } catch (IOException unwritable) {
      throw new UncheckedIOException(DataDir.text(unwritable), unwritable);
    }
  }
}
