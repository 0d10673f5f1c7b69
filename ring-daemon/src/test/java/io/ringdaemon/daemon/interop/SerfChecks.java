package io.ringdaemon.daemon.interop;

import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Two daemons and two real Serf agents in one gossip cluster. */
final class SerfChecks implements AutoCloseable {
  private static final Duration START = Duration.ofMinutes(2);

  private final Interop interop;
  private final Path folder;
  private final Cluster cluster;

  SerfChecks(Interop interop, Path folder) {
    this.interop = interop;
    this.folder = folder;
    this.cluster = new Cluster(folder);
  }

  void make() throws Exception {
    try (SerfAgent first = new SerfAgent("serf-1", folder, 0)) {
      DaemonProcess a = daemon("ring-1", first.port);
      DaemonProcess b = daemon("ring-2", a.gossipPort);
      try (SerfAgent second = new SerfAgent("serf-2", folder, b.gossipPort)) {
        interop.check("serf", "all see each other", () -> meet(List.of(first, second)));
        interop.check("serf", "events of Serf are ignored", () -> ignored(first, second));
      }
      interop.check("serf", "a killed agent is dead for the daemons", () -> dead("serf-2"));
      b.kill();
      interop.check("serf", "a killed daemon has failed for Serf", () -> failed(first, b));
    }
  }

  private DaemonProcess daemon(String name, int seed) throws IOException {
    return cluster.add(
        name,
        DaemonProcess.freePort(),
        List.of(
            "--set=memberlist.engine=memberlist",
            "--set=memberlist.transport=udp",
            "--set=memberlist.cluster_label=",
            "--join=127.0.0.1:" + seed));
  }

  private String meet(List<SerfAgent> agents) {
    cluster.until(
        START,
        "the agents list both daemons, and the daemons both agents",
        () -> {
          for (DaemonProcess node : cluster.nodes) {
            Map<String, String> states = states(node);
            for (SerfAgent agent : agents) {
              if (!agent.reported("Join", node.name)) {
                return false;
              }
            }
            if (!"alive".equals(states.get("serf-1")) || !"alive".equals(states.get("serf-2"))) {
              return false;
            }
          }
          return true;
        });
    return "";
  }

  private static Map<String, String> states(DaemonProcess node) throws InterruptedException {
    Map<String, String> states = new TreeMap<>();
    node.json("/api/v1/members")
        .path("members")
        .forEach(member ->
            states.put(member.path("name").asString(""), member.path("status").asString("")));
    return states;
  }

  private String ignored(SerfAgent first, SerfAgent second) throws Exception {
    // Serf sends an event to a few random members, and relies on them to pass it on. Daemons don't,
    // so a single event may miss the other agent.
    cluster.until(
        START,
        "an event reaches the other agent",
        () -> {
          first.run("event", "-coalesce=false", "deploy", "1.2.3");
          return second.log().contains("deploy");
        });
    for (DaemonProcess node : cluster.nodes) {
      double malformed =
          node.metric("ring_daemon_gossip_malformed_messages_total")
              + node.metric("ring_daemon_mesh_dropped_frames_total{reason=\"malformed\"");
      if (malformed > 0) {
        throw new AssertionError(node.name + " counted " + malformed + " malformed messages");
      }
    }
    for (SerfAgent agent : List.of(first, second)) {
      if (agent.log().contains("unknown type")) {
        throw new AssertionError("Serf gets messages that it doesn't know:\n" + agent.log());
      }
    }
    return "";
  }

  private String dead(String member) {
    Duration took =
        cluster.until(
            START,
            member + " is dead",
            () -> {
              for (DaemonProcess node : cluster.nodes) {
                if (!"down".equals(states(node).get(member))) {
                  return false;
                }
              }
              return true;
            });
    return "after " + took.toSeconds() + " s";
  }

  private String failed(SerfAgent agent, DaemonProcess killed) {
    Duration took =
        cluster.until(START, "it has failed", () -> agent.reported("Failed", killed.name));
    return "after " + took.toSeconds() + " s";
  }

  @Override
  public void close() {
    cluster.close();
  }
}
