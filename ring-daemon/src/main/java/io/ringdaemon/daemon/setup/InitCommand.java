package io.ringdaemon.daemon.setup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ringdaemon.daemon.config.HostName;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Prompt;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.gossip.mesh.wire.HostNetwork;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Scanner;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code init}: sets this host up as the first of a cluster, or as a further one. */
@Command(
    name = "init",
    customSynopsis = "ring-daemon init --hosts=HOST,... | --join | --print-token [OPTIONS]",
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
  private static final int MAX_INPUT = 64 << 10;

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
          "This host's gossip address. Default: the one of --hosts that it has, or the one that reaches them.")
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
    Installation installation =
        dir.<Installation>map(it -> new Installation.Directory(it.toAbsolutePath().normalize()))
            .orElseGet(PackageInstallation::new);
    try {
      var files = new SetupFiles(installation);
      if (!printToken) {
        setUp(installation, files);
      } else if (files.isSetUp()) {
        out().println(NodeSetup.readToken(installation.dir()).text());
      } else {
        throw new CommandFailure(
            ExitCode.NO, "\"ring-daemon init\" hasn't set up " + installation.dir() + ".");
      }
    } catch (IOException failed) {
      throw new CommandFailure(ExitCode.NO, "Can't set up this host: " + DataDir.text(failed));
    }
    out().flush();
    return ExitCode.OK;
  }

  private void checkUsage() {
    require(
        arguments.isEmpty(),
        "init takes no arguments. Give the token on standard input, where other users can't see it, and separate --hosts with commas.");
    require(
        Stream.of(!hosts.isEmpty(), join, printToken).filter(given -> given).count() == 1,
        "Use one of --hosts (on the first host), --join (on the others) and --print-token.");
    require(httpPort.isEmpty() || dir.isPresent(), "--http-port needs --dir.");
    require(
        httpPort.orElse(1) > 0 && httpPort.orElse(1) <= 65_535, "--http-port must be 1 to 65535.");
  }

  private void require(boolean met, String otherwise) {
    if (!met) {
      throw new ParameterException(commandLine(), Printable.text(otherwise));
    }
  }

  private void setUp(Installation installation, SetupFiles files) throws IOException {
    String name = nodeName.or(HostName::find).orElse("");
    require(
        name.matches("[A-Za-z0-9][\\w.-]{0,127}"),
        "Invalid node name \"%s\": give --node-name up to 128 letters, digits, '.', '_' and '-'."
            .formatted(name));
    JoinToken cluster = join ? givenToken() : ownToken(installation, files);
    boolean entering = !files.belongsTo(cluster);
    if (entering && files.isSetUp() && !force) {
      throw new CommandFailure(
          ExitCode.NO,
          join
              ? "This host belongs to another cluster than the token. To move it, add --force."
              : "This host belongs to a cluster with other --hosts. To add a host, run \"ring-daemon init --join\" there. To begin a new cluster, add --force.");
    }
    var node =
        new NodeSetup(
            cluster,
            installation.dir(),
            installation.dataDir(),
            name,
            new HostAddresses(HostNetwork.SYSTEM)
                .own(address, join ? cluster.seeds() : HostAddresses.resolve(hosts), join),
            httpPort.orElse(HTTP_PORT),
            witness);
    require(
        node.votes() || !witness,
        "A witness must be one of the first three of --hosts, and " + node.address() + " isn't.");
    List<SetupFiles.Entry> changes = files.changes(node.files(), force);
    var change = new HostChange(installation, files, node);
    if (entering) {
      change.enter(changes, join);
    } else {
      change.update(changes);
    }
    new NextSteps(node, installation.isService(), out()).print(changes, join);
  }

  /** A repetition keeps label, voters and secrets. It works even if the configuration is broken. */
  private JoinToken ownToken(Installation installation, SetupFiles files) {
    JoinToken created = JoinToken.create(HostAddresses.resolve(hosts), openPages);
    if (!Set.copyOf(created.seeds()).equals(Set.copyOf(files.seeds()))) {
      return created;
    }
    Path own = installation.dir();
    return JoinToken.create(
        files.label(),
        NodeSetup.readSecrets(own, own.resolve(NodeSetup.KEYS)),
        files.seeds(),
        openPages);
  }

  private JoinToken givenToken() {
    JoinToken token =
        JoinToken.parse(
            Prompt.secret("Token (not shown): ")
                .map(String::new)
                .orElseGet(this::readToken)
                .strip());
    return token.withOpenPages(openPages || token.openPages());
  }

  /** Skips other lines, so that all that the first host has printed can be passed on. */
  private String readToken() {
    if (Prompt.errorsGoToTerminal()) {
      err().println("Reading the token from standard input.");
      err().flush();
    }
    String line = "(?m)^\\h*" + JoinToken.PREFIX + "\\S*\\h*$";
    return Objects.requireNonNullElse(
        new Scanner(System.in, ISO_8859_1).findWithinHorizon(line, MAX_INPUT), "");
  }
}
