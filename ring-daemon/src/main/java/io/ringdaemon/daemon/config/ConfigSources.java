package io.ringdaemon.daemon.config;

import io.ringdaemon.daemon.local.LogFormat;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Everything the configuration is made from, the weakest first: defaults, the file, the folder,
 * {@code --set}, the shorthand flags.
 *
 * @param file the config file, if there is one
 * @param folder of further files
 * @param expandEnv whether {@code ${VAR}} in the files is replaced
 * @param sets {@code path.to.option=value} each
 * @param flags shorthand flags, see {@link ShorthandFlags}
 */
public record ConfigSources(
    Optional<Path> file,
    Optional<ConfigFolder> folder,
    boolean expandEnv,
    List<String> sets,
    ShorthandFlags flags) {
  /** Without a folder. */
  public ConfigSources(
      Optional<Path> file, boolean expandEnv, List<String> sets, ShorthandFlags flags) {
    this(file, Optional.empty(), expandEnv, sets, flags);
  }

  /** A main file, with the folder conf.d beside it if there is one. */
  public static ConfigSources withFolderBeside(Path file) {
    var folder = Optional.of(ConfigFolder.beside(file)).filter(it -> Files.isDirectory(it.path()));
    return new ConfigSources(Optional.of(file), folder, false, List.of(), ShorthandFlags.NONE);
  }

  /**
   * For a command that looks at the service's configuration: the package's file brings its folder.
   */
  public ConfigSources asService() {
    return new ConfigSources(
        file, folder.or(() -> file.flatMap(ConfigFolder::ofPackage)), expandEnv, sets, flags);
  }

  /** In the order in which they are read. */
  public List<Path> files() {
    return Stream.concat(file.stream(), folderFiles().stream()).toList();
  }

  private List<Path> folderFiles() {
    return folder.map(ConfigFolder::files).orElse(List.of());
  }

  /**
   * Lines such as "restart_grace: FILE:3:1", for all that was written. Empty without further files.
   */
  public List<String> origins(Map<String, String> environment) {
    if (folderFiles().isEmpty()) {
      return List.of();
    }
    Layer written = ConfigTree.join(layers(environment));
    return written.values().stream()
        .map(it -> Described.path(it) + ": " + written.origins().of(it))
        .toList();
  }

  /** A sentence for each option of the main file that a file of the folder replaces. */
  public List<String> overrides(Map<String, String> environment) {
    List<Layer> layers = layers(environment);
    Layer main = layers.getFirst();
    Layer written = ConfigTree.join(layers);
    return main.values().stream()
        .filter(it -> !main.options().at(it).equals(written.options().at(it)))
        .map(it -> "%s overrides %s.".formatted(written.origins().of(it), Described.path(it)))
        .toList();
  }

  /** A file alone. */
  public static ConfigSources of(Path file) {
    return new ConfigSources(Optional.of(file), false, List.of(), ShorthandFlags.NONE);
  }

  /** The configuration, or a {@link ConfigException} that says what is wrong with which option. */
  public DaemonConfig resolve(Map<String, String> environment) {
    return resolve(environment, Optional.empty());
  }

  /** The same, on a host that may have another address than the configured one. */
  public DaemonConfig resolve(Map<String, String> environment, Optional<NewAddress> moved) {
    List<Layer> layers = layers(environment);
    moved.ifPresent(address -> layers.addAll(address.layers(ConfigTree.bind(layers))));
    DaemonConfig config = ConfigTree.bind(layers);
    return config.nodeName().isEmpty() ? config.withNodeName(HostName.read()) : config;
  }

  /**
   * The format of the log, even if other options are wrong. Throws only if the file can't be read
   * as YAML.
   */
  public LogFormat logFormat(Map<String, String> environment) {
    String last =
        layers(environment).stream()
            .flatMap(layer -> layer.options().at("/server/log_format").stringValueOpt().stream())
            .reduce("", (earlier, later) -> later);
    return last.equalsIgnoreCase("json") ? LogFormat.JSON : LogFormat.TEXT;
  }

  List<Layer> layers(Map<String, String> environment) {
    var layers = new ArrayList<Layer>();
    file.ifPresent(path -> layers.add(ConfigFile.read(path, expandEnv, environment)));
    folderFiles()
        .forEach(path -> layers.add(ConfigFile.read(path, expandEnv, environment).appending()));
    sets.forEach(set -> layers.add(SetOption.parse(set)));
    layers.addAll(flags.layers());
    return layers;
  }
}
