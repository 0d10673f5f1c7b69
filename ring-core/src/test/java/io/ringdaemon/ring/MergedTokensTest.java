package io.ringdaemon.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.SortedTokens;
import io.ringdaemon.model.TokenConflicts;
import io.ringdaemon.token.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Joins, removals and other tokens that are merged into a view, against sorting all tokens. */
class MergedTokensTest {
  private static final Health WELL = new Health(true, Optional.empty(), Instant.EPOCH, "");

  private final TreeMap<String, InstanceDesc> entries = new TreeMap<>();
  private Ring ring;
  private Tokens disputed;

  private void begin(int replicas, boolean zoneAware) {
    List<InstanceDesc> all = List.copyOf(entries.values());
    SortedTokens claims = TokenConflicts.resolve(all);
    RingOptions options = new RingOptions("r", replicas, zoneAware, Duration.ofMinutes(1));
    ring = Ring.of(options, "0", Instant.EPOCH, instances(claims::ownedBy));
    disputed = claims.disputed();
  }

  private List<Instance> instances(IntFunction<Tokens> owned) {
    List<InstanceDesc> all = List.copyOf(entries.values());
    return IntStream.range(0, all.size())
        .mapToObj(i -> new Instance(all.get(i), owned.apply(i), WELL, Instant.EPOCH, false))
        .toList();
  }

  private void put(String id, String zone, InstanceState state, Tokens tokens) {
    entries.put(id, InstanceDesc.of(id, "", zone).withState(state).withTokens(tokens));
  }

  /** Takes the present entries, and returns whether that needed no sorting. */
  private boolean step() {
    List<InstanceDesc> all = List.copyOf(entries.values());
    SortedTokens claims = TokenConflicts.resolve(all);
    List<Instance> instances = instances(claims::ownedBy);
    Optional<OwnedTokens> owned = OwnedTokens.after(ring, disputed, all);
    owned.ifPresent(merged ->
        assertThat(merged)
            .isEqualTo(
                new OwnedTokens(
                    instances.stream().map(Instance::owned).toList(), claims.disputed())));
    Roster roster = Roster.of(instances, ring.options().zoneAware());
    boolean merges =
        TokenChange.between(ring, instances)
            .flatMap(change -> ring.index().with(change, roster))
            .isPresent();
    follow(instances);
    disputed = claims.disputed();
    return owned.isPresent() && merges;
  }

  private void follow(List<Instance> instances) {
    ring = ring.next("0", Instant.EPOCH, instances);
    TokenIndex sorted = Ring.of(ring.options(), "0", Instant.EPOCH, instances).index();
    assertThat(ring.instances()).isEqualTo(instances);
    assertThat(ring.index().sets()).isEqualTo(sorted.sets());
    assertThat(contents(ring.index())).isEqualTo(contents(sorted));
  }

  /** Each token, its owner, and the results of searching on both sides of it. */
  private static int[] contents(TokenIndex index) {
    int[] all = new int[4 * index.size() + 1];
    for (int i = 0; i < index.size(); i++) {
      int token = (int) index.token(i);
      all[4 * i] = token;
      all[4 * i + 1] = index.ordinal(i);
      all[4 * i + 2] = index.above(token - 1);
      all[4 * i + 3] = index.above(token);
    }
    all[all.length - 1] = index.ordinal(index.size());
    return all;
  }

  private void changeAtRandom(SplittableRandom chance, int ids, int zones, int bits) {
    String id = "i-" + chance.nextInt(ids);
    int number = chance.nextInt(zones + 1);
    String zone = number == zones && ids % 2 == 0 ? "" : "z" + number;
    InstanceState state = chance.nextInt(3) == 0 ? InstanceState.LEAVING : InstanceState.ACTIVE;
    Tokens tokens =
        Tokens.ofInts(chance.ints(chance.nextInt(16)).map(token -> token << (32 - bits)));
    InstanceDesc old = entries.get(id);
    switch (old == null ? 0 : chance.nextInt(6)) {
      case 0 -> put(id, zone, state, tokens);
      case 1 -> put(id, zone, old.state(), old.tokens());
      case 2 -> put(id, old.zone(), state, old.tokens());
      case 3 ->
          put(id, old.zone(), state, old.tokens().filter(any -> chance.nextBoolean()).plus(tokens));
      default -> entries.remove(id);
    }
  }

  @Test
  @Tag("slow")
  void randomChangesGiveTheSameTablesAsSorting() {
    int steps = 0;
    int merged = 0;
    for (int seed = 0; seed < 200; seed++) {
      SplittableRandom chance = new SplittableRandom(seed);
      int ids = 1 + chance.nextInt(chance.nextBoolean() ? 6 : 60);
      int zones = chance.nextInt(5);
      int bits = new int[] {4, 9, 32}[seed % 3]; // the fewer, the more conflicts
      entries.clear();
      begin(1 + chance.nextInt(4), chance.nextBoolean());
      for (int i = 0; i < 40; i++, steps++) {
        for (int change = chance.nextInt(4); change >= 0; change--) {
          changeAtRandom(chance, ids, zones, bits);
        }
        merged += step() ? 1 : 0;
      }
    }
    assertThat(merged).as("all but those from or to an empty ring").isGreaterThan(steps * 8 / 10);
  }

  /** A program may pass instances whose conflicts aren't resolved. */
  @Test
  void tokensWithTwoOwnersGiveTheSameTablesToo() {
    SplittableRandom chance = new SplittableRandom(1);
    begin(3, true);
    for (int i = 0; i < 500; i++) {
      changeAtRandom(chance, 6, 3, 10);
      List<InstanceDesc> all = List.copyOf(entries.values());
      follow(instances(ordinal -> all.get(ordinal).tokens()));
    }
  }

  @Test
  void aLargeRingWithConflictsIsSortedOnlyIfMuchChanges() {
    SplittableRandom chance = new SplittableRandom(1);
    IntFunction<Tokens> tokens =
        count -> Tokens.ofInts(chance.ints(count).map(token -> token << 12));
    for (int i = 0; i < 40; i++) {
      put("i-" + i, "z" + i % 3, InstanceState.ACTIVE, tokens.apply(512));
    }
    begin(3, true);
    assertThat(disputed.size()).isGreaterThan(100);

    put("i-10a", "z3", InstanceState.ACTIVE, tokens.apply(512));
    assertThat(step()).as("a join").isTrue();
    entries.compute("i-1", (id, entry) -> entry.withState(InstanceState.LEAVING));
    assertThat(step()).as("LEAVING").isTrue();
    entries.remove("i-2");
    assertThat(step()).as("a removal").isTrue();
    put("i-3", "z0", InstanceState.ACTIVE, tokens.apply(512));
    assertThat(step()).as("other tokens").isTrue();
    put("large", "z0", InstanceState.ACTIVE, tokens.apply(8_192));
    assertThat(step()).as("many tokens").isFalse();
  }
}
