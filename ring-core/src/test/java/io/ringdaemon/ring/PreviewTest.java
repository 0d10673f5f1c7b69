package io.ringdaemon.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.ringdaemon.token.Tokens;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Holds previews against the lookups in the ring before the change, and in the ring after it. */
class PreviewTest {
  private static final List<String> STATES =
      List.of("ACTIVE", "ACTIVE", "ACTIVE", "ACTIVE", "ACTIVE!", "JOINING", "LEAVING", "PENDING");

  private final SplittableRandom chance = new SplittableRandom(1);

  /** What the lookups say. The keys between two neighbouring tokens have the same owners. */
  private static final class Lookups {
    final Map<String, Double> now = new HashMap<>();
    final Map<String, Double> after = new HashMap<>();
    double moved;
    double replicasChanged;

    Lookups(Ring first, Ring second) {
      long[] bounds =
          Stream.concat(first.arcs().stream(), second.arcs().stream())
              .mapToLong(Ring.Arc::end)
              .distinct()
              .sorted()
              .toArray();
      for (int i = 0; i < bounds.length; i++) {
        long end = i + 1 < bounds.length ? bounds[i + 1] : bounds[0] + Tokens.CIRCLE;
        double share = (double) (end - bounds[i]) / Tokens.CIRCLE;
        List<String> was = owners(first, (int) bounds[i]);
        List<String> is = owners(second, (int) bounds[i]);
        was.stream().limit(1).forEach(id -> now.merge(id, share, Double::sum));
        is.stream().limit(1).forEach(id -> after.merge(id, share, Double::sum));
        moved += was.stream().findFirst().equals(is.stream().findFirst()) ? 0 : share;
        replicasChanged += Set.copyOf(was).equals(Set.copyOf(is)) ? 0 : share;
      }
    }
  }

  private static List<String> owners(Ring ring, int key) {
    return ring.liveOwners(key).stream().map(Instance::id).toList();
  }

  private String instance(String name, String state, int tokens) {
    return chance
        .longs(tokens, 0, Tokens.CIRCLE)
        .sorted()
        .mapToObj(Long::toString)
        .collect(Collectors.joining(",", name + ":" + state + ":", ""));
  }

  /** One in five has the flag read-only, which changes no lookup. */
  private Ring ring(List<String> instances, int replicas, boolean zones) {
    Ring ring = Rings.of(String.join(" ", instances), replicas, zones);
    List<Instance> all = new ArrayList<>();
    for (Instance it : ring.instances()) {
      var flag = it.desc().readOnly().changed(it.id().hashCode() % 5 == 0, ring.asOf());
      all.add(
          new Instance(it.desc().withReadOnly(flag), it.owned(), it.health(), ring.asOf(), false));
    }
    return Ring.of(ring.options(), "0", ring.asOf(), all);
  }

  @ParameterizedTest
  @CsvSource({"1,false", "2,true", "3,false", "3,true", "5,false", "5,true"})
  void aRemovalIsExact(int replicas, boolean zones) {
    for (int round = 0; round < 200; round++) {
      List<String> all = new ArrayList<>();
      List<String> staying = new ArrayList<>(List.of("idle:ACTIVE:"));
      List<String> without = new ArrayList<>();
      for (int i = chance.nextInt(10); i >= 0; i--) {
        String zone = chance.nextInt(6) == 0 ? "" : "@z" + chance.nextInt(4);
        String state = STATES.get(chance.nextInt(STATES.size()));
        all.add(instance("i" + i + zone, state, chance.nextInt(6)));
        if (chance.nextInt(3) == 0) {
          without.add("i" + i);
        } else {
          staying.add(all.getLast());
        }
      }
      Ring before = ring(all, replicas, zones);
      Ring after = ring(staying, replicas, zones);

      Preview preview = Preview.of(before, without, 0);

      Lookups real = new Lookups(before, after);
      String story = all + " without " + without;
      assertThat(preview.moved()).as(story).isEqualTo(real.moved);
      assertThat(preview.replicas())
          .as(story)
          .contains(
              new Preview.Replicas(
                  real.replicasChanged, owners(before, 0).size(), owners(after, 0).size()));
      for (Preview.Share share : preview.instances()) {
        assertThat(share.now())
            .as(story)
            .isEqualTo(real.now.getOrDefault(share.id(), 0.0))
            .isEqualTo(ServedShares.of(before, before.instance(share.id()).orElseThrow()));
        assertThat(share.after()).as(story).isEqualTo(real.after.getOrDefault(share.id(), 0.0));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"1,1,false", "2,2,false", "3,1,true", "5,3,true"})
  void newInstancesGetTheAverageOfManyDraws(int replicas, int added, boolean removes) {
    List<String> all = new ArrayList<>();
    for (String name : List.of("a", "b", "c", "d", "e", "f")) {
      all.add(instance(name, name.equals("c") ? "ACTIVE!" : "ACTIVE", name.equals("f") ? 40 : 8));
    }
    Ring before = ring(all, replicas, false);

    Preview preview = Preview.of(before, removes ? List.of("a") : List.of(), added);

    List<Lookups> draws = new ArrayList<>();
    for (int round = 0; round < 1_000; round++) {
      List<String> next = new ArrayList<>(all.subList(removes ? 1 : 0, all.size()));
      for (int i = 0; i < added; i++) {
        next.add(instance("new" + i, "ACTIVE", preview.tokensOfNew()));
      }
      draws.add(new Lookups(before, ring(next, replicas, false)));
    }
    assertThat(preview.tokensOfNew()).isEqualTo(8);
    assertAverage(preview.moved(), draws.stream().map(it -> it.moved));
    assertAverage(preview.shareOfNew(), draws.stream().map(it -> it.after.get("new0")));
    assertAverage(
        preview.replicas().orElseThrow().changed(), draws.stream().map(it -> it.replicasChanged));
    for (Preview.Share share : preview.instances()) {
      assertAverage(
          share.after(), draws.stream().map(it -> it.after.getOrDefault(share.id(), 0.0)));
    }
  }

  private static void assertAverage(double expected, Stream<Double> draws) {
    assertThat(draws.collect(Collectors.averagingDouble(it -> it)))
        .isCloseTo(expected, within(0.007));
  }

  @Test
  void inALargeRingANewInstanceGetsAsMuchAsAnyOther() {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < 199; i++) {
      all.add(instance("i" + i, "ACTIVE", 1_000));
    }

    Preview preview = Preview.of(ring(all, 3, false), List.of(), 1);

    assertThat(preview.shareOfNew()).isCloseTo(1 / 200.0, within(0.0001));
    assertThat(preview.replicas().orElseThrow().changed()).isCloseTo(3 / 200.0, within(0.0003));
  }

  @Test
  void newInstancesTakeAllKeysThatHaveNoOwner() {
    for (String text : List.of("a:ACTIVE!:10,20", "a:ACTIVE:")) {
      Preview preview = Preview.of(Rings.of(text, 3, false), List.of(), 2);

      assertThat(preview.moved()).isEqualTo(1);
      assertThat(preview.shareOfNew()).isEqualTo(0.5);
      assertThat(preview.replicas()).contains(new Preview.Replicas(1, 0, 2));
    }
  }

  @Test
  void theReplicasOfNewInstancesDependOnTheirZones() {
    Ring ring = Rings.of("a@x:ACTIVE:10 b@y:ACTIVE:20", 2, true);

    assertThat(Preview.of(ring, List.of(), 1).replicas()).isEmpty();
  }
}
