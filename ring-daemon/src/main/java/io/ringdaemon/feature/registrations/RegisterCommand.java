package io.ringdaemon.feature.registrations;

import io.ringdaemon.client.Candidate;
import io.ringdaemon.client.PoolTransport;
import io.ringdaemon.client.internal.DaemonFinder;
import io.ringdaemon.client.internal.HttpRegistrationApi;
import io.ringdaemon.client.internal.RefusedException;
import io.ringdaemon.client.internal.RegistrationRequest;
import io.ringdaemon.client.internal.Renewer;
import io.ringdaemon.client.internal.Timing;
import io.ringdaemon.daemon.checks.Probe;
import io.ringdaemon.daemon.checks.Probes;
import io.ringdaemon.daemon.config.HostName;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.DaemonOptions;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.model.Spread;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Printable;
import io.ringdaemon.time.LeaseTimes;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code register NAME -- COMMAND ARG…}: makes any program an instance of a ring. */
@Command(
    name = "register",
    customSynopsis = "ring-daemon register [OPTIONS] NAME [-- COMMAND [ARG...]]",
    description = {
      "Run a program as an instance of a ring",
      "",
      "Registers in the ring NAME, which is created on first use, and runs COMMAND with RING and"
          + " INSTANCE_ID in its environment. The instance owns keys while its port accepts"
          + " connections, or --check answers. After SIGTERM or Ctrl-C it first gives up its keys, and"
          + " COMMAND gets the signal a second later. Exits when COMMAND exits. Without COMMAND it"
          + " registers a program that already runs, until it is stopped. It waits for a daemon that is"
          + " away or starting for $$RING_DAEMON_WAIT, such as 5m, or else for twice the --ttl."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon register cache --port=9000 -- ./server",
      "  ring-daemon register api --port=8080 --lead -- ./server",
      "  ring-daemon register web --port=8080 --check=http://127.0.0.1:8080/ready --label=version=7",
      "",
      "Exit codes: 0 to 255 from COMMAND. Or 1 refused or another process has taken the ID, 2 wrong",
      "            usage, 3 can't reach the daemon, 126 can't run COMMAND, 127 no such command"
    })
public final class RegisterCommand extends CliCommand {
  @Mixin(name = ClientCommand.CONNECTION)
  private DaemonOptions daemon;

  @Option(names = "--port", paramLabel = "PORT", description = "Where the program listens.")
  private Optional<Integer> port;

  @Option(
      names = "--check",
      paramLabel = "URL",
      description =
          "Owns keys only while this URL answers with 2xx. Default: while the port is open at --address.")
  private Optional<String> check;

  @Option(
      names = "--id",
      paramLabel = "ID",
      description =
          "The same ID always gets the same keys. Default: HOSTNAME-PORT, or without a port the first free HOSTNAME-N.")
  private Optional<String> id;

  @Option(
      names = "--address",
      paramLabel = "HOST",
      description = "Where other hosts reach the program. Default: this host's address.")
  private Optional<String> address;

  @Option(names = "--zone", paramLabel = "ZONE", description = "Default: the zone of this host.")
  private Optional<String> zone;

  @Option(
      names = "--weight",
      paramLabel = "N",
      description = "Its share of the keys, from 1 to 32 (default: 1).")
  private int weight = 1;

  @Option(names = "--label", paramLabel = "NAME=VALUE", description = "A label. Can be repeated.")
  private Map<String, String> labels = new LinkedHashMap<>();

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description = "How many owners a key has (default: 1).")
  private int replicas = 1;

  @Option(
      names = "--spread",
      paramLabel = "WHERE",
      description =
          "Replicas lie on different hosts, in different zones, or anywhere (default: hosts).")
  private String spread = "hosts";

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      description = "How long the instance keeps its keys if this command hangs (default: 10s).")
  private Optional<String> ttl;

  @Option(
      names = "--lead",
      description =
          "Also stand for the ring's leader, for proxies and DNS. The program runs whether it leads or not.")
  private boolean lead;

  @Parameters(index = "0", paramLabel = "NAME", description = "The ring.")
  private String ring;

  @Parameters(
      index = "1..*",
      paramLabel = "COMMAND",
      description = "The command and its arguments.")
  private List<String> command = new ArrayList<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (command.isEmpty() && port.isEmpty() && check.isEmpty()) {
      throw usage(
          "Give a COMMAND to run, or the --port or --check of a program that already runs.");
    }
    if (ring.isEmpty() || id.filter(String::isEmpty).isPresent()) {
      throw usage("The ring's name and --id can't be empty.");
    }
    if (port.filter(number -> number < 1 || number > 65_535).isPresent()) {
      throw usage("Invalid --port %d: use a number from 1 to 65535.".formatted(port.get()));
    }
    if (!command.isEmpty()) {
      LeasedWork.requireProgram(command.getFirst());
    }
    Optional<Probe> byUrl = check.map(RegisterCommand::http);
    RegistrationRequest.Options options = options();
    DaemonClient client = daemon.client(ticker());
    Renewer renewer;
    try {
      renewer =
          Renewer.register(
              new HttpRegistrationApi(ring, client::another),
              timing(),
              ids(),
              options,
              daemonWait(),
              check.isPresent() || port.isPresent() ? "it hasn't answered yet" : "",
              failure -> say("Waiting: " + explain(failure).getMessage()));
    } catch (Renewer.NotRegisteredException failed) {
      throw explain(Objects.requireNonNull(failed.getCause()));
    }
    renewer.start(
        ring,
        () -> "none",
        new Renewer.Listener() {
          @Override
          public void onFailing(IOException why) {
            say("Can't renew the registration, and will keep trying: " + explain(why).getMessage());
          }
        });
    var published = new PublishedPort(renewer::address);
    Optional<Probe> probe =
        port.isEmpty()
            ? byUrl
            : Optional.of(byUrl.map(published::besides).orElseGet(published::isOpen));
    Optional<Candidate> candidate =
        lead ? Optional.of(candidate(renewer, client)) : Optional.empty();
    return new RegisteredProgram(ring, renewer, candidate, probe, command, ticker(), this::say)
        .run();
  }

  /**
   * It leads while the instance owns keys. A lease as long as the ttl moves both at about the same
   * time.
   */
  private Candidate candidate(Renewer renewer, DaemonClient client) throws IOException {
    String instance = renewer.request().id();
    return Candidate.of(ring)
        .instance(instance)
        .onlyWhile(() ->
            renewer.request().state() == InstanceState.ACTIVE
                && renewer.request().failing().isEmpty())
        .lease(ttl().compareTo(LeaseTimes.MIN) < 0 ? LeaseTimes.MIN : ttl())
        .transport((method, path, json, timeout) ->
            new PoolTransport.Response(200, client.call(method, path, json, timeout)))
        .log((level, text) -> say(text))
        .start(term -> {
          say("%s leads the ring %s, with epoch %d.".formatted(instance, ring, term.epoch()));
          while (term.await(Duration.ofHours(1))) {
            // the program doesn't know of the term
          }
          say("%s no longer leads the ring %s.".formatted(instance, ring));
        });
  }

  private static Optional<Duration> daemonWait() {
    try {
      return DaemonFinder.daemonWait(System.getenv());
    } catch (IllegalArgumentException invalid) {
      throw usage(Failures.message(invalid) + ".");
    }
  }

  /** The ticker makes each pause, so none is left for the library. */
  private Timing timing() {
    return new Timing(
        ticker()::nanoTime,
        pause -> {
          ticker().pause(pause);
          return Duration.ZERO;
        });
  }

  private static CommandFailure explain(Throwable failure) {
    if (!(failure instanceof RefusedException refused)) {
      return new CommandFailure(ExitCode.UNREACHABLE, Failures.message(failure));
    }

    return new CommandFailure(
        refused.status() == 400 ? ExitCode.USAGE : ExitCode.NO, Failures.message(refused));
  }

  private void say(String line) {
    err().println("ring-daemon: " + Printable.text(line));
    err().flush();
  }

  private static Probe http(String url) {
    try {
      return Probes.http(URI.create(url));
    } catch (IllegalArgumentException invalid) {
      throw usage("Invalid --check: use a URL such as http://127.0.0.1:8000/ready.");
    }
  }

  private Duration ttl() {
    return ttl.map(text ->
            RegistrationBody.ttl(text)
                .orElseThrow(
                    () -> usage("Invalid --ttl \"" + text + "\": use a duration from 1s to 10m.")))
        .orElse(RegistrationBody.DEFAULT_TTL);
  }

  /** The IDs to try, in order. */
  private List<String> ids() {
    if (id.isPresent()) {
      return List.of(id.get());
    }
    String host = HostName.find().orElseThrow(() -> usage("This host has no name. Give an --id."));
    return Renewer.defaultIds(host, port);
  }

  /** The daemon checks their limits. */
  private RegistrationRequest.Options options() {
    Optional<Spread> where = Spread.named(spread.toLowerCase(Locale.ROOT));
    if (where.isEmpty() && !spread.isEmpty()) {
      throw usage("Invalid spread \"" + spread + "\": use hosts, zones or anywhere.");
    }
    return new RegistrationRequest.Options(
        address,
        port,
        zone,
        Optional.of(weight),
        labels,
        Optional.of(replicas),
        where,
        Optional.of(ttl()));
  }

  private static CommandFailure usage(String message) {
    return new CommandFailure(ExitCode.USAGE, Printable.text(message));
  }
}
