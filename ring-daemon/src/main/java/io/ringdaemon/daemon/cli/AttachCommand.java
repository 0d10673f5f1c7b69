package io.ringdaemon.daemon.cli;

import io.ringdaemon.client.internal.HostDialer;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.ShorthandFlags;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.setup.StoreAccessFlags;
import io.ringdaemon.gossip.mesh.peers.Seed;
import io.ringdaemon.gossip.mesh.wire.HostNetwork;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code attach}: a daemon that only observes the rings of other programs. */
@Command(
    name = "attach",
    description = {
      "Show the rings of a Mimir, Loki, Tempo or Cortex cluster",
      "",
      "Joins their gossip or reads their store, registers nothing, and shows all their rings on http://127.0.0.1:7980/"
          + " until Ctrl-C. Nothing changes in the cluster until you forget an instance, or use"
          + " --auto-forget."
    },
    sortOptions = false,
    footer = {
      "",
      "Examples:",
      "  ring-daemon attach loki-1:7946",
      "  ring-daemon attach --cluster-label=mimir dns+mimir-gossip-ring:7946",
      "  ring-daemon attach --auto-forget=distributor dns+mimir-gossip-ring:7946",
      "  ring-daemon attach --store=etcd://10.0.0.1:2379",
      "",
      "Exit codes: 0 stopped cleanly, 1 couldn't start or failed, 2 wrong usage or configuration"
    })
final class AttachCommand extends CliCommand {
  /** Beside a daemon with the default port. */
  private static final int PORT = 7945;

  @Parameters(
      arity = "0..*",
      paramLabel = "SEED",
      description = "Member of the cluster: HOST:PORT, dns+NAME:PORT or dnssrv+NAME.")
  private List<String> seeds = List.of();

  @Option(
      names = "--store",
      paramLabel = "URL",
      description =
          "etcd://HOST:PORT[,...] or consul://HOST:PORT. Finds the rings there, without SEED and gossip.")
  private Optional<String> store = Optional.empty();

  @Option(
      names = "--store-prefix",
      paramLabel = "PREFIX",
      description =
          "Their kvstore.prefix. Repeatable. Default: collectors/, rulers/ and alertmanagers/.")
  private List<String> prefixes = List.of();

  @Mixin private StoreAccessFlags access = new StoreAccessFlags();

  @Option(
      names = "--cluster-label",
      paramLabel = "LABEL",
      defaultValue = "",
      description = "Their memberlist.cluster_label, if they have one.")
  private String label;

  @Option(
      names = "--auto-forget",
      paramLabel = "RING",
      description =
          "Remove instances of this ring that have been unhealthy for 10 minutes, for example of"
              + " distributor. * stands for any text, as in 'loki-*'. Repeatable.")
  private List<String> autoForget = List.of();

  @Option(
      names = "--dry-run",
      description = "With --auto-forget: only log which instances would be removed, and why.")
  private boolean dryRun;

  @Option(
      names = "--bind",
      paramLabel = "HOST:PORT",
      description =
          "Gossip address. The members must be able to connect to it. Default: port 7945 on the"
              + " address that leads to the first member.")
  private Optional<String> bind = Optional.empty();

  @Option(
      names = "--http",
      paramLabel = "HOST:PORT",
      description = "HTTP address. Default: 127.0.0.1:7980.")
  private Optional<String> http = Optional.empty();

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "Data directory. Default: a temporary one.")
  private Optional<String> dataDir = Optional.empty();

  @Option(
      names = "--set",
      paramLabel = "OPTION=VALUE",
      description = "Set any option of the configuration by its path. Repeatable.")
  private List<String> sets = List.of();

  @Override
  public Integer call() {
    if (dataDir.isEmpty()) {
      dataDir = temporary();
    }
    ConfigSources sources = sources();
    return RunCommand.run(() -> sources, false);
  }

  /**
   * A directory for this run. In one that is used again, the peers of another cluster would be
   * remembered, and both clusters would become one.
   */
  private static Optional<String> temporary() {
    try {
      Path directory = Files.createTempDirectory("ring-daemon-");
      for (String name : List.of("", "lock", "peers")) { // deleted in reverse order
        directory.resolve(name).toFile().deleteOnExit();
      }
      return Optional.of(directory.toString());
    } catch (IOException readOnly) {
      return Optional.empty(); // the daemon also runs without
    }
  }

  /** The address from which this host reaches a member. All addresses if no name is known. */
  static String addressTowards(List<String> seeds, HostNetwork network) {
    for (String text : seeds) {
      // A name has no address if it has only SRV records, or isn't there yet.
      for (InetAddress seed :
          Seed.parse(text).map(it -> HostDialer.addresses(it.host())).orElse(List.of())) {
        Optional<InetAddress> found = network.sourceAddress(seed);
        if (found.filter(ip -> !ip.isAnyLocalAddress()).isPresent()) {
          return found.get().getHostAddress();
        }
      }
    }
    return "0.0.0.0";
  }

  private List<String> gossipSettings() {
    require(!seeds.isEmpty(), "Name a member of the cluster (SEED), or its store with --store.");
    require(prefixes.isEmpty() && !access.isAnyGiven(), "The options of a store need --store.");
    List<String> all = new ArrayList<>();
    all.add("memberlist.engine=memberlist");
    all.add("memberlist.allow_insecure=true"); // they don't encrypt by default
    all.add("memberlist.cluster_label=" + quoted(label));
    if (bind.isEmpty()) {
      all.add("memberlist.bind_addr=" + quoted(addressTowards(seeds, HostNetwork.SYSTEM)));
      all.add("memberlist.bind_port=" + PORT);
    }
    return all;
  }

  private List<String> storeSettings(String url) {
    require(
        seeds.isEmpty() && bind.isEmpty() && label.isEmpty(),
        "--store uses no gossip: leave out SEED, --bind and --cluster-label.");
    List<String> all = new ArrayList<>();
    access.settings(url).forEach(setting -> all.add("discovery.kvstore." + setting));
    if (!prefixes.isEmpty()) { // as with init, "loki" means "loki/"
      all.add(
          "discovery.prefixes="
              + prefixes.stream()
                  .map(prefix -> quoted(prefix.replaceFirst("\\p{Alnum}$", "$0/")))
                  .toList());
    }
    return all;
  }

  private static String quoted(String text) {
    return "'" + text.replace("'", "''") + "'";
  }

  private static void require(boolean met, String otherwise) {
    if (!met) {
      throw new CommandFailure(ExitCode.USAGE, otherwise);
    }
  }

  private ConfigSources sources() {
    List<String> all = new ArrayList<>(List.of("discover_rings=true"));
    all.addAll(store.map(this::storeSettings).orElseGet(this::gossipSettings));
    if (!autoForget.isEmpty()) {
      all.add("auto_forget_discovered=['" + String.join("', '", autoForget) + "']");
    }
    all.add("auto_forget_dry_run=" + dryRun);
    all.addAll(sets);
    ShorthandFlags flags =
        new ShorthandFlags(Optional.empty(), bind, Optional.empty(), seeds, http, dataDir);
    return new ConfigSources(Optional.empty(), false, all, flags);
  }
}
