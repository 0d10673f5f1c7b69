package io.ringdaemon.daemon.tables;

import io.ringdaemon.daemon.disk.FileFacts;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.kv.EntryMap;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the data directory had of one ring's tables when the daemon started.
 *
 * @param until when a daemon last ran them, in Unix milliseconds
 * @param filled whether they have entries, including tombstones
 * @param contents see {@link TableKind#contents}
 */
record SavedRing(String name, List<Path> files, long until, boolean filled, List<String> contents) {
  /** The one that ran last comes first. Blocks. */
  static <V extends EntryMap<?, V>> List<SavedRing> find(NodeContext node, TableKind<V> kind) {
    Map<String, List<Path>> byRing = new TreeMap<>();
    node.dataDir()
        .files()
        .forEach(file -> {
          String name = FileFacts.name(file);
          int dot = name.lastIndexOf('.');
          if (dot > 0 && kind.tables().contains(name.substring(dot + 1))) {
            byRing.computeIfAbsent(name.substring(0, dot), any -> new ArrayList<>()).add(file);
          }
        });
    return byRing.entrySet().stream()
        .map(ring -> read(kind, ring.getKey(), ring.getValue()))
        .sorted(Comparator.comparingLong(SavedRing::until).reversed())
        .toList();
  }

  private static <V extends EntryMap<?, V>> SavedRing read(
      TableKind<V> kind, String name, List<Path> files) {
    List<V> tables =
        files.stream().flatMap(it -> kind.reader().apply(FileFacts.name(it)).stream()).toList();
    return new SavedRing(
        name,
        files,
        files.stream().mapToLong(FileFacts::modified).max().orElse(0),
        tables.stream().anyMatch(table -> !table.entries().isEmpty()),
        tables.stream()
            .flatMap(table -> kind.contents().apply(table).stream())
            .distinct()
            .toList());
  }

  String paths() {
    return String.join(" ", files.stream().map(Path::toString).toList());
  }
}
