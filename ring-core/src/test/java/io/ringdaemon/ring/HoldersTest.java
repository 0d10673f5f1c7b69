package io.ringdaemon.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.token.TokenRanges;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Holders, counts of owners and ranges, compared with one whole turn around a TreeMap. */
@Tag("slow")
class HoldersTest {
  private static boolean active(Instance one) {
    return one.health().healthy() && one.state() == InstanceState.ACTIVE;
  }

  private static boolean joining(Instance one) {
    return one.health().healthy() && one.state() == InstanceState.JOINING;
  }

  @Test
  void randomRingsAgreeWithTheSlowModel() {
    for (int seed = 0; seed < 300; seed++) {
      SplittableRandom chance = new SplittableRandom(seed);
      RingOptions options = RandomRings.options(chance);
      Ring ring = Ring.of(options, "0", Instant.EPOCH, RandomRings.instances(chance));
      TreeMap<Long, Instance> byToken = new TreeMap<>();
      ring.instances().forEach(one -> one.owned().longs().forEach(at -> byToken.put(at, one)));
      List<TokenRanges> held =
          ring.instances().stream().map(one -> ring.heldRanges(one.id())).toList();
      List<TokenRanges> atRest =
          ring.instances().stream().map(one -> ring.tokenRanges(one.id())).toList();
      for (int i = 0; i < 30; i++) {
        int key = RandomRings.key(chance, ring);
        String what = "seed " + seed + ", key " + key;
        List<Instance> turn = new ArrayList<>(byToken.tailMap((key & 0xFFFF_FFFFL) + 1).values());
        turn.addAll(byToken.values());
        int replicas = options.replicationFactor();

        List<Instance> holders =
            walk(turn, options, replicas, HoldersTest::active, HoldersTest::joining);
        assertThat(ring.holders(key)).as(what).isEqualTo(holders);
        assertThat(ring.liveOwners(key))
            .as(what)
            .isEqualTo(holders.stream().filter(HoldersTest::active).toList());
        assertThat(containing(ring, held, key)).as(what).isEqualTo(ids(holders));
        assertThat(containing(ring, atRest, key))
            .as(what)
            .isEqualTo(ids(walk(turn, options, replicas, any -> true, any -> false)));

        int count = 1 + chance.nextInt(8);
        Set<String> seen = new HashSet<>();
        Stream<Instance> spread =
            walk(turn, options, count, HoldersTest::active, any -> false).stream();
        List<Instance> owners =
            Stream.concat(spread, turn.stream().filter(HoldersTest::active))
                .filter(one -> seen.add(one.id()))
                .limit(count)
                .toList();
        assertThat(ring.liveOwners(key, count)).as(what).isEqualTo(owners);
      }
    }
  }

  private static List<Instance> walk(
      List<Instance> turn,
      RingOptions options,
      int replicas,
      Predicate<Instance> isOwner,
      Predicate<Instance> isNewcomer) {
    List<Instance> found = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    Set<String> fullZones = new HashSet<>();
    int counted = 0;
    for (Instance one : turn) {
      if (counted == replicas || fullZones.contains(one.zone()) || !seen.add(one.id())) {
        continue;
      }
      if (isOwner.test(one)) {
        found.add(one);
        counted++;
        if (options.zoneAware() && !one.zone().isEmpty()) {
          fullZones.add(one.zone());
        }
      } else if (isNewcomer.test(one)) {
        found.add(one);
      }
    }
    return found;
  }

  private static List<String> ids(List<Instance> instances) {
    return instances.stream().map(Instance::id).sorted().toList();
  }

  private static List<String> containing(Ring ring, List<TokenRanges> byOrdinal, int key) {
    return ring.instances().stream()
        .map(Instance::id)
        .filter(id -> byOrdinal.get(ring.ordinal(id)).contains(key))
        .toList();
  }
}
