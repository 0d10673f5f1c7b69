package io.ringdaemon.bench;

import com.google.protobuf.ByteString;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.RingCodec;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.token.Tokens;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** How long does it take until a change is seen in the view, and what do whole-ring reads cost? */
final class ChangeBench {
  private static final RingOptions OPTIONS = BenchRings.options(3);

  private ChangeBench() {}

  static void heartbeat() {
    BenchWatcher watcher = new BenchWatcher(BenchRings.desc(1_000, 512, 3), OPTIONS);
    watcher.value().version();
    List<InstanceDesc> all = List.copyOf(watcher.value().entries());
    int[] turn = {0};
    Measure.nanos(
        "1,000 x 512, heartbeat to view, decoded",
        3_000,
        100,
        i -> {
          InstanceDesc one = all.get(turn[0] % all.size());
          long timestamp = BenchRings.NOW.getEpochSecond() + 1 + turn[0]++ / all.size();
          RingDesc beat = RingDesc.of(List.of(one.withTimestamp(timestamp, 2)));
          return watcher.show(watcher.value().merge(beat).value()).instanceCount();
        });
    Measure.nanos(
        "1,000 x 512, all instances judged anew",
        1_000,
        1,
        i -> {
          watcher.refresh();
          return 0;
        });
  }

  static void state() {
    BenchWatcher watcher = new BenchWatcher(BenchRings.desc(1_000, 512, 3), OPTIONS);
    List<InstanceDesc> all = List.copyOf(watcher.value().entries());
    int rounds = 200;
    RingDesc[] changes = new RingDesc[rounds * 1_000];
    byte[][] bytes = new byte[1_000][];
    for (int i = 0; i < changes.length; i++) {
      InstanceState state = i / 1_000 % 2 == 0 ? InstanceState.LEAVING : InstanceState.ACTIVE;
      changes[i] =
          RingDesc.of(
              List.of(
                  all.get(i % 1_000)
                      .withState(state)
                      .withTimestamp(BenchRings.NOW.getEpochSecond() + 1 + i / 1_000, 2)));
      if (i < 1_000) {
        bytes[i] = RingCodec.INSTANCE.encode(changes[i]);
      }
    }
    int[] at = {0};
    Measure.nanos(
        "1,000 x 512, decoded change of state to view",
        400,
        50,
        i -> {
          var value = watcher.value().merge(changes[at[0]++]).value();
          return watcher.show(value).instanceCount();
        });
    Measure.nanos(
        "an entry of 512 tokens decoded",
        2_000,
        20,
        i -> RingCodec.INSTANCE.decode(bytes[i % 1_000]).entries().size());
  }

  static void tokens() {
    BenchWatcher watcher = new BenchWatcher(BenchRings.desc(1_000, 512, 3), OPTIONS);
    SplittableRandom chance = new SplittableRandom(3);
    int[] at = {0};
    Measure.nanos(
        "1,000 x 512, one instance's tokens all changed, to view",
        400,
        1,
        i -> {
          int turn = at[0]++;
          InstanceDesc entry =
              BenchRings.entry(chance, turn % 1_000, 512, 3)
                  .withTimestamp(BenchRings.NOW.getEpochSecond() + 1 + turn, 2);
          var value = watcher.value().merge(RingDesc.of(List.of(entry))).value();
          return watcher.show(value).tokenCount();
        });
    InstanceDesc first = watcher.value().entries().get(0);
    Measure.nanos(
        "1,000 x 512, an instance gone and come back: two views",
        40,
        1,
        i -> {
          RingDesc whole = watcher.value();
          watcher.show(whole.without(first.id()));
          return watcher.show(whole).tokenCount();
        });
  }

  /** Random tokens, of which about a hundred are claimed twice; one of them by the newcomer. */
  static void join() {
    SplittableRandom chance = new SplittableRandom(5);
    List<InstanceDesc> entries = new ArrayList<>();
    for (int i = 0; i < 450; i++) {
      entries.add(BenchRings.entry(chance, i, 0, 3).withTokens(Tokens.ofInts(chance.ints(2_048))));
    }
    InstanceDesc newcomer = entries.remove(200);
    RingDesc without = RingDesc.of(entries);
    Tokens taken = Tokens.of(entries.get(300).tokens().at(0));
    entries.add(newcomer.withTokens(newcomer.tokens().plus(taken)));
    RingDesc[] values = {RingDesc.of(entries), without};

    BenchWatcher watcher = new BenchWatcher(without, OPTIONS);
    Measure.nanos(
        "450 x 2,048, a join or removal, to the daemon's view",
        60,
        2,
        i -> watcher.show(values[i % 2]).tokenCount());

    List<List<Instance>> sent =
        List.of(watcher.show(values[0]).instances(), watcher.show(values[1]).instances());
    Ring[] view = {Ring.of(OPTIONS, "0", BenchRings.NOW, sent.get(1))};
    Measure.nanos(
        "450 x 2,048, a join or removal, to a client's view",
        60,
        2,
        i -> {
          view[0] = view[0].next("0", BenchRings.NOW, sent.get(i % 2));
          return view[0].tokenCount();
        });
  }

  static void build() {
    RingDesc desc = BenchRings.desc(1_000, 512, 3);
    var instances = BenchRings.instances(desc);
    Measure.nanos(
        "1,000 x 512, full build of a view",
        200,
        1,
        i -> Ring.of(OPTIONS, "0", BenchRings.NOW, instances).tokenCount());
    RingDesc small = BenchRings.desc(1_000, 128, 3);
    var fewer = BenchRings.instances(small);
    Measure.nanos(
        "1,000 x 128, full build of a view",
        400,
        1,
        i -> Ring.of(OPTIONS, "0", BenchRings.NOW, fewer).tokenCount());
  }

  static void whole() {
    RingDesc desc = BenchRings.desc(1_000, 512, 3);
    Ring ring = Ring.of(OPTIONS, "0", BenchRings.NOW, BenchRings.instances(desc));
    Measure.nanos(
        "1,000 x 512, replication set of the whole ring",
        3_000,
        20,
        i -> ring.replicationSetForOperation(Operation.READ).instances().size());
    Ring large =
        Ring.of(OPTIONS, "0", BenchRings.NOW, BenchRings.instances(BenchRings.desc(2_000, 512, 3)));
    Measure.nanos(
        "2,000 x 512, ownership of all instances", 400, 1, i -> (long) large.shares()[i % 2_000]);
    Measure.nanos(
        "2,000 x 512, token ranges of one instance",
        200,
        1,
        i -> large.tokenRanges(large.instances().get(i % 2_000).id()).ranges().size());
  }

  static void merge() {
    RingDesc desc = BenchRings.desc(1_000, 512, 3);
    RingDesc[] changes = new RingDesc[1_000];
    for (int i = 0; i < changes.length; i++) {
      InstanceDesc entry = desc.entries().get(i);
      changes[i] =
          RingDesc.of(
              List.of(
                  entry
                      .withUnknown(ByteString.EMPTY)
                      .withState(InstanceState.LEAVING)
                      .withTimestamp(entry.timestamp() + 1, 2)));
    }
    Measure.nanos(
        "1,000 x 512, merge of a one-instance change",
        5_000,
        100,
        i -> desc.merge(changes[i % 1_000]).change().isPresent() ? 1 : 0);
  }
}
