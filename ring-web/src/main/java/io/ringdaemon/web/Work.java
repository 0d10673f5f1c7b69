package io.ringdaemon.web;

import io.ringdaemon.kv.Hashes;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A piece of the users' work, with the hosts that do it and those that could.
 *
 * @param size how many places it needs: the items of a pool, and otherwise 1
 * @param held by host, how much of it that host does, or did until it was lost
 * @param room by host, how much of it that host can take
 */
public record Work(
    Kind kind, String name, long size, Map<String, Long> held, Map<String, Long> room) {
  /** The kinds of work. */
  public enum Kind {
    SERVICE("service"),
    CRON_JOB("cron job"),
    POOL("pool"),
    ELECTION("election"),
    RING("ring"),
    LOCK("lock");

    private final String word;

    Kind(String word) {
      this.word = word;
    }

    public String word() {
      return word;
    }
  }

  /** Work that needs one place. */
  public static Work of(Kind kind, String name, Stream<String> holders, Stream<String> takers) {
    return new Work(kind, name, 1, oneEach(holders), oneEach(takers));
  }

  private static Map<String, Long> oneEach(Stream<String> hosts) {
    return hosts.distinct().collect(Collectors.toMap(Function.identity(), any -> 1L));
  }

  /** Stands for a job in messages between daemons. */
  public static long idOf(String job) {
    return Hashes.fnv64(job.getBytes(StandardCharsets.UTF_8));
  }
}
