package io.ringdaemon.daemon.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringdaemon.daemon.node.OtherDaemons;
import io.ringdaemon.daemon.runtime.HostTable.Absence;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.kv.MalformedValueException;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares the absent hosts of a {@link HostTable} with those of peers, when they meet, and spreads
 * the news of a Forget. The hosts that run need no exchange, because the mesh knows them.
 *
 * <p>Confined to the loop. <b>Bounds:</b> about {@value #PEERS} peers for each occasion, however
 * large the cluster is. Nothing is sent at rest.
 */
final class HostExchange {
  private static final String ASK = "hosts-ask";
  private static final String ANSWER = "hosts-answer";
  private static final String NEWS = "hosts-news";
  private static final int PEERS = 8;

  /** A daemon answers only once it has started, and tells of its saved hosts after its search. */
  private static final List<Duration> QUESTIONS =
      List.of(Duration.ofSeconds(2), HostTable.SEARCH.plusSeconds(3));

  private final World world;
  private final OtherDaemons others;
  private final HostTable table;
  private final long savedAt;
  private final Runnable changed;
  private final Set<NodeLife> asked = new HashSet<>(); // until their last question

  /** {@code savedAt}: when the saved rows of the table were written, in Unix milliseconds. */
  HostExchange(World world, OtherDaemons others, HostTable table, long savedAt, Runnable changed) {
    this.world = world;
    this.others = others;
    this.table = table;
    this.savedAt = savedAt;
    this.changed = changed;
    others
        .courier()
        .receive(ASK, (from, any) -> others.courier().send(from, ANSWER, encode(table.toShare())));
    others.courier().receive(ANSWER, (from, message) -> onAnswer(from, decode(message)));
    others.courier().receive(NEWS, (from, message) -> tell(merge(decode(message))));
  }

  /** A peer is new or back. All daemons see that, so in a large cluster only some ask it. */
  void onMet(NodeLife peer, int peers) {
    if (asked.size() < PEERS
        && world.chance().nextInt(Math.max(1, peers)) < PEERS
        && asked.add(peer)) {
      QUESTIONS.forEach(
          delay -> world.loop().after(delay, () -> others.courier().send(peer, ASK, new byte[0])));
      world.loop().after(QUESTIONS.getLast(), () -> asked.remove(peer));
    }
  }

  /** Each peer for which these rows are news tells them on. */
  void tell(List<Absence> news) {
    if (!news.isEmpty()) {
      List<Peer> running = new ArrayList<>(others.running());
      Collections.shuffle(running, world.chance());
      byte[] message = encode(news);
      running.stream().limit(PEERS).forEach(it -> others.courier().send(it.id(), NEWS, message));
    }
  }

  private void onAnswer(NodeLife from, List<Absence> theirs) {
    if (from.life() < savedAt) {
      table.dropSavedExcept(theirs.stream().map(it -> it.row().name()).collect(Collectors.toSet()));
    }
    var _ = merge(theirs);
  }

  /** Returns those that were news. */
  private List<Absence> merge(List<Absence> theirs) {
    List<Absence> news = theirs.stream().filter(table::merge).toList();
    changed.run();
    return news;
  }

  private static byte[] encode(List<Absence> absent) {
    return absent.stream()
        .map(it -> it.age().toSeconds() + " " + it.row().line())
        .collect(Collectors.joining("\n"))
        .getBytes(UTF_8);
  }

  private static List<Absence> decode(byte[] message) {
    return new String(message, UTF_8)
        .lines()
        .limit(HostTable.MAX_ROWS)
        .map(HostExchange::absence)
        .toList();
  }

  private static Absence absence(String line) {
    String[] words = line.split(" ", 2);
    if (words.length < 2 || !words[0].matches("\\d{1,9}")) {
      throw new MalformedValueException("the row of a host has no age");
    }
    return new Absence(HostRow.parse(words[1]), Duration.ofSeconds(Long.parseLong(words[0])));
  }
}
