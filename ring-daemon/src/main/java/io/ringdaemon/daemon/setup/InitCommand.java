package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.ConfigException;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.HostName;
import io.ringdaemon.daemon.config.NewAddress;
import io.ringdaemon.daemon.config.TemporaryAddresses;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.gossip.mesh.security.SecretFileException;
import io.ringdaemon.gossip.mesh.wire.Address;
import io.ringdaemon.gossip.mesh.wire.HostNetwork;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code init}: sets this host up as the first of a cluster, or as a further one. */
@Command(
    name = "init",
    customSynopsis = {
      "ring-daemon init --hosts=HOST,... | --store=URL | --join [OPTIONS]",
      "       ring-daemon init --keep | --print-token | --renew-certificate [OPTIONS]"
    },
    description = {
      "Set up a protected cluster, or join one",
      "",
      "Writes the configuration, a key for gossip and accounts for HTTP, and restarts the service."
          + " Use --hosts on the first host, or --store if you run etcd or Consul: it prints a token. Use --join on the others. If it fails,"
          + " the host stays as it was. It can be repeated, also with more or fewer --hosts, and keeps what it isn't told to change."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon init --hosts=10.0.0.5,10.0.0.6,10.0.0.7",
      "  ring-daemon init --store=etcd://10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379",
      "  ring-daemon init --join",
      "  ssh root@10.0.0.5 ring-daemon init --print-token | ring-daemon init --join",
      "",
      "Exit codes: 0 success, 1 couldn't set up or join, 2 wrong usage or token"
    })
public final class InitCommand extends CliCommand {
  private static final int HTTP_PORT = 7980;
  private static final Duration MAX_WAIT = Duration.ofHours(24);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);

  @Option(
      names = "--hosts",
      paramLabel = "HOST,...",
      split = ",",
      hideParamSyntax = true,
      description =
          "Begin a cluster of these hosts, this one among them. Each is HOST or HOST:PORT. Of three or more, the first three vote.")
  private List<String> hosts = List.of();

  @Option(
      names = "--join",
      description = "Join a cluster. Asks for its token, or reads standard input.")
  private boolean join;

  @Option(names = "--print-token", description = "Print the cluster's token, and nothing else.")
  private boolean printToken;

  @Option(
      names = "--renew-certificate",
      description = "Make a new certificate for HTTPS. The daemon uses it without a restart.")
  private boolean renewCertificate;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = "With --join: keep trying this long while no other host answers.")
  private Optional<String> wait = Optional.empty();

  @Option(
      names = "--witness",
      negatable = true,
      description = "This host only votes: it never leads and owns no keys.")
  private Optional<Boolean> witness = Optional.empty();

  @Option(
      names = "--open-pages",
      negatable = true,
      description =
          "Serve pages and API to other hosts, with HTTPS and only to those who sign in. On the first host, also on hosts that join.")
  private Optional<Boolean> openPages = Optional.empty();

  @Option(
      names = "--node-name",
      paramLabel = "NAME",
      description = "Name of this node. Default: the host name.")
  private Optional<String> nodeName = Optional.empty();

  @Option(
      names = "--address",
      paramLabel = "HOST[:PORT]",
      description =
          "This host's gossip address, or its public one behind NAT. Default: the one of --hosts that it has, or the one that reaches them.")
  private Optional<String> address = Optional.empty();

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Write to this directory, without root and systemd, and print how to start the daemon.")
  private Optional<Path> dir = Optional.empty();

  @Option(
      names = "--http-port",
      paramLabel = "PORT",
      description = "With --dir: the HTTP port. Default: 7980.")
  private Optional<Integer> httpPort = Optional.empty();

  @Option(
      names = "--force",
      description = "Replace edited files, or leave this host's cluster for another.")
  private boolean force;

  @Option(names = "--keep", description = "Stay in this host's cluster, without --hosts or --join.")
  private boolean keep;

  @Mixin private StoreFlags store = new StoreFlags();

  /** Only to refuse them without showing them. */
  @Parameters(hidden = true)
  private List<String> arguments = List.of();

  /** As given, and completed from the host's file. */
  private HostOptions host = HostOptions.NONE;

  /** Whether all of them are as the file has them, and its edits may stay. */
  private boolean keepsAll;

  @Override
  public Integer call() {
    checkUsage();
    Installation installation = Installation.of(dir);
    try {
      if (printToken) {
        new SetupFiles(installation).requireSetUp();
        out().println(NodeSetup.freshToken(installation.dir()).text());
      } else if (renewCertificate) {
        Interruption.guard(err(), interruption -> renewCertificate(installation));
      } else {
        setUp(installation);
      }
    } catch (IOException failed) {
      throw new CommandFailure(ExitCode.NO, "Can't set up this host: " + DataDir.text(failed));
    } catch (SecretFileException unusable) {
      throw new CommandFailure(ExitCode.NO, "Can't set up this host: " + unusable.getMessage());
    }
    out().flush();
    return ExitCode.OK;
  }

  private void checkUsage() {
    require(
        arguments.isEmpty(),
        "init takes no arguments. Give the token on standard input, where other users can't see it, and separate --hosts with commas.");
    require(
        Stream.of(
                    !hosts.isEmpty(),
                    store.hasUrl() && !join,
                    join,
                    printToken,
                    renewCertificate,
                    isKeepAlone())
                .filter(given -> given)
                .count()
            == 1,
        "Use one of --hosts or --store (on the first host), --join (on the others), --print-token and --renew-certificate.");
    require(
        !store.isAnyGiven() || store.hasUrl() || join,
        "The options for a store need --store or --join.");
    require(wait.isEmpty() || join, "--wait needs --join.");
    require(httpPort.isEmpty() || dir.isPresent(), "--http-port needs --dir.");
    require(
        httpPort.orElse(1) > 0 && httpPort.orElse(1) <= 65_535, "--http-port must be 1 to 65535.");
  }

  private boolean isKeepAlone() {
    return keep && hosts.isEmpty() && !store.hasUrl() && !join && !printToken && !renewCertificate;
  }

  /** Empty on a new host. Without --keep, a broken file is written anew, which needs --force. */
  private Optional<HostOptions> presentOptions(Installation installation) throws IOException {
    try {
      return new SetupFiles(installation).isSetUp()
          ? Optional.of(HostOptions.read(installation.dir()))
          : Optional.empty();
    } catch (ConfigException | CommandFailure broken) {
      if (keep) {
        throw new CommandFailure(
            ExitCode.NO,
            "Can't read the options to keep. Correct the file, or leave out --keep: "
                + broken.getMessage());
      }
      return Optional.empty();
    }
  }

  /** Empty if the host's files are incomplete. Then init writes them from what it is given. */
  private static Optional<JoinToken> presentCluster(Path dir) {
    try {
      return Optional.of(NodeSetup.readToken(dir));
    } catch (ConfigException | CommandFailure | SecretFileException broken) {
      return Optional.empty();
    }
  }

  private JoinToken cluster(Installation installation, boolean isSetUp) throws IOException {
    if (isKeepAlone()) {
      new SetupFiles(installation).requireSetUp();
      return NodeSetup.readToken(installation.dir()).withOpenPages(host.hasOpenPages());
    }
    Optional<JoinToken> kept = isSetUp ? presentCluster(installation.dir()) : Optional.empty();
    if (!join) {
      return ownToken(installation, kept);
    }
    JoinToken token = givenToken(kept);
    return token.withOpenPages(host.openPages().orElse(token.openPages()));
  }

  /** Names the options that init has written in vain, because a file in conf.d has others. */
  private void reportOverrides(Path dir) {
    try {
      ConfigSources.withFolderBeside(dir.resolve(NodeSetup.CONFIG))
          .overrides(Map.of())
          .forEach(this::warn);
    } catch (ConfigException broken) {
      warn(broken.problems().getFirst());
    }
  }

  private void warn(String text) {
    err().println("ring-daemon: Warning: " + text);
    err().flush();
  }

  private void require(boolean met, String otherwise) {
    if (!met) {
      throw new ParameterException(commandLine(), Printable.text(otherwise));
    }
  }

  private void setUp(Installation installation) throws IOException {
    var given = new HostOptions(nodeName, address, httpPort, witness, openPages);
    Optional<HostOptions> before = presentOptions(installation);
    host = before.map(given::over).orElse(given);
    keepsAll = (keep || !force) && before.equals(Optional.of(host));
    String name = host.nodeName().or(HostName::find).orElse("");
    require(
        name.matches("[A-Za-z0-9][\\w.-]{0,127}"),
        "Invalid node name \"%s\": give --node-name up to 128 letters, digits, '.', '_' and '-'."
            .formatted(name));
    Optional<Duration> patience =
        GoDuration.parse(wait.orElse("0s"))
            .filter(time -> !time.isNegative() && time.compareTo(MAX_WAIT) <= 0);
    require(patience.isPresent(), "Invalid --wait: use a duration up to 24h, such as 10m.");
    JoinToken cluster = cluster(installation, before.isPresent());
    require(
        !host.isWitness() || cluster.store().isEmpty(),
        "A cluster in a store has no voters, so it needs no --witness.");
    long end = System.nanoTime() + patience.orElseThrow().toNanos();
    Interruption.guard(
        err(),
        interruption -> {
          for (boolean first = true; ; first = false) {
            boolean last = System.nanoTime() - end >= 0;
            try {
              attempt(installation, cluster, name, last, interruption);
              return;
            } catch (CommandFailure failure) {
              if (last || !failure.temporary()) {
                throw failure;
              }
              if (first) {
                err().printf("Waiting up to %s for another host.%n", wait.orElseThrow()).flush();
              }
              interruption.pause(RETRY_PAUSE);
            }
          }
        });
    reportOverrides(installation.dir());
  }

  private void attempt(
      Installation installation,
      JoinToken cluster,
      String name,
      boolean last,
      Interruption interruption)
      throws IOException {
    var files = new SetupFiles(installation);
    boolean entering = !files.belongsTo(cluster);
    if (entering) {
      refuseToMove(files, cluster);
    } else {
      refuseOldSecrets(installation.dir(), files, cluster);
    }
    var addresses = new HostAddresses(HostNetwork.SYSTEM, TemporaryAddresses.ofThisHost());
    List<String> seeds =
        cluster.store().isPresent()
            ? tryStore(cluster.store().get(), name, entering, files, interruption)
            : cluster.seeds();
    Address own =
        cluster.store().isPresent()
            ? addresses.ownBeside(host.address(), cluster.store().get(), seeds)
            : addresses.own(host.address(), joins() ? seeds : HostAddresses.parse(hosts), joins());
    var node =
        new NodeSetup(
            cluster.withSeeds(seeds),
            installation.dir(),
            installation.dataDir(),
            name,
            own,
            !addresses.isOwn(own),
            host.httpPort().orElse(HTTP_PORT),
            host.isWitness());
    if (joins()) {
      greetSeeds(node, entering && !last);
    } else if (entering && cluster.store().isEmpty()) {
      refuseSecondCluster(node, files);
    }
    var change = new HostChange(installation, files, node, force, interruption);
    if (entering) {
      change.enter(joins());
    } else {
      change.update(joins(), keepsAll && (cluster.store().isEmpty() || !store.isAnyGiven()));
    }
    if (change.optionsUnconfirmed()) {
      err()
          .println(
              "The other hosts didn't tell their voters, so those of the token are used. Check them with \"ring-daemon status\".");
      err().flush();
    }
    new NextSteps(change.node(), installation.isService(), out())
        .print(change.changes(), files.notes(), joins());
    List<String> voters = change.node().cluster().ring().voters();
    if (!hosts.isEmpty()) {
      HostAddresses.missing(voters, HostAddresses.parse(hosts))
          .forEach(it ->
              out()
                  .printf(
                      "%s isn't among --hosts, but stays a voter. Replace it with \"ring-daemon voters\".%n",
                      it));
    }
    out().flush();
  }

  /** Returns the gossip addresses of the daemons in the store. */
  private List<String> tryStore(
      ClusterStore wanted,
      String name,
      boolean entering,
      SetupFiles files,
      Interruption interruption)
      throws IOException {
    StoreTrial.Found found = StoreTrial.run(wanted, joins(), interruption);
    if (joins() && found.peers().isEmpty() && (entering || !files.wasSetUpWith(wanted))) {
      throw TrialJoin.notYet(
          "No daemon has written its address below %s in %s.".formatted(wanted.key(), wanted));
    }
    if (entering && !joins()) {
      refuseUsedKey(wanted, found, name);
    }
    found.warnings().forEach(this::warn);
    return found.peers();
  }

  /**
   * With {@code --force}, a new cluster takes over the jobs and pools of one that has ended. It
   * never shares a ring with hosts that still run, because they have other keys for gossip.
   */
  private void refuseUsedKey(ClusterStore wanted, StoreTrial.Found found, String name) {
    long fresh = InstantSource.system().instant().minus(wanted.heartbeatTimeout()).getEpochSecond();
    Optional<String> running =
        found.instances().stream()
            .filter(instance -> instance.timestamp() > fresh && !instance.id().equals(name))
            .map(InstanceDesc::id)
            .findFirst();
    if (running.isPresent() || (!force && (found.hasData() || !found.instances().isEmpty()))) {
      throw new CommandFailure(
          ExitCode.NO,
          Printable.text(
              ("%s already has a cluster under the key %s%s. To join it, run \"ring-daemon init --print-token\" on one of its hosts"
                      + " and \"ring-daemon init --join\" here. For a second cluster, give another --store-prefix."
                      + " Only if all its hosts have been gone for a minute, --force begins a new cluster with its jobs and pools.")
                  .formatted(
                      wanted,
                      wanted.key(),
                      running.map(id -> ", in which " + id + " runs").orElse(""))));
    }
  }

  private void refuseToMove(SetupFiles files, JoinToken cluster) {
    if (files.isSetUp() && !force) {
      throw new CommandFailure(
          ExitCode.NO,
          joins()
              ? ("This host belongs to another cluster (%s) than the token (%s). If the token's host was installed anew, make that one join with this host's token."
                      + " Only to move this host, which sets its jobs and votes aside, add --force.")
                  .formatted(files.label(), cluster.label())
              : "This host belongs to a cluster with other --hosts, or another --store or prefix. To add a host, run \"ring-daemon init --join\" there. Only to begin a new cluster, which sets this host's jobs and votes aside, add --force.");
    }
  }

  private static void refuseOldSecrets(Path dir, SetupFiles files, JoinToken cluster) {
    if (NodeSetup.readSecretFiles(dir).nextKey().isPresent()) {
      throw new CommandFailure(
          ExitCode.NO,
          "This host's secrets are being replaced. First run: ring-daemon rotate --finish");
    }
    if (files.isRetired(cluster.secrets().key())) {
      throw new CommandFailure(
          ExitCode.NO,
          "The token is outdated: its secrets were replaced. For the new one, run: ring-daemon init --print-token");
    }
  }

  /**
   * Fails if all seeds that answer lack the token's key, or with {@code awaited} if none answers.
   * That needs no port, so the service keeps running.
   */
  private static void greetSeeds(NodeSetup node, boolean awaited) {
    List<Address> others = node.otherHosts();
    List<Greetings.Reply> replies = Greetings.exchange(others);
    if (replies.isEmpty()) {
      if (awaited && !others.isEmpty()) {
        throw TrialJoin.notYet("Tried " + others + ".");
      }
    } else if (replies.stream().allMatch(reply -> reply.lacks(node.cluster().secrets().key()))) {
      throw TrialJoin.otherKey(replies.getFirst().address().toString());
    }
  }

  /**
   * A host that was installed anew looks like the first of a new cluster. A script may give it
   * {@code --force} for edited files, so there that option overrides only for daemons without
   * shared keys, which {@code init} hasn't set up.
   */
  private void refuseSecondCluster(NodeSetup node, SetupFiles files) {
    for (Greetings.Reply reply : Greetings.exchange(node.otherHosts())) {
      if (!force || (reply.keys().isPresent() && !files.isSetUp())) {
        throw new CommandFailure(
            ExitCode.NO,
            ("A daemon already runs at %s, and this would begin a second cluster. To join it, run \"ring-daemon init --print-token\" there"
                    + " and \"ring-daemon init --join\" here. To begin a new cluster, first stop the daemons on the other --hosts.")
                .formatted(reply.address()));
      }
    }
  }

  /**
   * A repetition keeps label, voters, secrets and the options of a store. It works even if the
   * configuration is broken.
   */
  private JoinToken ownToken(Installation installation, Optional<JoinToken> kept)
      throws IOException {
    var files = new SetupFiles(installation);
    Path own = installation.dir();
    Supplier<JoinToken.Secrets> secrets =
        () -> NodeSetup.readSecrets(own, own.resolve(NodeSetup.KEYS));
    UnaryOperator<JoinToken> adopting =
        fresh -> files.isSetUp() ? fresh : fresh.withSecrets(NodeSetup.preparedSecrets(own));
    if (store.hasUrl()) {
      ClusterStore given = store.create(kept.flatMap(JoinToken::store));
      return files.wasSetUpWith(given)
          ? JoinToken.create(
              files.label(),
              secrets.get(),
              given.withOptionsOf(own.resolve(NodeSetup.CONFIG)),
              host.hasOpenPages())
          : adopting.apply(JoinToken.create(given, host.hasOpenPages()));
    }
    List<String> listed = HostAddresses.parse(hosts);
    if (!files.isSetUp() || !isOwnCluster(listed, files, own)) {
      return adopting.apply(JoinToken.create(listed, host.hasOpenPages()));
    }
    JoinToken before =
        JoinToken.create(files.label(), secrets.get(), files.seeds(), host.hasOpenPages());
    JoinToken now = before.withSeeds(listed);
    return HostAddresses.same(now.seeds(), before.seeds()) ? before : now;
  }

  /**
   * Whether the list is a longer, shorter or changed inventory of this host's cluster. Every list
   * has this host itself.
   */
  private boolean isOwnCluster(List<String> listed, SetupFiles files, Path dir) {
    List<String> seeds = files.seeds();
    int kept = seeds.size() - HostAddresses.missing(seeds, listed).size();
    if (!seeds.isEmpty() && (kept > 1 || kept == seeds.size() || kept == listed.size())) {
      return true;
    }

    Address own =
        new HostAddresses(HostNetwork.SYSTEM, TemporaryAddresses.ofThisHost())
            .own(host.address(), listed, false);
    List<Greetings.Reply> replies = Greetings.exchange(HostAddresses.others(listed, own));
    boolean hasPeer =
        replies.stream()
            .anyMatch(it -> it.has(NodeSetup.readSecrets(dir, dir.resolve(NodeSetup.KEYS)).key()));
    if (hasPeer && seeds.isEmpty()) {
      throw new CommandFailure(
          ExitCode.NO,
          "These hosts run as a cluster in a store, so repeat init with --store. To begin a new cluster, first stop the daemons on the other --hosts.");
    }
    return hasPeer;
  }

  /** Whether the cluster has other hosts already. */
  private boolean joins() {
    return join || isKeepAlone();
  }

  private JoinToken givenToken(Optional<JoinToken> kept) {
    JoinToken given = JoinToken.ask(err());
    require(
        given.store().isPresent() || !store.isAnyGiven(),
        "The token's cluster has no store: leave out the options for one.");
    Optional<ClusterStore> own =
        kept.filter(it -> it.label().equals(given.label())).flatMap(JoinToken::store);
    return given
        .store()
        .map(ofToken -> own.orElse(ofToken))
        .map(store::override)
        .map(given::withStore)
        .orElse(given);
  }

  private void renewCertificate(Installation installation) throws IOException {
    var files = new SetupFiles(installation);
    files.requireSetUp();
    Path own = installation.dir();
    DaemonConfig config = NodeSetup.readConfig(own);
    Path file = own.resolve(HostCertificate.FILE);
    if (!Path.of(config.server().tlsCertPath()).equals(file)) {
      throw new CommandFailure(
          ExitCode.NO, "The daemon doesn't use " + file + ", which --open-pages sets up.");
    }
    JoinToken cluster = NodeSetup.readToken(own);
    Address advertised = new LocalDaemon(config).advertised();
    var addresses = new HostAddresses(HostNetwork.SYSTEM, TemporaryAddresses.ofThisHost());
    Address present =
        NewAddress.find(config)
            .flatMap(moved -> Address.literal(moved.actual(), advertised.port()))
            .or(() -> Optional.of(advertised).filter(Address::dialable))
            .orElseGet(() ->
                cluster.store().isPresent()
                    ? addresses.ownBeside(address, cluster.store().get(), List.of())
                    : addresses.own(address, cluster.seeds(), true));
    var certificate = HostCertificate.of(own, config.nodeName(), present, cluster);
    if (certificate.isOperatorsOwn() && !force) {
      throw new CommandFailure(
          ExitCode.NO, "init hasn't made " + file + ". To replace it anyway, add --force.");
    }
    List<SetupFiles.Entry> renewed = certificate.create(InstantSource.system().instant());
    try {
      files.write(renewed);
      files.record(renewed);
    } catch (IOException | RuntimeException failed) {
      files.rollBack();
      throw failed;
    }
    files.commit();
    out()
        .printf(
            "Wrote %s, which the daemon uses within 10 s: SHA-256 %s%nReplace the copies that clients have.%n",
            file, NextSteps.fingerprint(own));
  }
}
