package io.ringdaemon.feature.registrations;

import io.ringdaemon.daemon.checks.Probe;
import io.ringdaemon.daemon.checks.Probes;
import io.ringdaemon.daemon.config.HostName;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonOptions;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.work.LeasedWork;
import io.ringdaemon.registration.Registrar;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ObjectNode;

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
          + " registers a program that already runs, until it is stopped."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon register cache --port=9000 -- ./server",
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
          "Owns keys only while this URL answers with 2xx. Default: while the port is open.")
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
      LeasedWork.requireProgram(command.get(0));
    }
    Optional<Probe> probe = check.map(RegisterCommand::http).or(() -> port.map(this::tcp));
    var renewals = new Renewals(() -> daemon.client(ticker()), ring, ttl(), fields(), err());
    return new RegisteredProgram(renewals, ids(), probe, command, err()).run();
  }

  private static Probe http(String url) {
    try {
      return Probes.http(URI.create(url));
    } catch (IllegalArgumentException invalid) {
      throw usage("Invalid --check: use a URL such as http://127.0.0.1:8000/ready.");
    }
  }

  private Probe tcp(int number) {
    return Probes.tcp(new HostPort(address.map(HostPort::host).orElse("localhost"), number));
  }

  private Duration ttl() {
    return ttl.map(
            text ->
                RegistrationBody.ttl(text)
                    .orElseThrow(
                        () ->
                            usage(
                                "Invalid --ttl \"" + text + "\": use a duration from 1s to 10m.")))
        .orElse(RegistrationBody.DEFAULT_TTL);
  }

  /** The IDs to try, in order. */
  private List<String> ids() {
    if (id.isPresent()) {
      return List.of(id.get());
    }
    String host = HostName.find().orElseThrow(() -> usage("This host has no name. Give an --id."));
    return port.map(number -> List.of(host + "-" + number))
        .orElseGet(
            () ->
                IntStream.rangeClosed(1, Registrar.MAX_REGISTRATIONS)
                    .mapToObj(number -> host + "-" + number)
                    .toList());
  }

  /** The daemon checks these. */
  private ObjectNode fields() {
    ObjectNode fields = JsonTree.NODES.objectNode();
    port.ifPresent(number -> fields.put("port", number));
    address.ifPresent(host -> fields.put("address", host));
    zone.ifPresent(name -> fields.put("zone", name));
    labels.forEach(fields.putObject("labels")::put);
    return fields.put("weight", weight).put("replicas", replicas).put("spread", spread);
  }

  private static CommandFailure usage(String message) {
    return new CommandFailure(ExitCode.USAGE, Printable.text(message));
  }
}
