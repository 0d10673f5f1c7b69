package io.ringdaemon.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.token.Tokens;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Views made of the view before, and the keys that moved between them. */
class NextRingTest {
  private static final Health ILL =
      new Health(false, Optional.of(Health.Reason.DEAD), Instant.EPOCH, "test");

  static LongStream seeds() {
    return LongStream.range(0, 25);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theNextViewIsTheOneMadeAtOnceAndTellsWhatMoved(long seed) {
    SplittableRandom chance = new SplittableRandom(seed);
    RingOptions options = RandomRings.options(chance);
    List<Instance> instances = RandomRings.instances(chance);
    Ring ring = Ring.of(options, "0", Instant.EPOCH, instances);
    for (int step = 0; step < 10; step++) {
      instances = changed(instances, chance);
      Ring next = ring.next("" + step, Instant.EPOCH, instances);
      Ring whole = Ring.of(options, "" + step, Instant.EPOCH, instances);
      List<KeyMove> moves = KeyMove.between(ring, next);
      for (int i = 0; i < 20; i++) {
        int key = RandomRings.key(chance, next);
        Operation operation = RandomRings.operation(chance);
        assertThat(owners(next, key, operation)).isEqualTo(owners(whole, key, operation));
        checkMove(ring, next, key, moves);
      }
      ring = next;
    }
  }

  private static List<String> owners(Ring ring, int key, Operation operation) {
    try {
      ReplicationSet set = ring.owners(key, operation);
      List<String> owners = new ArrayList<>(List.of("" + set.maxErrors()));
      set.instances().forEach(one -> owners.add(one.id()));
      return List.copyOf(owners);
    } catch (EmptyRingException | TooFewHealthyInstancesException e) {
      return List.of(String.valueOf(e.getMessage()));
    }
  }

  private static void checkMove(Ring before, Ring after, int key, List<KeyMove> moves) {
    String from = first(before, key);
    String to = first(after, key);
    List<KeyMove> found = moves.stream().filter(move -> move.contains(key)).toList();
    if (from.equals(to)) {
      assertThat(found).isEmpty();
    } else {
      assertThat(found).hasSize(1);
      assertThat(found.get(0).from().map(Instance::id).orElse("")).isEqualTo(from);
      assertThat(found.get(0).to().map(Instance::id).orElse("")).isEqualTo(to);
    }
  }

  private static String first(Ring ring, int key) {
    List<String> owners = owners(ring, key, Operation.LIVE);
    return owners.size() > 1 ? owners.get(1) : "";
  }

  private static List<Instance> changed(List<Instance> before, SplittableRandom chance) {
    List<Instance> all = new ArrayList<>(before);
    for (int change = chance.nextInt(4); change > 0 && !all.isEmpty(); change--) {
      int at = chance.nextInt(all.size());
      Instance one = all.get(at);
      switch (chance.nextInt(5)) {
        case 0 -> all.set(at, with(one, InstanceState.LEAVING, one.owned(), one.health()));
        case 1 -> all.set(at, with(one, one.state(), one.owned(), ILL));
        case 2 -> all.set(at, with(one, one.state(), others(all, at, chance), one.health()));
        case 3 -> { // two exchange their tokens
          int to = chance.nextInt(all.size());
          Instance other = all.get(to);
          all.set(at, with(one, one.state(), other.owned(), one.health()));
          all.set(to, with(other, other.state(), one.owned(), other.health()));
        }
        default -> all.remove(at);
      }
    }
    return all;
  }

  private static Instance with(Instance one, InstanceState state, Tokens tokens, Health health) {
    return new Instance(
        one.desc().withState(state).withTokens(tokens), tokens, health, Instant.EPOCH, false);
  }

  /** Tokens that nobody else has. */
  private static Tokens others(List<Instance> all, int at, SplittableRandom chance) {
    return Tokens.ofInts(chance.ints(chance.nextInt(20)))
        .filter(token ->
            IntStream.range(0, all.size())
                .noneMatch(i -> i != at && all.get(i).owned().contains(token)));
  }
}
