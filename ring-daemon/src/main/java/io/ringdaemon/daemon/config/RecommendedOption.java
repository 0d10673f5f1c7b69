package io.ringdaemon.daemon.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A row of {@code recommended.txt}: an option that is off by default, but that new clusters get.
 * Options that move keys, such as {@code key_hash}, aren't among them: the join token has those.
 *
 * @param path where {@code *} stands for the name of a ring
 * @param since the release since which {@code init} writes it
 */
public record RecommendedOption(
    List<String> path, String value, Scope scope, String since, String gain, String needs) {
  /** Where an option applies. */
  public enum Scope {
    ALWAYS,

    /** Only to a new cluster, because it widens rights. */
    NEW,

    /** To a ring in etcd or Consul. */
    STORE,
    /** Nowhere any more, but {@code init} must recognize the files in which it has written it. */
    RETIRED,
    RETIRED_WITH_VOTERS,
    RETIRED_WITH_STORE
  }

  /** Those with one of these scopes, in the table's order. */
  public static List<RecommendedOption> of(Set<Scope> scopes) {
    try (InputStream table =
        Objects.requireNonNull(RecommendedOption.class.getResourceAsStream("recommended.txt"))) {
      return new String(table.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .map(RecommendedOption::parse)
          .filter(it -> scopes.contains(it.scope))
          .toList();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private static RecommendedOption parse(String row) {
    String[] cells = row.split(" \\| |=", -1);
    return new RecommendedOption(
        List.of(cells[0].split("\\.", -1)),
        cells[1],
        Scope.valueOf(cells[2].toUpperCase(Locale.ROOT)),
        cells[3],
        cells[4],
        cells[5]);
  }

  /** The name of the block that it stands in; empty at the top of the file. */
  public String block() {
    return path.size() > 1 ? path.getFirst() : "";
  }

  /** As YAML, with a line for each level. */
  public List<String> lines() {
    return IntStream.range(0, path.size())
        .mapToObj(
            i -> "  ".repeat(i) + quoted(path.get(i)) + (i + 1 < path.size() ? ":" : ": " + value))
        .toList();
  }

  /** Its path, as {@code --set} takes it. */
  String name() {
    return path.stream().map(RecommendedOption::quoted).collect(Collectors.joining("."));
  }

  private static String quoted(String name) {
    return name.matches("[\\w-]+") ? name : '"' + name + '"';
  }

  /** The same option of a ring, for the one at this path. */
  RecommendedOption below(List<String> ring) {
    return new RecommendedOption(
        Stream.concat(ring.stream(), path.stream().skip(2)).toList(),
        value,
        scope,
        since,
        gain,
        needs);
  }
}
