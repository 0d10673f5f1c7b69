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
  private static final String CHECKSUM = "crc32c "; // the first line, about all others
  private static final String CLUSTER = "cluster "; // then the label; no address has a space
  private static final String NODE = "node "; // then the address, a space, and the name

  private static final String FORMER = "former "; // the same
  private static final String SEEDS = "seeds "; // then the seeds, separated by spaces
  private static final String OWN_IDENTITY = "self "; // then a decimal number
  private static final String IDENTITY = "identity "; // then the address, a space, and the number

  private final DataDir dir;
  private final Path file;

  public PeersFile(DataDir dir, Path file) {
    this.dir = dir;
    this.file = file;
  }

  @Override
  public Saved load() {
    try {
      Optional<String> text = dir.readNow(file);
      if (text.isPresent() && !isWhole(text.get())) {
        dir.kept().setAsideDamaged(file, "its checksum is wrong");
        return Saved.NOTHING;
      }
      List<String> lines = text.orElse("").lines().toList();
      return new Saved(
          after(CLUSTER, lines).findFirst(),
          lines.stream().filter(line -> !line.isBlank() && !line.contains(" ")).toList(),
          names(NODE, lines),
          after(SEEDS, lines)
              .findFirst()
              .map(seeds -> seeds.isEmpty() ? List.of() : List.of(seeds.split(" ", -1))),
          names(FORMER, lines),
          identities(lines));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(DataDir.text(unreadable), unreadable);
    }
  }

  /** Such a file begins with the cluster, an address or the seeds, unless it has nothing. */
  static boolean isOfOlderRelease(String text) {
    return DataDir.isLines(text)
        && text.lines().findFirst().orElse("").matches("(cluster|seeds|former) .*|\\S+:\\d{1,5}|");
  }

  static String withChecksum(String lines) {
    return CHECKSUM + DataDir.checksum(lines) + "\n" + lines;
  }

  private static boolean isWhole(String text) {
    return isOfOlderRelease(text)
        || text.equals(withChecksum(text.substring(text.indexOf('\n') + 1)));
  }

  private static Stream<String> after(String prefix, List<String> lines) {
    return lines.stream()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()));
  }

  private static Map<String, String> names(String prefix, List<String> lines) {
    Map<String, String> names = new LinkedHashMap<>();
    after(prefix, lines)
        .map(line -> line.split(" ", 2))
        .filter(words -> words.length == 2)
        .forEach(words -> names.put(words[0], words[1]));
    return names;
  }

  private static Identities identities(List<String> lines) {
    Map<String, Long> peers = new LinkedHashMap<>();
    names(IDENTITY, lines).forEach((address, number) -> peers.put(address, Long.parseLong(number)));
    return new Identities(
        after(OWN_IDENTITY, lines).map(Long::parseLong).findFirst().orElse(0L), peers);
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
    save(saved.withCluster(label));
    return true;
  }

  @Override
  public void save(Saved saved) {
    Stream<String> cluster = saved.cluster().stream().map(label -> CLUSTER + label);
    Stream<String> names =
        saved.addresses().stream()
            .filter(saved.names()::containsKey)
            .map(address -> NODE + address + " " + saved.names().get(address));
    Stream<String> seeds = saved.seeds().stream().map(all -> SEEDS + String.join(" ", all));
    Stream<String> former =
        saved.former().entrySet().stream()
            .map(peer -> FORMER + peer.getKey() + " " + peer.getValue())
            .sorted();
    Stream<String> own =
        Stream.of(saved.identities().own()).filter(it -> it != 0).map(it -> OWN_IDENTITY + it);
    Stream<String> identities =
        saved.identities().peers().entrySet().stream()
            .map(peer -> IDENTITY + peer.getKey() + " " + peer.getValue())
            .sorted();
    try {
      dir.writeNow(
          file,
          withChecksum(
              Stream.of(cluster, saved.addresses().stream(), names, seeds, former, own, identities)
                  .flatMap(lines -> lines)
                  .collect(Collectors.joining("\n", "", "\n"))));
    } catch (IOException unwritable) {
      throw new UncheckedIOException(DataDir.text(unwritable), unwritable);
    }
  }
}
