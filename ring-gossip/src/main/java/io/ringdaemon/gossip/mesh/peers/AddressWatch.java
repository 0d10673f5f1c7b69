package io.ringdaemon.gossip.mesh.peers;

import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.AdvertiseAddress;
import io.ringdaemon.gossip.mesh.wire.HostNetwork;
import io.ringdaemon.gossip.mesh.wire.NetworkServices;
import io.ringdaemon.gossip.mesh.wire.TaskRunner;
import io.ringdaemon.time.World;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Checks whether the address that this node advertises is still right. The network may have come up
 * after the start, or the host may have a new address. An address that was chosen by route is given
 * up for a better one. A configured one is reported. If it is a name that the node follows, it is
 * given up once several lookups in a row agree on other addresses.
 *
 * <p><b>Threading:</b> confined to the loop, except the {@code watch} methods, which may block and
 * are called before the mesh starts.
 */
final class AddressWatch {
  private static final long INTERVAL = Duration.ofSeconds(5).toNanos();

  /** While name servers don't answer, lookups must not pile up on the threads for blocking work. */
  private static final long MAX_WAIT = Duration.ofMinutes(1).toNanos();

  /** Name servers can disagree while their caches expire, so one answer isn't enough. */
  private static final int AGREEING_LOOKUPS = 3;

  private static final String PROBLEM = "own address";

  /** What is wrong with the address, and whether a new start of the mesh repairs it. */
  private record Finding(String text, boolean outdated) {}

  private final World world;
  private final HostNetwork network;
  private final NetworkServices services;
  private final TaskRunner tasks;
  private final Problems problems;
  private final CompletableFuture<String> outdated = new CompletableFuture<>();
  private volatile Optional<Function<List<Address>, Optional<Finding>>> rule = Optional.empty();
  private volatile boolean followsName;
  private Optional<Finding> lastFinding = Optional.empty();
  private int agreeing; // checks in a row that ended with lastFinding
  private long lastCheck;
  private boolean checking; // the last check has no result yet
  private boolean inDoubt; // until a check finds nothing wrong

  AddressWatch(
      World world,
      HostNetwork network,
      NetworkServices services,
      TaskRunner tasks,
      Problems problems) {
    this.world = world;
    this.network = network;
    this.services = services;
    this.tasks = tasks;
    this.problems = problems;
    this.lastCheck = world.nanoTime();
  }

  /** Completes on the loop, with the reason, when there is a better address than the chosen one. */
  CompletionStage<String> outdated() {
    return outdated;
  }

  /** The address was chosen by route. */
  void watchChosen(InetAddress bound, AdvertiseAddress.Chosen chosen) {
    rule =
        Optional.of(seeds ->
            AdvertiseAddress.better(chosen, bound, seeds, network)
                .map(better ->
                    new Finding(
                        "this node advertises %s, but should use %s, %s"
                            .formatted(
                                chosen.ip().getHostAddress(),
                                better.ip().getHostAddress(),
                                better.why()),
                        true))
                .or(() -> missing(chosen.ip())));
  }

  /** The node advertises the address that it listens on. */
  void watchBound(InetAddress bound) {
    if (!bound.isLoopbackAddress() && network.has(bound)) {
      rule = Optional.of(seeds -> missing(bound));
    }
  }

  /** The node advertises the address that {@code host} had at the start. */
  void watchConfigured(String host, InetAddress ip, boolean follow) {
    if (Address.literal(host, 1).isPresent()) {
      watchBound(ip);
    } else {
      followsName = follow;
      rule = Optional.of(seeds -> renamed(host, ip));
    }
  }

  private Optional<Finding> missing(InetAddress ip) {
    return network.has(ip) || ip.isLoopbackAddress()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                ("this host no longer has the address %s, which the node advertises, or its link is down:"
                        + " restore it, or restart the daemon")
                    .formatted(ip.getHostAddress()),
                false));
  }

  private Optional<Finding> renamed(String host, InetAddress ip) {
    List<InetAddress> found;
    try {
      found = List.of(services.lookup(host));
    } catch (UnknownHostException unknown) {
      return Optional.empty();
    }
    if (found.contains(ip)) {
      return Optional.empty();
    }
    String text =
        "%s no longer resolves to %s, which this node advertises"
            .formatted(host, ip.getHostAddress());
    if (!followsName) {
      return Optional.of(new Finding(text + ": restart the daemon", false));
    }
    List<String> others = found.stream().map(InetAddress::getHostAddress).sorted().toList();
    return Optional.of(
        new Finding(
            text + ", but to " + String.join(", ", others),
            found.stream().allMatch(other -> canReplace(ip, other))));
  }

  /** Some name servers answer with 0.0.0.0 or 127.0.0.1 for a name that they lack or block. */
  private static boolean canReplace(InetAddress ip, InetAddress other) {
    return Address.of(other, 1).dialable()
        && (ip.isLoopbackAddress() || !other.isLoopbackAddress());
  }

  /** Makes it check the address although there are peers: they may not reach this node. */
  void doubt() {
    inDoubt = true;
  }

  /**
   * Must be called regularly. An address that peers reach is right, whatever the routes say. But a
   * name is always followed: peers find a voter by its name, even if the old address still works.
   */
  void check(boolean reached, List<Address> seeds) {
    if (reached && !inDoubt && !followsName) {
      problems.solved(PROBLEM);
    } else if (rule.isPresent()
        && world.nanoTime() - lastCheck >= (checking ? MAX_WAIT : INTERVAL)) {
      lastCheck = world.nanoTime();
      checking = true;
      tasks.offLoop(() -> {
        Optional<Finding> finding = rule.flatMap(it -> it.apply(seeds));
        world.loop().execute(() -> onResult(finding));
      });
    }
  }

  private void onResult(Optional<Finding> finding) {
    checking = false;
    agreeing = finding.equals(lastFinding) ? agreeing + 1 : 1;
    lastFinding = finding;
    finding.ifPresentOrElse(this::report, this::confirm);
  }

  private void confirm() {
    inDoubt = false;
    problems.solved(PROBLEM);
  }

  private void report(Finding finding) {
    if (finding.outdated() && (!followsName || agreeing >= AGREEING_LOOKUPS)) {
      outdated.complete(finding.text());
    } else {
      problems.report(PROBLEM, finding.text());
    }
  }
}
