package io.ringdaemon.table;

import com.google.protobuf.ByteString;
import io.ringdaemon.internal.MeshState;
import io.ringdaemon.kv.Codec;
import io.ringdaemon.kv.EntryMap;
import io.ringdaemon.kv.Mergeable;
import io.ringdaemon.kv.ProtobufLimit;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.Liveness;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.CopyMessage;
import io.ringdaemon.proto.CopyPart;
import io.ringdaemon.proto.TableRange;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.table.TableKeys.Snapshot;
import io.ringdaemon.table.internal.TableDigest;
import io.ringdaemon.table.internal.TableHead;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The messages with which a leader finds and fetches the latest copy of a table, in case etcd or
 * Consul has been restored.
 *
 * <pre>
 *   leader ──ask──▶ each daemon        leader ──fetch──▶ the daemon with the latest copy
 *          ◀─offer: the copy's head           ◀─part──    (one at a time)
 * </pre>
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> one search and one fetch at a time.
 */
final class CopyExchange<V extends EntryMap<?, V>> {
  /** How long the leader waits for a daemon that may be running. */
  private static final long PATIENCE = Duration.ofSeconds(3).toNanos();

  private static final long MAX_FETCH_PAUSE = Duration.ofSeconds(15).toNanos();
  private static final int PART = 128 << 10;

  /** To connect to 1,000 daemons at once takes a leader so long that it steps down. */
  private static final int MAX_ASKED = 50;

  record Offer(NodeLife node, TableHead head) {}

  private final SharedTable.Context context;
  private final Liveness mesh;
  private final Courier courier;
  private final String topic;
  private final Codec<V> codec;
  private final Supplier<Snapshot<V>> own;
  private final Consumer<TableHead> onUnasked;
  private long lastId;
  private @Nullable Search search;
  private @Nullable Fetch fetch;

  private final class Search {
    private final long id = ++lastId;
    private final long begunAt = now();
    private final Cursor repeats = new Cursor(begunAt);
    private final Set<NodeLife> answered = new LinkedHashSet<>();
    private final List<Offer> offers = new ArrayList<>();
    private final CompletableFuture<List<Offer>> done = new CompletableFuture<>();
  }

  private final class Fetch {
    private final long id = ++lastId;
    private final Offer offer;
    private final Cursor cursor = new Cursor(now());
    private final CompletableFuture<Snapshot<V>> done = new CompletableFuture<>();
    private V table = codec.empty();
    private long lastPartAt = now();

    private Fetch(Offer offer) {
      this.offer = offer;
    }
  }

  /** {@code onUnasked} gets the heads that other nodes {@link #offerToLeader offer}. */
  CopyExchange(
      SharedTable.Context context,
      Liveness mesh,
      Courier courier,
      String topic,
      Codec<V> codec,
      Supplier<Snapshot<V>> own,
      Consumer<TableHead> onUnasked) {
    this.context = context;
    this.mesh = mesh;
    this.courier = courier;
    this.topic = topic;
    this.codec = codec;
    this.own = own;
    this.onUnasked = onUnasked;
    courier.receive(topic, this::received);
  }

  /** Completes with the heads of the daemons that answer in time. */
  CompletionStage<List<Offer>> search() {
    Search begun = new Search();
    search = begun;
    tick();
    return begun.done;
  }

  /** Fails if the node falls silent, or no longer has that copy. */
  CompletionStage<Snapshot<V>> fetch(Offer offer) {
    Fetch begun = new Fetch(offer);
    fetch = begun;
    tick();
    return begun.done;
  }

  /** Drops the search and the fetch, which then never complete. */
  void cancel() {
    search = null;
    fetch = null;
  }

  /** For a node that has found the store behind its copy, or damaged. */
  void offerToLeader() {
    context
        .leadership()
        .get()
        .flatMap(it -> it.leaderAt(now()))
        .flatMap(leader -> context.ring().get().instance(leader.instanceId()))
        .filter(this::mayAnswer)
        .ifPresent(leader -> offer(leader.desc().origin().node(), 0));
  }

  private void offer(NodeLife to, long id) {
    send(to, CopyMessage.newBuilder().setId(id).setOffer(own.get().head().record()));
  }

  /** Repeats requests. Must be called several times a second during a search or fetch. */
  void tick() {
    Search searching = search;
    if (searching != null) {
      List<NodeLife> awaited =
          toAsk()
              .map(instance -> instance.desc().origin().node())
              .filter(node -> !searching.answered.contains(node))
              .toList();
      if (awaited.isEmpty() || now() - searching.begunAt > PATIENCE) {
        search = null;
        searching.done.complete(searching.offers);
      } else if (searching.repeats.takeTurn(now())) {
        awaited.forEach(it -> send(it, CopyMessage.newBuilder().setId(searching.id).setAsk(true)));
      }
    }
    Fetch fetching = fetch;
    if (fetching != null && now() - fetching.lastPartAt > MAX_FETCH_PAUSE) {
      giveUp(fetching);
    } else if (fetching != null && fetching.cursor.takeTurn(now())) {
      send(
          fetching.offer.node,
          CopyMessage.newBuilder().setId(fetching.id).setFetch(fetching.cursor.from()));
    }
  }

  /**
   * Of a large ring, an even sample. All tables take the same one, and so share the connections.
   */
  private Stream<Instance> toAsk() {
    List<Instance> all = context.ring().get().instances().stream().filter(this::mayAnswer).toList();
    int count = Math.min(all.size(), MAX_ASKED);
    return IntStream.range(0, count).mapToObj(i -> all.get(i * all.size() / count));
  }

  /** A daemon that the mesh hasn't met may be running, unless its heartbeats have stopped. */
  private boolean mayAnswer(Instance instance) {
    NodeLife node = instance.desc().origin().node();
    return node.known()
        && !node.name().equals(context.self().name())
        && MeshState.gossips(instance.desc().versions())
        && switch (mesh.of(node).state()) {
          case ALIVE, SUSPECT -> true;
          case UNKNOWN -> !instance.health().down();
          case DEAD, LEFT -> false;
        };
  }

  private void giveUp(Fetch fetching) {
    fetch = null;
    fetching.done.completeExceptionally(
        new IllegalStateException(
            fetching.offer.node.name() + " has a later copy than the store, but didn't send it"));
  }

  private void received(NodeLife from, byte[] bytes) {
    CopyMessage message = ProtobufLimit.parse(bytes, CopyMessage.getDefaultInstance());
    switch (message.getKindCase()) {
      case ASK -> offer(from, message.getId());
      case OFFER -> onOffer(message.getId(), new Offer(from, new TableHead(message.getOffer())));
      case FETCH ->
          send(from, CopyMessage.newBuilder().setId(message.getId()).setPart(part(message)));
      case PART -> onPart(from, message.getId(), message.getPart());
      case KIND_NOT_SET -> {} // from a later release
    }
  }

  private void onOffer(long id, Offer offer) {
    Search searching = search;
    if (id == 0) {
      onUnasked.accept(offer.head);
    } else if (searching != null && searching.id == id && searching.answered.add(offer.node)) {
      searching.offers.add(offer);
      tick();
    }
  }

  private CopyPart part(CopyMessage request) {
    Snapshot<V> copy = own.get();
    String from = request.getFetch();
    List<String> rest =
        copy.table().content().stream().filter(id -> id.compareTo(from) >= 0).toList();
    List<Mergeable.Piece<V>> pieces = copy.table().only(rest).pieces(PART);
    return CopyPart.newBuilder()
        .setHead(copy.head().record())
        .setRange(
            TableRange.newBuilder()
                .setFrom(from)
                .setNext(pieces.size() < 2 ? "" : pieces.get(1).value().content().getFirst()))
        .setTable(
            ByteString.copyFrom(
                codec.encode(pieces.isEmpty() ? codec.empty() : pieces.get(0).value())))
        .build();
  }

  private void onPart(NodeLife from, long id, CopyPart part) {
    Fetch fetching = fetch;
    if (fetching == null
        || fetching.id != id
        || !fetching.offer.node.equals(from)
        || !fetching.cursor.from().equals(part.getRange().getFrom())) {
      return;
    }
    TableHead head = fetching.offer.head;
    fetching.table = fetching.table.merge(codec.decode(part.getTable().toByteArray())).value();
    fetching.lastPartAt = now();
    String next = part.getRange().getNext();
    if (!head.record().equals(part.getHead())
        || (next.isEmpty() && !head.describes(TableDigest.of(fetching.table)))) {
      giveUp(fetching);
    } else if (next.isEmpty()) {
      fetch = null;
      fetching.done.complete(new Snapshot<>(head, fetching.table));
    } else {
      fetching.cursor.advance(next, now());
      tick();
    }
  }

  private void send(NodeLife to, CopyMessage.Builder message) {
    courier.send(to, topic, message.build().toByteArray());
  }

  void stop() {
    cancel();
    courier.stopReceiving(topic);
  }

  private long now() {
    return context.world().nanoTime();
  }
}
