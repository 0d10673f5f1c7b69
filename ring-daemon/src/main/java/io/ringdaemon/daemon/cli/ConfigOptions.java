package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.config.ConfigFolder;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.ShorthandFlags;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options for the configuration, shared by {@code run}, {@code config} and {@code migrate}. */
final class ConfigOptions {
  @Option(names = "--config.file", paramLabel = "FILE", description = "Configuration file (YAML).")
  private Optional<Path> file = Optional.empty();

  @Option(
      names = "--config.dir",
      paramLabel = "FOLDER",
      description = "Also read this folder's *.yaml files, in the order of their names.")
  private Optional<Path> folder = Optional.empty();

  @Option(
      names = "--config.expand-env",
      description = "Replace $${VAR} and $${VAR:default} in the file.")
  private boolean expandEnv;

  @Option(
      names = "--set",
      paramLabel = "OPTION=VALUE",
      description = "Set any option by its path. The value is YAML. Repeatable.")
  private List<String> sets = List.of();

  @Option(
      names = "--node-name",
      paramLabel = "NAME",
      description = "Name of this node. Default: the host name.")
  private Optional<String> nodeName = Optional.empty();

  @Option(
      names = "--bind",
      paramLabel = "HOST:PORT",
      description = "Gossip address. Default: 127.0.0.1:7946.")
  private Optional<String> bind = Optional.empty();

  @Option(
      names = "--advertise",
      paramLabel = "HOST[:PORT]",
      description = "Gossip address that other nodes should use. IPv6 with a port: [ADDRESS]:PORT.")
  private Optional<String> advertise = Optional.empty();

  @Option(
      names = "--join",
      paramLabel = "SEED",
      split = ",",
      hideParamSyntax = true,
      description = "Node to join: HOST:PORT, dns+NAME:PORT or dnssrv+NAME. Repeatable.")
  private List<String> join = List.of();

  @Option(
      names = "--http",
      paramLabel = "HOST:PORT",
      description = "HTTP address. Default: 127.0.0.1:7980.")
  private Optional<String> http = Optional.empty();

  @Option(names = "--data-dir", paramLabel = "DIR", description = "Data directory. Default: data.")
  private Optional<String> dataDir = Optional.empty();

  DaemonConfig resolve() {
    return sources(List.of()).asService().resolve(System.getenv());
  }

  /** {@code more} as further {@code --set}. */
  ConfigSources sources(List<String> more) {
    var all = new ArrayList<>(sets);
    all.addAll(more);
    var flags = new ShorthandFlags(nodeName, bind, advertise, join, http, dataDir);
    return new ConfigSources(file, folder.map(ConfigFolder::new), expandEnv, all, flags);
  }
}
