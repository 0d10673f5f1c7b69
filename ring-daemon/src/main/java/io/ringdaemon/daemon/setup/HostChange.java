package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.config.ConfigException;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.SharedOptions;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.DaemonOptions;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.daemon.local.PortOwner;
import io.ringdaemon.daemon.setup.SetupFiles.Entry;
import io.ringdaemon.gossip.text.UnicodeText;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Applies a setup to this host: tries it, writes its files and restarts the service. If a step
 * fails or is interrupted, files, data and service are put back as they were.
 */
final class HostChange {
  private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final Pattern SEEDS = Pattern.compile("(?m)^  join_members: \\[[^#\\n]*]");

  private interface Steps {
    void run() throws IOException;
  }

  private final Installation installation;
  private final SetupFiles files;
  private final Interruption interruption;
  private final boolean force;
  private NodeSetup node; // with the cluster's present options, once those are known
  private List<Entry> changes = List.of();
  private boolean optionsUnconfirmed;
  private boolean serviceChanged;

  /** {@code force}: edited files are replaced. */
  HostChange(
      Installation installation,
      SetupFiles files,
      NodeSetup node,
      boolean force,
      Interruption interruption) {
    this.installation = installation;
    this.files = files;
    this.node = node;
    this.force = force;
    this.interruption = interruption;
  }

  NodeSetup node() {
    return node;
  }

  /** The files that were written. */
  List<Entry> changes() {
    return changes;
  }

  /** Whether the host joined with the token's voters, because no daemon has told its own. */
  boolean optionsUnconfirmed() {
    return optionsUnconfirmed;
  }

  /** For a host that isn't in this cluster yet. {@code joining}: the cluster has other hosts. */
  void enter(boolean joining) throws IOException {
    changes = files.changes(node.files(), force);
    if (!joining) {
      checkWitness();
    }
    allOrNothing(() -> {
      freePort();
      if (joining) {
        tryJoin();
        checkWitness();
      }
      control("stop");
      files.setDataAside();
      files.write(node, changes);
      control("start");
      awaitDaemon(joining);
    });
  }

  /**
   * For a host of this cluster. Its own configuration, not the token, says who votes. {@code
   * joining}: another name, address or key is tried first. {@code keepsEdits}: the options were
   * read from the file, so they are nothing new for it even if somebody has edited them.
   */
  void update(boolean joining, boolean keepsEdits) throws IOException {
    Optional<DaemonConfig> present = presentConfig();
    node =
        node.withSignIn(
            files.readersSignIn() || (force && present.filter(HostChange::hasTeams).isPresent()));

    // A repeated init keeps the voters and seeds that it wrote, even if the token has newer ones.
    NodeSetup repeated =
        node.with(files.shared().orElse(node.cluster().shared()))
            .withSeeds(files.seeds().isEmpty() ? node.cluster().seeds() : files.seeds());
    files.equate(NodeSetup.CONFIG, repeated.earlierConfigurations(), repeated.configuration());
    files.equate(NodeSetup.ACCOUNTS, List.of(repeated.earlierAccounts()), repeated.accounts());
    if (keepsEdits) {
      files.acceptEdits(NodeSetup.CONFIG, repeated.configuration());
    }
    changes = files.changes(repeated.files(), force);
    boolean reconfigures = isChanged(NodeSetup.CONFIG);
    node = node.with(present.flatMap(SharedOptions::of).orElse(repeated.cluster().shared()));
    NodeSetup reseeded = repeated.withSeeds(node.cluster().seeds());
    boolean changesOnlySeeds =
        !joining && !reconfigures && !reseeded.seedsLine().equals(repeated.seedsLine());
    if (reconfigures) {
      changes = files.changes(node.files(), force);
    } else if (changesOnlySeeds) {
      changes = Stream.concat(changes.stream(), Stream.of(withSeedsOf(reseeded))).toList();
    }
    if (changes.isEmpty()) {
      installation.control("start");
      return;
    }
    boolean tried =
        joining
            && (isChanged(NodeSetup.KEYS)
                || (reconfigures && present.filter(this::hasSameIdentity).isEmpty()));
    if (tried) {
      present.ifPresent(this::refuseTakenName);
    }
    allOrNothing(() -> {
      if (tried) {
        control("stop"); // it has the port, or the name at another address
        freePort();
        tryJoin();
      }
      checkWitness();
      files.write(changesOnlySeeds ? reseeded : node, changes);
      if (changesOnlySeeds) { // so that edits still count as such
        files.record(
            List.of(
                new Entry(NodeSetup.CONFIG, reseeded.configuration(), SetupFiles.Reader.EVERYONE)));
      }
      addReaderToEditedAccounts();
      control(onlyAddsReader() ? "start" : "restart");
      if (isChanged(NodeSetup.CONFIG)) {
        awaitDaemon(tried);
      }
    });
  }

  /** A host that was set up before 0.13.0 gets the reader's account, and keeps its own accounts. */
  private void addReaderToEditedAccounts() throws IOException {
    if (isChanged(NodeSetup.READER_TOKEN) && !isChanged(NodeSetup.ACCOUNTS)) {
      String accounts =
          SecretFiles.withReader(
              NodeSetup.readSecretFiles(node.dir()).accounts(), node.cluster().secrets());
      files.write(List.of(new Entry(NodeSetup.ACCOUNTS, accounts, SetupFiles.Reader.AS_BEFORE)));
    }
  }

  /** That needs no restart, because a running daemon reads changed accounts by itself. */
  private boolean onlyAddsReader() {
    return isChanged(NodeSetup.READER_TOKEN)
        && changes.stream()
            .map(Entry::name)
            .allMatch(List.of(NodeSetup.READER_TOKEN, NodeSetup.ACCOUNTS)::contains);
  }

  /** The present configuration, with all its edits. */
  private Entry withSeedsOf(NodeSetup wanted) throws IOException {
    Path file = node.dir().resolve(NodeSetup.CONFIG);
    Matcher seeds = SEEDS.matcher(UnicodeText.of(Files.readAllBytes(file)));
    if (!seeds.find()) {
      throw new CommandFailure(
          ExitCode.NO,
          "Somebody has edited join_members in %s. Write it in one line, or replace the file with --force."
              .formatted(file));
    }
    return new Entry(
        NodeSetup.CONFIG,
        seeds.replaceFirst(Matcher.quoteReplacement(wanted.seedsLine())),
        SetupFiles.Reader.AS_BEFORE);
  }

  /** Replacing such accounts must not open the teams' data to anonymous readers. */
  private static boolean hasTeams(DaemonConfig present) {
    try {
      return present.server().files().readAccounts().hasLimited();
    } catch (IllegalArgumentException broken) {
      return false;
    }
  }

  private boolean isChanged(String file) {
    return changes.stream().anyMatch(entry -> entry.name().equals(file));
  }

  /** Empty if it is broken. */
  private Optional<DaemonConfig> presentConfig() {
    try {
      return Optional.of(NodeSetup.readConfig(node.dir()));
    } catch (ConfigException broken) {
      return Optional.empty();
    }
  }

  private boolean hasSameIdentity(DaemonConfig present) {
    return present.nodeName().equals(node.name())
        && new LocalDaemon(present).advertised().equals(node.address());
  }

  /** Asks the running daemon, so that it needn't be stopped for this refusal. */
  private void refuseTakenName(DaemonConfig present) {
    var daemon = new LocalDaemon(present);
    List<LocalDaemon.Member> peers;
    try {
      peers =
          daemon.greet().isPresent() ? daemon.peers(node.cluster().secrets().worker()) : List.of();
    } catch (CommandFailure unanswered) {
      return; // the trial finds a taken name, too
    }
    for (LocalDaemon.Member peer : peers) {
      if (peer.name().equals(node.name()) && peer.state().equals("alive")) {
        throw TrialJoin.nameTaken(peer.address().toString(), peer.name());
      }
    }
  }

  private void tryJoin() throws IOException {
    Optional<SharedOptions> present = TrialJoin.run(node, interruption);
    optionsUnconfirmed = present.isEmpty();
    if (present.filter(options -> !options.equals(node.cluster().shared())).isPresent()) {
      // A host of the cluster keeps the accounts that it has.
      boolean mayChangeAccounts = force || !files.belongsTo(node.cluster());
      node =
          node.with(present.get())
              .withSignIn(
                  node.readersSignIn() || (mayChangeAccounts && present.get().readersSignIn()));
      changes = files.changes(node.files(), force);
    }
  }

  private void checkWitness() {
    if (node.witness() && !node.votes()) {
      throw new CommandFailure(
          ExitCode.USAGE,
          "A witness must be a voter, as the first three of --hosts are, and %s isn't."
              .formatted(node.address()));
    }
  }

  private void freePort() {
    if (portTrouble().isPresent()) {
      control("stop"); // it may be the one that has the port
    }
    Optional<String> trouble = portTrouble();
    if (trouble.isPresent()) {
      throw new CommandFailure(ExitCode.NO, trouble.get());
    }
  }

  private void allOrNothing(Steps steps) throws IOException {
    boolean wasRunning = installation.isRunning();
    try {
      steps.run();
      interruption.check();
    } catch (IOException | RuntimeException failed) {
      try {
        if (serviceChanged) {
          installation.control("stop");
        }
        files.rollBack();
        if (serviceChanged && wasRunning) {
          installation.control("start");
        }
      } catch (IOException | CommandFailure again) {
        throw new CommandFailure(
            ExitCode.NO,
            failed.getMessage() + "\nPutting this host back failed, too: " + again.getMessage());
      }
      interruption.check(); // Ctrl-C also ends systemctl, whose failure isn't the cause
      throw failed;
    }
    files.commit();
  }

  private void control(String verb) {
    interruption.check();
    serviceChanged = true;
    installation.control(verb);
  }

  private Optional<String> portTrouble() {
    int port = node.address().port();
    try (var socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(node.bindHost(), port));
      return Optional.empty();
    } catch (IOException taken) {
      return Optional.of(
          "Can't listen on %s: %s. Free that port, or choose another as HOST:PORT."
              .formatted(node.address(), PortOwner.describe(port).orElse(taken.getMessage())));
    }
  }

  private void awaitDaemon(boolean joining) {
    if (!installation.isService()) {
      return;
    }
    DaemonClient daemon = DaemonOptions.local(node.httpPort(), node.cluster().secrets().worker());
    long end = System.nanoTime() + JOIN_TIMEOUT.toNanos();
    while (true) {
      String obstacle;
      try {
        if (hasJoined(daemon, joining)) {
          return;
        }
        JsonNode problems = daemon.get("/api/v1/health").orFail().body().at("/node/problems");
        obstacle = Table.field(problems.path(0), "what");
      } catch (CommandFailure unanswered) {
        obstacle = String.valueOf(unanswered.getMessage());
      }
      if (System.nanoTime() - end > 0) {
        throw new CommandFailure(
            ExitCode.NO,
            Printable.text(
                "The daemon hasn't joined within a minute. See \"journalctl -u ring-daemon\". "
                    + obstacle));
      }
      interruption.pause(PAUSE);
    }
  }

  private static boolean hasJoined(DaemonClient daemon, boolean joining) {
    return daemon.raw("/ready").status() == 200
        && (!joining || daemon.get("/api/v1/members").orFail().body().path("members").size() > 1);
  }
}
