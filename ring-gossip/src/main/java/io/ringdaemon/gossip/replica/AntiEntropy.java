package io.ringdaemon.gossip.replica;

import io.ringdaemon.collect.BoundedMap;
import io.ringdaemon.gossip.replica.Directive.Contacted;
import io.ringdaemon.gossip.replica.Directive.Send;
import io.ringdaemon.gossip.replica.Message.Buckets;
import io.ringdaemon.gossip.replica.Message.EntryRequest;
import io.ringdaemon.gossip.replica.Message.KeySum;
import io.ringdaemon.gossip.replica.Message.Root;
import io.ringdaemon.gossip.replica.Message.Stamps;
import io.ringdaemon.gossip.replica.Message.Summary;
import io.ringdaemon.gossip.replica.Message.Updates;
import io.ringdaemon.gossip.replica.Replica.EventTime;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.kv.Quota;
import io.ringdaemon.node.NodeLife;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Compares the digests of two replicas and transfers only the entries that differ
 * (docs/dev/formats.md):
 *
 * <pre>
 *   Root ──differs──▶ Summary (asking) ──▶ Summary (the keys that differ), and for each key
 *     few entries    ──▶ Stamps of all
 *     many entries   ──▶ Buckets ──▶ Stamps of those that differ ──▶ Stamps
 * </pre>
 *
 * A node that receives Stamps requests the entries that are newer on the peer. If only a few are
 * newer here, it sends them; otherwise it answers with its own Stamps, and the peer requests them.
 * So a new node never fetches an entry twice, even if many peers contact it. Messages may be lost,
 * duplicated or late: the next comparison finds what still differs.
 *
 * <p>Pure; confined to its replica. <b>Bounds:</b> {@link AnswerLimit}; data about at most {@link
 * #MAX_PEERS} peers.
 */
final class AntiEntropy {
  private static final int MAX_PUSHED = 4;
  private static final int STAMPS_PER_MESSAGE = 1_000;
  private static final int MAX_STAMPS = 10_000;
  private static final int MAX_PEERS = 1_000;

  private final Slots slots;
  private final Map<String, Quota> codecs = new LinkedHashMap<>(); // by their ids
  private final AnswerLimit limit;
  private final RequestedEntries requested;
  private final RecentChanges recentChanges;
  private final Supplier<GoneProcesses> gone;
  private final Exchanges exchanges = new Exchanges();
  private final Map<NodeLife, Long> goneKnown = BoundedMap.lru(MAX_PEERS);
  private final Map<NodeLife, Duration> roundTrips = BoundedMap.lru(MAX_PEERS);

  AntiEntropy(
      Slots slots,
      Collection<Codec<?>> codecs,
      AnswerLimit limit,
      RequestedEntries requested,
      RecentChanges recentChanges,
      Supplier<GoneProcesses> gone) {
    this.recentChanges = recentChanges;
    this.gone = gone;
    this.slots = slots;
    codecs.forEach(codec -> this.codecs.put(codec.id(), codec.quota()));
    this.limit = limit;
    this.requested = requested;
  }

  /** Starts a comparison by one digest of everything. */
  Directive root(NodeLife to) {
    return new Send(to, new Root(slots.root()));
  }

  /** Starts a comparison key by key. */
  Directive summary(NodeLife to, long nanos) {
    return summary(to, List.of(), nanos);
  }

  private Directive summary(NodeLife to, List<Stamps> recent, long nanos) {
    return new Send(
        to,
        new Summary(
            exchanges.start(to, nanos),
            false,
            slots.sums(),
            List.copyOf(codecs.keySet()),
            recent,
            Optional.ofNullable(goneKnown.get(to)).orElseGet(() -> gone.get().hash()),
            0,
            List.of()));
  }

  /**
   * Whether the peer's last answer probably waits behind large messages. A further comparison would
   * only bring the same stamps again.
   */
  boolean isBehind(NodeLife peer, long nanos) {
    return requested.isBusy(nanos) && exchanges.awaitsAnswer(peer, nanos);
  }

  List<Directive> onRoot(NodeLife from, Root root, EventTime at) {
    if (isBehind(from, at.nanos())
        || root.hash() == slots.root()
        || !limit.allows(from, 100L + 60L * slots.sums().size(), at.nanos())) {
      return List.of();
    }
    List<Stamps> recent = new ArrayList<>();
    recentChanges
        .recent(at.now())
        .forEach((key, ids) ->
            slots.named(key).ifPresent(slot -> recent.add(DigestMessages.stampsOf(slot, ids))));
    return List.of(summary(from, recent, at.nanos()));
  }

  List<Directive> onSummary(NodeLife from, Summary summary, EventTime at) {
    if (summary.answer()) {
      return onAnswer(from, summary, at.nanos());
    }
    List<Directive> todo = new ArrayList<>();
    Map<String, List<String>> changedHere = recentChanges.recent(at.now());
    for (KeySum their : summary.keys()) {
      slots
          .named(their.key())
          .filter(slot -> slot.sum().content() != their.content())
          .ifPresent(slot -> todo.addAll(compareRecent(from, slot, summary, changedHere, at)));
    }
    todo.addAll(answer(from, summary, at.nanos()));
    return todo;
  }

  /**
   * An entry that changed recently here but not on the peer is probably missing there, so it is
   * sent at once. This takes fewer messages than an exchange of Stamps.
   */
  private List<Directive> compareRecent(
      NodeLife from,
      Slot<?> slot,
      Summary request,
      Map<String, List<String>> changedHere,
      EventTime at) {
    String key = slot.key.name();
    List<String> ids = new ArrayList<>(changedHere.getOrDefault(key, List.of()));
    List<Directive> todo = new ArrayList<>();
    for (Stamps their : request.recent()) {
      if (their.key().equals(key)) {
        their.stamps().forEach(stamp -> ids.remove(stamp.id()));
        todo.addAll(onStamps(from, their, at));
      }
    }
    if (!request.recent().isEmpty() && ids.size() <= MAX_PUSHED) {
      todo.addAll(entries(from, slot, ids, at.nanos()));
    }
    return todo;
  }

  /** Sends the named entries. */
  List<Directive> entries(NodeLife to, Slot<?> slot, List<String> ids, long nanos) {
    UpdateBatches batches = new UpdateBatches();
    batches.add(slot, ids);
    List<Directive> todo = new ArrayList<>();
    for (UpdateBatches.Batch batch : batches.all()) {
      if (limit.allows(to, batch.bytes(), nanos)) {
        todo.add(new Send(to, new Updates(batch.updates())));
      }
    }
    return todo;
  }

  private List<Directive> onAnswer(NodeLife from, Summary summary, long nanos) {
    List<String> differing = summary.keys().stream().map(KeySum::key).toList();
    long took = exchanges.onSummary(summary.exchange(), from, differing, nanos);
    if (took >= 0) {
      requested.onAnswer(from, nanos - took);
      goneKnown.put(from, summary.goneHash());
      long before = roundTrips.getOrDefault(from, Duration.ofNanos(took)).toNanos();
      roundTrips.put(from, Duration.ofNanos(before + (took - before) / 4));
    }
    return contacted();
  }

  private List<Directive> answer(NodeLife from, Summary request, long nanos) {
    Map<String, KeySum> theirs = new TreeMap<>();
    request.keys().forEach(sum -> theirs.put(sum.key(), sum));
    List<KeySum> differing = new ArrayList<>();
    List<Message> shown = new ArrayList<>();
    for (Slot<?> slot : slots.all()) {
      KeySum their = theirs.remove(slot.key.name());
      if (!slot.neverUsed() && request.codecs().contains(slot.key.codec().id())) {
        List<Message> messages =
            DigestMessages.differences(request.exchange(), slot, Optional.ofNullable(their));
        if (!messages.isEmpty()) {
          differing.add(slot.sum());
        }
        shown.addAll(messages);
      }
    }
    theirs
        .values()
        .removeIf(
            sum -> !slots.hasRoom(sum.key(), codecs.getOrDefault(sum.codec(), Quota.CLUSTER)));
    for (KeySum unknown : theirs.values()) {
      differing.add(new KeySum(unknown.key(), unknown.codec(), 0, 0, 0));
      shown.add(DigestMessages.nothing(request.exchange(), unknown.key(), unknown.codec(), false));
    }
    GoneProcesses lost = gone.get();
    List<Message> all = new ArrayList<>();
    all.add(
        new Summary(
            request.exchange(),
            true,
            differing,
            List.of(),
            List.of(),
            0,
            lost.hash(),
            lost.hash() == request.goneKnown() ? List.of() : lost.at(nanos)));
    all.addAll(shown);
    return sendWithinLimit(from, all, nanos);
  }

  List<Directive> onBuckets(NodeLife from, Buckets theirs, long nanos) {
    Optional<Slot<?>> found = slots.named(theirs.key());
    if (found.isEmpty()) {
      return List.of(); // deleted in the meantime, or never sent to this peer
    }
    Slot<?> slot = found.get();
    if (slot.generation() != theirs.generation()) {
      return sendWithinLimit(from, DigestMessages.all(theirs.exchange(), slot, true), nanos);
    }
    int bits = Integer.numberOfTrailingZeros(theirs.hashes().length);
    long[] own = slot.buckets(bits);
    List<Integer> differing =
        IntStream.range(0, own.length)
            .filter(bucket -> own[bucket] != theirs.hashes()[bucket])
            .boxed()
            .toList();
    if (differing.isEmpty()) {
      exchanges.onStamps(theirs.exchange(), from, theirs.key(), 0, 1, List.of());
      return contacted();
    }
    return sendWithinLimit(
        from, DigestMessages.stamps(theirs.exchange(), slot, bits, differing, true), nanos);
  }

  List<Directive> onStamps(NodeLife from, Stamps theirs, EventTime at) {
    long nanos = at.nanos();
    Optional<Slot<?>> slot = slots.named(theirs.key());
    if (slot.filter(own -> !own.key.codec().id().equals(theirs.codec())).isPresent()) {
      exchanges.onStamps(
          theirs.exchange(), from, theirs.key(), theirs.piece(), theirs.messages(), List.of());
      return contacted(); // values of different types can't be merged
    }
    long generation = slot.map(Slot::generation).orElse(0L);
    List<String> newerThere = new ArrayList<>();
    List<Stamp> newerHere = new ArrayList<>();
    if (theirs.generation() > generation) {
      newerThere.add(Slots.GENERATION);
      theirs.stamps().forEach(stamp -> newerThere.add(stamp.id()));
    } else {
      List<Stamp> shown = generation > theirs.generation() ? List.of() : theirs.stamps();
      Map<String, Stamp> own = slot.map(here -> own(here, theirs)).orElse(new HashMap<>());
      compare(own, shown, DateLimit.seconds(at.now()), newerThere, newerHere);
    }
    slot.ifPresent(own -> newerThere.removeIf(id -> !own.hasRoomFor(id)));
    List<Directive> todo = new ArrayList<>();
    boolean pushes =
        !newerHere.isEmpty()
            && !theirs.replyWanted()
            && generation == theirs.generation()
            && newerHere.size() <= MAX_PUSHED;
    if (pushes && slot.isPresent()) {
      todo.addAll(entries(from, slot.get(), newerHere.stream().map(Stamp::id).toList(), nanos));
    } else if (!newerHere.isEmpty() || theirs.replyWanted() || generation > theirs.generation()) {
      todo.addAll(sendWithinLimit(from, List.of(reply(theirs, generation, newerHere)), nanos));
    }
    todo.addAll(requestEntries(from, theirs.key(), newerThere, nanos));
    if (!theirs.replyWanted()) {
      exchanges.onStamps(
          theirs.exchange(), from, theirs.key(), theirs.piece(), theirs.messages(), newerThere);
    }
    todo.addAll(contacted());
    return todo;
  }

  /**
   * Finds which entries are newer on which side. If timestamps are equal, either version may win
   * the merge, so the entry counts as newer on both. Timestamps after {@code latest} count as the
   * oldest, as in merging.
   */
  private static void compare(
      Map<String, Stamp> own,
      List<Stamp> theirs,
      long latest,
      List<String> newerThere,
      List<Stamp> newerHere) {
    for (Stamp their : theirs) {
      Stamp ownStamp = own.remove(their.id());
      if (ownStamp == null) {
        newerThere.add(their.id());
      } else if (ownStamp.hash() != their.hash()) {
        int order =
            Long.compare(
                DateLimit.rank(ownStamp.timestamp(), latest),
                DateLimit.rank(their.timestamp(), latest));
        if (order <= 0) {
          newerThere.add(their.id());
        }
        if (order >= 0) {
          newerHere.add(ownStamp);
        }
      }
    }
    newerHere.addAll(own.values());
  }

  /**
   * This node's entries to compare with {@code theirs}: its covered buckets, or its listed entries.
   */
  private static Map<String, Stamp> own(Slot<?> slot, Stamps theirs) {
    List<String> shown = theirs.stamps().stream().map(Stamp::id).toList();
    Map<String, Stamp> own = new HashMap<>();
    (theirs.covered().isEmpty()
            ? DigestMessages.stampsOf(slot, shown).stamps().stream()
            : slot.stamps(theirs.bits(), theirs.covered()).values().stream()
                .flatMap(Collection::stream))
        .forEach(stamp -> own.put(stamp.id(), stamp));
    return own;
  }

  /** The id of the exchange is set only in answers to its initiator. */
  private static Stamps reply(Stamps theirs, long generation, List<Stamp> newerHere) {
    return new Stamps(
        theirs.replyWanted() ? theirs.exchange() : 0,
        theirs.key(),
        theirs.codec(),
        generation,
        0,
        List.of(),
        false,
        theirs.piece(),
        theirs.messages(),
        newerHere.size() > MAX_STAMPS ? newerHere.subList(0, MAX_STAMPS) : newerHere);
  }

  /** Requests entries from a peer, unless they were just requested from another one. */
  List<Directive> requestEntries(NodeLife from, String key, List<String> ids, long nanos) {
    List<String> due = requested.toRequest(from, key, ids, nanos);
    List<Directive> todo = new ArrayList<>();
    for (int first = 0; first < due.size(); first += STAMPS_PER_MESSAGE) {
      todo.add(
          new Send(
              from,
              new EntryRequest(
                  key,
                  List.copyOf(
                      due.subList(first, Math.min(due.size(), first + STAMPS_PER_MESSAGE))))));
    }
    return todo;
  }

  /** Entries arrived, from any peer. */
  List<Directive> onEntries(String key, Collection<String> ids) {
    exchanges.onEntries(key, ids);
    return contacted();
  }

  private List<Directive> contacted() {
    return exchanges.completed().stream().<Directive>map(Contacted::new).toList();
  }

  /** The one-way delay from this peer: half its round trip, or half the average if unknown. */
  Duration oneWay(NodeLife peer) {
    Duration known = roundTrips.get(peer);
    double nanos =
        known == null
            ? roundTrips.values().stream().mapToLong(Duration::toNanos).average().orElse(0)
            : known.toNanos();
    return Duration.ofNanos((long) (nanos / 2));
  }

  private List<Directive> sendWithinLimit(
      NodeLife to, List<? extends Message> messages, long nanos) {
    return messages.stream()
        .filter(message -> limit.allows(to, DigestMessages.bytes(message), nanos))
        .<Directive>map(message -> new Send(to, message))
        .toList();
  }
}
