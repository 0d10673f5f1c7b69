package io.ringdaemon.daemon.runtime;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ringdaemon.daemon.node.OtherDaemons;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.member.Gaps;
import io.ringdaemon.member.History;
import io.ringdaemon.member.History.Excerpt;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Gets from peers the events that this daemon has missed, and spreads those that say who asked for
 * a change (docs/dev/formats.md, "Events of rings").
 *
 * <p>A daemon asks when a gap of its history ends, as after its start, and when a peer becomes
 * reachable. It asks one peer at a time, so that only the first answer is large. A daemon that
 * learns of a request tells it on, once.
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> each occasion involves about {@value
 * #PEERS} peers, however large the cluster is. Nothing is sent at rest.
 */
final class HistoryExchange {
  private static final String ASK = "events-ask";
  private static final String ANSWER = "events-answer";
  private static final String TELL = "events-tell";
  private static final int PEERS = 8;
  private static final int MAX_ATTEMPTS = 3;
  private static final int MAX_MESSAGE = 512 << 10;
  private static final Duration PAUSE = Duration.ofSeconds(2);

  private final World world;
  private final OtherDaemons others;
  private final Map<String, History> histories;

  /** The peers that owe an answer, next first, and how often each was asked. */
  private final SequencedMap<NodeLife, Integer> due = new LinkedHashMap<>();

  private final Set<String> untold = new LinkedHashSet<>(); // rings with a new request
  private boolean choosesPeers; // before the next question
  private boolean isAsking; // a timer runs

  /** {@code histories}: by ring. The caller keeps it up to date. */
  HistoryExchange(World world, OtherDaemons others, Map<String, History> histories) {
    this.world = world;
    this.others = others;
    this.histories = histories;
    others.courier().receive(ASK, this::onQuestion);
    others.courier().receive(TELL, (from, message) -> merge(decode(message)));
    others
        .courier()
        .receive(
            ANSWER,
            (from, message) -> {
              due.remove(from);
              merge(decode(message));
            });
  }

  void onGap() {
    choosesPeers = true;
    askSoon();
  }

  /** All daemons see a peer return, so in a large cluster only some of them ask it. */
  void onPeer(Peer peer) {
    if (peer.state() == PeerState.ALIVE
        && !Mesh.isOtherProgram(peer.id())
        && due.size() < PEERS
        && world.chance().nextInt(Math.max(1, others.peers().get().size())) < PEERS) {
      due.put(peer.id(), 0);
      askSoon();
    }
  }

  private void askSoon() {
    if (!isAsking) {
      isAsking = true;
      world.loop().after(PAUSE, this::askNext);
    }
  }

  private void askNext() {
    isAsking = false;
    if (choosesPeers) {
      choosesPeers = false;
      due.clear();
      somePeers().forEach(it -> due.put(it, 0));
    }
    Map.Entry<NodeLife, Integer> next = due.pollFirstEntry();
    if (next == null) {
      return;
    }
    if (next.getValue() + 1 < MAX_ATTEMPTS) {
      due.putLast(next.getKey(), next.getValue() + 1);
    }
    byte[] question =
        encode(excerpts(any -> true, it -> new Excerpt(requests(it).events(), it.gaps())));
    others.courier().send(next.getKey(), ASK, question);
    askSoon();
  }

  /** The gaps in a question say what is wanted. They aren't those of the events beside them. */
  private void onQuestion(NodeLife from, byte[] message) {
    Map<String, Excerpt> question = decode(message);
    Map<String, Excerpt> answer = new LinkedHashMap<>();
    question.forEach((ring, asked) -> {
      History history = histories.get(ring);
      if (history != null) {
        answer.put(ring, history.excerpt(asked.gaps(), world.now()));
        history.mergeFromPeer(new Excerpt(asked.events(), Gaps.ALWAYS), world.now());
      }
    });
    others.courier().send(from, ANSWER, encode(answer));
  }

  /** The requests of one task of the loop share a message. */
  void onRequest(String ring) {
    if (untold.isEmpty()) {
      world.loop().execute(this::tell);
    }
    untold.add(ring);
  }

  private void tell() {
    byte[] message = encode(excerpts(untold::contains, this::requests));
    untold.clear();
    somePeers().forEach(it -> others.courier().send(it, TELL, message));
  }

  private Excerpt requests(History history) {
    return history.excerpt(Gaps.NONE, world.now());
  }

  private Map<String, Excerpt> excerpts(Predicate<String> rings, Function<History, Excerpt> part) {
    Map<String, Excerpt> excerpts = new LinkedHashMap<>();
    histories.forEach((ring, history) -> {
      if (rings.test(ring)) {
        excerpts.put(ring, part.apply(history));
      }
    });
    return excerpts;
  }

  private void merge(Map<String, Excerpt> rings) {
    rings.forEach((ring, excerpt) -> {
      History history = histories.get(ring);
      if (history != null) {
        history.mergeFromPeer(excerpt, world.now());
      }
    });
  }

  private List<NodeLife> somePeers() {
    List<Peer> running = new ArrayList<>(others.running());
    Collections.shuffle(running, world.chance());
    return running.stream().limit(PEERS).map(Peer::id).toList();
  }

  private static byte[] encode(Map<String, Excerpt> rings) {
    return String.join("\n", HistoryCodec.encode(rings, MAX_MESSAGE)).getBytes(US_ASCII);
  }

  private static Map<String, Excerpt> decode(byte[] message) {
    return HistoryCodec.decode(new String(message, US_ASCII).lines().toList());
  }
}
