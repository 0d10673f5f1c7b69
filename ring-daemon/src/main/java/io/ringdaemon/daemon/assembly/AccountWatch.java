package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.ServerConfig;
import io.ringdaemon.gossip.mesh.Mesh;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.node.Courier;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.time.PeriodicTask;
import io.ringdaemon.time.World;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Accounts;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Finds hosts that undo the separation of teams. Each daemon has all data, but its own accounts, so
 * one host with anonymous readers shows everything.
 *
 * <p>Daemons only ask each other while one of them has limited accounts.
 *
 * <p><b>Threading:</b> confined to the loop, except {@link #summary}. <b>Bounds:</b> one report for
 * each peer; {@link #MAX_ASKED} questions in each round.
 */
final class AccountWatch {
  private static final String TOPIC = "accounts";
  private static final Duration INTERVAL = Duration.ofSeconds(3);
  private static final int MAX_ASKED = 5;
  private static final String QUESTION = "?";

  /** {@code open}: whether anybody can read without a token. */
  record Report(boolean hasLimited, boolean open) {
    static Report of(Accounts accounts, ServerConfig server) {
      return new Report(
          accounts.hasLimited(),
          !accounts.needed() || accounts.anonymousMayRead() || server.httpBesideHttps());
    }

    /** A message is "?" or "!", followed by these flags. */
    private String encode() {
      return (hasLimited ? " limited" : "") + (open ? " open" : "");
    }

    private static Report decode(String message) {
      List<String> flags = List.of(message.split(" "));
      return new Report(flags.contains("limited"), flags.contains("open"));
    }

    private boolean separatesTeams() {
      return hasLimited && !open;
    }
  }

  private final Mesh mesh;
  private final Courier courier;
  private final Supplier<Report> own;
  private final Map<NodeLife, Report> reports = new HashMap<>();
  private int position; // in the list of peers, where the next round begins
  private volatile List<Finding> findings = List.of();

  AccountWatch(World world, Mesh mesh, Courier courier, Supplier<Report> own) {
    this.mesh = mesh;
    this.courier = courier;
    this.own = own;
    this.position = world.chance().nextInt(Mesh.MAX_MEMBERS);
    courier.receive(TOPIC, this::received);
    var _ = PeriodicTask.startOnBeat(world.loop(), INTERVAL, this::round); // ends with the loop
  }

  /** Any thread. */
  Optional<Feature.Summary> summary() {
    return Optional.of(findings)
        .filter(all -> !all.isEmpty())
        .map(all -> new Feature.Summary("Accounts", "/docs/security.md", all));
  }

  /** Whether a new host must not let anybody read without a token. */
  boolean readersSignIn() {
    return isShared() || !own.get().open;
  }

  private boolean isShared() {
    return own.get().hasLimited || reports.values().stream().anyMatch(Report::hasLimited);
  }

  private void round() {
    if (!isShared()) {
      reports.clear();
      findings = List.of();
      return;
    }
    List<NodeLife> peers =
        mesh.peers().stream().filter(peer -> peer.state().reachable()).map(Peer::id).toList();
    reports.keySet().retainAll(Set.copyOf(peers));
    for (int i = 0; i < Math.min(peers.size(), MAX_ASKED); i++) {
      position = (position + 1) % peers.size();
      send(peers.get(position), QUESTION);
    }
    Map<String, Report> hosts = new TreeMap<>();
    reports.forEach((peer, report) -> hosts.put(peer.name(), report));
    hosts.put(mesh.self().id().name(), own.get());
    findings = findings(hosts);
  }

  private void send(NodeLife to, String kind) {
    String text = kind + own.get().encode();
    courier.send(to, TOPIC, text.getBytes(StandardCharsets.US_ASCII));
  }

  private void received(NodeLife from, byte[] message) {
    String text = new String(message, StandardCharsets.US_ASCII);
    if (reports.size() <= Mesh.MAX_MEMBERS) {
      reports.put(from, Report.decode(text));
    }
    if (text.startsWith(QUESTION)) {
      send(from, "!");
    }
  }

  /** If all hosts are open, that is a choice, of which "config check" warns. */
  private static List<Finding> findings(Map<String, Report> hosts) {
    List<Finding> found = new ArrayList<>();
    List<String> open = names(hosts, Report::open);
    if (!open.isEmpty() && hosts.values().stream().anyMatch(Report::separatesTeams)) {
      found.add(
          new Finding(
              ProblemCode.SETTINGS_DIFFER,
              Finding.Level.WARNING,
              "anonymous readers",
              "Other hosts keep teams apart, but anonymous readers are allowed on %s."
                  .formatted(Wording.names(open)),
              "There, the names and keys of all teams can be read without a token.",
              "Give those hosts the server.auth_file of the others, without \"reader anonymous\", and remove server.http_beside_https."));
    }
    List<String> lacking = names(hosts, report -> !report.hasLimited);
    if (!lacking.isEmpty() && lacking.size() < hosts.size()) {
      found.add(
          Finding.notice(
              ProblemCode.SETTINGS_DIFFER,
              "Other hosts have limited accounts, but there are none on %s."
                  .formatted(Wording.names(lacking)),
              "The teams' tokens don't work there.",
              "If teams use those hosts, copy their lines of server.auth_file."));
    }
    return found;
  }

  private static List<String> names(Map<String, Report> hosts, Predicate<Report> chosen) {
    return hosts.entrySet().stream()
        .filter(host -> chosen.test(host.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }
}
