package io.ringdaemon.web;

import io.ringdaemon.kv.Hashes;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A piece of the users' work: where the cluster does it or could, and this host's share in it. */
public record Work(Kind kind, String name, Places places, Share share) {
  /** The kinds of work. */
  public enum Kind {
    SERVICE("service"),
    CRON_JOB("cron job"),
    POOL("pool"),
    ELECTION("election"),
    RING("ring"),
    PARTITION("partition"),
    TARGETS("list of targets"),
    LOCK("lock");

    private final String word;

    Kind(String word) {
      this.word = word;
    }

    public String word() {
      return word;
    }
  }

  /**
   * The hosts that do some work, and those that could.
   *
   * @param size how many places it needs: the items of a pool, and otherwise 1
   * @param held by host, how much of it that host does, or did until it was lost
   * @param room by host, how much of it that host can take
   * @param failing the hosts on which it keeps failing. They have no room, whatever they ask for
   */
  public record Places(
      long size, Map<String, Long> held, Map<String, Long> room, Set<String> failing) {
    /** Of work that is paused, or follows the keys of a ring. */
    public static final Places NONE = new Places(0, Map.of(), Map.of(), Set.of());

    /** Of work that needs one place. */
    public static Places one(Stream<String> holders, Stream<String> takers, Set<String> failing) {
      return new Places(1, oneEach(holders), oneEach(takers), failing);
    }

    private static Map<String, Long> oneEach(Stream<String> hosts) {
      return hosts.distinct().collect(Collectors.toMap(Function.identity(), any -> 1L));
    }
  }

  /**
   * What this host does for some work.
   *
   * @param activity a sentence while it does any of it, and otherwise empty. A drain waits for that
   * @param parts what a drain of this host must see running elsewhere
   */
  public record Share(String activity, Offer offer, Parts parts) {
    public static final Share NONE = new Share("", Offer.NONE, Parts.NONE);
  }

  /** What a host's programs have told their daemon about a job. No other daemon knows that. */
  public enum Offer {
    NONE,
    /** A program asks for the job. */
    ASKS,
    /** Its request was refused, or its command can't be started. */
    REFUSED,
    /** It runs the service, which has passed its check or has none. */
    SERVES
  }

  /** The parts of some work that move by themselves: the items of a pool, or a whole service. */
  public interface Parts {
    Parts NONE =
        new Parts() {
          @Override
          public Stream<String> own() {
            return Stream.empty();
          }

          @Override
          public Optional<Run> runOf(String part) {
            return Optional.empty();
          }
        };

    /** The names of the parts that this host runs, or has given away. */
    Stream<String> own();

    /** Empty if the part needs no host any more. */
    Optional<Run> runOf(String part);
  }

  /** Where a part runs. It gets another {@code id} when it is started again after a failure. */
  public record Run(String host, String id) {
    public static final Run NOWHERE = new Run("", "");
  }

  /** Work that needs one place, and that no drain follows. */
  public static Work of(Kind kind, String name, Stream<String> holders, Stream<String> takers) {
    return new Work(kind, name, Places.one(holders, takers, Set.of()), Share.NONE);
  }

  public boolean needsPlace() {
    return !places.equals(Places.NONE);
  }

  /** Stands for its name in messages between daemons. */
  public long id() {
    return Hashes.fnv64(name.getBytes(StandardCharsets.UTF_8));
  }
}
