package io.ringdaemon.daemon.assembly;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.gossip.mesh.PeerState;
import io.ringdaemon.gossip.mesh.security.KeyRing;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Names the hosts that {@code ring-daemon rotate} still has to run on. A node is halfway while its
 * file of keys marks one as the next. It then exchanges fingerprints with its peers
 * (docs/dev/formats.md, "Rotation"). Nothing is sent while no node is halfway.
 *
 * <p>A host counts as lacking the new secrets until it has answered. So does a voter that has shut
 * down or that this node has never met, because the cluster needs it back.
 *
 * <p><b>Threading:</b> confined to the loop, except {@link #alerts}. <b>Bounds:</b> one report for
 * each peer; {@link Mesh#MAX_SMALL_CLUSTER} questions in each round.
 */
final class RotationWatch {
  private static final String TOPIC = "keys";
  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final String QUESTION = "?";
  private static final String ANSWER = "!";
  private static final String MESSAGE = "[?!] (-|\\p{XDigit}{8})( \\p{XDigit}{8}){1,16}";
  private static final int MAX_NAMES = 10;

  /** Fingerprints of a node's keys. {@code next}: the new one, while the node is halfway. */
  record Report(Optional<String> next, List<String> keys) {
    boolean halfway() {
      return next.isPresent();
    }

    private byte[] encode(String kind) {
      return (kind + " " + next.orElse("-") + " " + String.join(" ", keys)).getBytes(US_ASCII);
    }
  }

  /** For a host that hasn't answered: it is down, or wasn't asked yet. */
  private static final Report SILENT = new Report(Optional.empty(), List.of());

  private final Mesh mesh;
  private final Courier courier;
  private final Supplier<Optional<KeyRing>> keys;
  private final Supplier<List<VoterStatus>> voters;
  private final Map<NodeLife, Report> reports = new HashMap<>();
  private int position; // in the list of peers, where the next round begins
  private volatile List<String> alerts = List.of();

  RotationWatch(
      World world,
      Mesh mesh,
      Courier courier,
      Supplier<Optional<KeyRing>> keys,
      Supplier<List<VoterStatus>> voters) {
    this.mesh = mesh;
    this.courier = courier;
    this.keys = keys;
    this.voters = voters;
    courier.receive(TOPIC, this::received);
    var _ = PeriodicTask.startOnBeat(world.loop(), INTERVAL, this::round); // ends with the loop
  }

  /** Any thread. */
  List<String> alerts() {
    return alerts;
  }

  private Report own() {
    return keys.get().map(ring -> new Report(ring.next(), ring.fingerprints())).orElse(SILENT);
  }

  private void round() {
    Report own = own();
    if (!own.halfway()) {
      reports.values().removeIf(report -> !report.halfway());
    }
    if (!own.halfway() && reports.isEmpty()) {
      alerts = List.of();
      return;
    }
    List<Peer> present = presentPeers();
    reports.keySet().retainAll(present.stream().map(Peer::id).collect(Collectors.toSet()));
    List<NodeLife> peers =
        present.stream()
            .map(Peer::id)
            .filter(id -> own.halfway() || reports.containsKey(id))
            .toList();
    Map<String, Report> byName = new HashMap<>();
    absentVoters(present).forEach(voter -> byName.put(voter, SILENT));
    peers.forEach(peer -> byName.put(peer.name(), reports.getOrDefault(peer, SILENT)));
    alerts = alerts(mesh.self().id().name(), own, byName);
    for (int i = 0; i < Math.min(peers.size(), Mesh.MAX_SMALL_CLUSTER); i++) {
      position = (position + 1) % peers.size();
      courier.send(peers.get(position), TOPIC, own.encode(QUESTION));
    }
  }

  /** The latest process of each name, unless it has left. */
  private List<Peer> presentPeers() {
    Map<String, Peer> latest = new TreeMap<>();
    mesh.peers().forEach(peer -> latest.put(peer.id().name(), peer));
    latest.remove(mesh.self().id().name());
    return latest.values().stream().filter(peer -> peer.state() != PeerState.LEFT).toList();
  }

  /** Their names, or their addresses if they haven't answered since this node's start. */
  private List<String> absentVoters(List<Peer> peers) {
    Set<String> present = new HashSet<>(); // names and addresses
    for (Peer peer : Stream.concat(Stream.of(mesh.self()), peers.stream()).toList()) {
      present.add(peer.id().name());
      present.add(peer.address());
    }
    return voters.get().stream()
        .filter(voter -> !present.contains(voter.address()) && !present.contains(voter.node()))
        .map(voter -> voter.node().isEmpty() ? voter.address() : voter.node())
        .toList();
  }

  private void received(NodeLife from, byte[] message) {
    String text = new String(message, US_ASCII);
    if (!text.matches(MESSAGE) || reports.size() > Mesh.MAX_MEMBERS) {
      return;
    }
    List<String> words = List.of(text.split(" ", -1));
    Optional<String> next = Optional.of(words.get(1)).filter(word -> !word.equals("-"));
    reports.put(from, new Report(next, words.subList(2, words.size())));
    if (words.get(0).equals(QUESTION)) {
      courier.send(from, TOPIC, own().encode(ANSWER));
    }
  }

  /** The next step of the rotation, and where to take it. */
  static List<String> alerts(String self, Report own, Map<String, Report> peers) {
    Map<String, Report> all = new TreeMap<>(peers);
    all.put(self, own);
    Set<String> newKeys =
        all.values().stream().flatMap(it -> it.next().stream()).collect(Collectors.toSet());
    if (newKeys.isEmpty()) {
      return List.of();
    }
    if (newKeys.size() > 1) {
      String sets =
          newKeys.stream()
              .map(key -> "one on " + names(all, report -> report.next().equals(Optional.of(key))))
              .sorted()
              .limit(MAX_NAMES)
              .collect(Collectors.joining("; "));
      return List.of(
          "There are %s sets of new secrets, because the rotation was begun more than once: %s. Choose one host, and repeat \"ring-daemon rotate --begin\" there to see its token. On all others, run: ring-daemon rotate --accept"
              .formatted(newKeys.size() == 2 ? "two" : newKeys.size(), sets));
    }
    String lacking = names(all, report -> !report.keys().containsAll(newKeys));
    return List.of(
        lacking.isEmpty()
            ? "The old secrets still work on %s. There, run: ring-daemon rotate --finish"
                .formatted(names(all, Report::halfway))
            : "The secrets are being replaced, and the new ones are missing on %s. There, run: ring-daemon rotate --accept"
                .formatted(lacking));
  }

  private static String names(Map<String, Report> all, Predicate<Report> chosen) {
    List<String> names =
        all.entrySet().stream()
            .filter(entry -> chosen.test(entry.getValue()))
            .map(Map.Entry::getKey)
            .toList();
    return names.stream().limit(MAX_NAMES).collect(Collectors.joining(", "))
        + (names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "");
  }
}
