package io.ringdaemon.daemon.setup;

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
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.GoDuration;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code init}: sets this host up as the first of a cluster, or as a further one. */
@Command(
    name = "init",
    customSynopsis =
        "ring-daemon init --hosts=HOST,... | --join | --print-token | --renew-certificate [OPTIONS]",
    description = {
      "Set up a protected cluster, or join one",
      "",
      "Writes the configuration, a key for gossip and accounts for HTTP, and restarts the service."
          + " Use --hosts on the first host: it prints a token. Use --join on the others. If it fails,"
          + " the host stays as it was. It can be repeated with the same options."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon init --hosts=10.0.0.5,10.0.0.6,10.0.0.7",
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
      description = "This host only votes: it never leads and owns no keys.")
  private boolean witness;

  @Option(
      names = "--open-pages",
      description =
          "Serve pages and API to other hosts, with HTTPS and only to those who sign in. With --hosts, also on hosts that join.")
  private boolean openPages;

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

  /** Only to refuse them without showing them. */
  @Parameters(hidden = true)
  private List<String> arguments = List.of();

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
        Stream.of(!hosts.isEmpty(), join, printToken, renewCertificate)
                .filter(given -> given)
                .count()
            == 1,
        "Use one of --hosts (on the first host), --join (on the others), --print-token and --renew-certificate.");
    require(wait.isEmpty() || join, "--wait needs --join.");
    require(httpPort.isEmpty() || dir.isPresent(), "--http-port needs --dir.");
    require(
        httpPort.orElse(1) > 0 && httpPort.orElse(1) <= 65_535, "--http-port must be 1 to 65535.");
  }

  private void require(boolean met, String otherwise) {
    if (!met) {
      throw new ParameterException(commandLine(), Printable.text(otherwise));
    }
  }

  private void setUp(Installation installation) throws IOException {
    String name = nodeName.or(HostName::find).orElse("");
    require(
        name.matches("[A-Za-z0-9][\\w.-]{0,127}"),
        "Invalid node name \"%s\": give --node-name up to 128 letters, digits, '.', '_' and '-'."
            .formatted(name));
    Optional<Duration> patience =
        GoDuration.parse(wait.orElse("0s"))
            .filter(time -> !time.isNegative() && time.compareTo(MAX_WAIT) <= 0);
    require(patience.isPresent(), "Invalid --wait: use a duration up to 24h, such as 10m.");
    JoinToken cluster = join ? givenToken() : ownToken(installation);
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
    Address own = addresses.own(address, join ? cluster.seeds() : HostAddresses.parse(hosts), join);
    var node =
        new NodeSetup(
            cluster,
            installation.dir(),
            installation.dataDir(),
            name,
            own,
            !addresses.isOwn(own),
            httpPort.orElse(HTTP_PORT),
            witness);
    if (join) {
      greetSeeds(node, entering && !last);
    } else if (entering) {
      refuseSecondCluster(node, files);
    }
    var change = new HostChange(installation, files, node, force, interruption);
    if (entering) {
      change.enter(join);
    } else {
      change.update(join);
    }
    if (change.optionsUnconfirmed()) {
      err()
          .println(
              "The other hosts didn't tell their voters, as older releases don't, so those of the token are used. Check them with \"ring-daemon status\".");
      err().flush();
    }
    new NextSteps(change.node(), installation.isService(), out()).print(change.changes(), join);
    out().flush();
  }

  private void refuseToMove(SetupFiles files, JoinToken cluster) {
    if (files.isSetUp() && !force) {
      throw new CommandFailure(
          ExitCode.NO,
          join
              ? ("This host belongs to another cluster (%s) than the token (%s). If the token's host was installed anew, make that one join with this host's token."
                      + " Only to move this host, which sets its jobs and votes aside, add --force.")
                  .formatted(files.label(), cluster.label())
              : "This host belongs to a cluster with other --hosts. To add a host, run \"ring-daemon init --join\" there. Only to begin a new cluster, which sets this host's jobs and votes aside, add --force.");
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
      throw TrialJoin.otherKey(replies.get(0).address().toString());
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

  /** A repetition keeps label, seeds and secrets. It works even if the configuration is broken. */
  private JoinToken ownToken(Installation installation) throws IOException {
    var files = new SetupFiles(installation);
    List<String> listed = HostAddresses.parse(hosts);
    if (!files.isSetUp() || !HostAddresses.same(listed, files.seeds())) {
      return JoinToken.create(listed, openPages);
    }
    Path own = installation.dir();
    return JoinToken.create(
        files.label(),
        NodeSetup.readSecrets(own, own.resolve(NodeSetup.KEYS)),
        files.seeds(),
        openPages);
  }

  private JoinToken givenToken() {
    JoinToken token = JoinToken.ask(err());
    return token.withOpenPages(openPages || token.openPages());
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
    Address present =
        NewAddress.find(config)
            .flatMap(moved -> Address.literal(moved.actual(), advertised.port()))
            .or(() -> Optional.of(advertised).filter(Address::dialable))
            .orElseGet(
                () ->
                    new HostAddresses(HostNetwork.SYSTEM, TemporaryAddresses.ofThisHost())
                        .own(address, cluster.seeds(), true));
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
