package io.ringdaemon.daemon.runtime;

import io.ringdaemon.kv.EntryMap;
import java.io.File;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What the data directory had of one ring's tables when the daemon started.
 *
 * @param until when a daemon last ran them, in Unix milliseconds
 * @param filled whether they have entries, including tombstones
 * @param contents see {@link TableKind#contents}
 */
record SavedRing(String name, List<File> files, long until, boolean filled, List<String> contents) {
  /** The one that ran last comes first. Blocks. */
  static <V extends EntryMap<?, V>> List<SavedRing> find(NodeContext node, TableKind<V> kind) {
    Map<String, List<File>> byRing = new TreeMap<>();
    Stream.ofNullable(node.dataDir().resolve("").toFile().listFiles(File::isFile))
        .flatMap(Stream::of)
        .sorted()
        .forEach(
            file -> {
              int dot = file.getName().lastIndexOf('.');
              if (dot > 0 && kind.tables().contains(file.getName().substring(dot + 1))) {
                byRing
                    .computeIfAbsent(file.getName().substring(0, dot), any -> new ArrayList<>())
                    .add(file);
              }
            });
    return byRing.entrySet().stream()
        .map(ring -> read(kind, ring.getKey(), ring.getValue()))
        .sorted(Comparator.comparingLong(SavedRing::until).reversed())
        .toList();
  }

  private static <V extends EntryMap<?, V>> SavedRing read(
      TableKind<V> kind, String name, List<File> files) {
    List<V> tables =
        files.stream().flatMap(it -> kind.reader().apply(it.getName()).stream()).toList();
    return new SavedRing(
        name,
        files,
        files.stream().mapToLong(File::lastModified).max().orElse(0),
        tables.stream().anyMatch(table -> !table.entries().isEmpty()),
        tables.stream()
            .flatMap(table -> kind.contents().apply(table).stream())
            .distinct()
            .toList());
  }

  String paths() {
    return String.join(" ", files.stream().map(File::toString).toList());
  }
}
