package io.ringdaemon.daemon.config;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The user that a daemon runs as. Root can read every file, so a check by root has to ask what this
 * user can read. It asks in a process of that user, so groups and access control lists count.
 *
 * @param group the primary group; empty for the user's own
 * @param groups those that the process has besides the user's
 * @param hidden folders that systemd hides from the process
 * @param directory where relative paths begin
 */
public record DaemonUser(
    String name,
    String group,
    List<String> groups,
    List<Path> hidden,
    Path directory,
    Place place) {
  /** Whether the daemon will read the checked file where it is now. */
  enum Place {
    INSTALLED,
    STAGED,
    UNKNOWN
  }

  private static final Path SERVICE_FOLDER = Path.of("/etc/ring-daemon");
  private static final Path SERVICE_DATA = Path.of("/var/lib/ring-daemon");
  private static final String PROPERTIES =
      "ExecStart,User,Group,SupplementaryGroups,ProtectHome,PrivateTmp,WorkingDirectory";
  private static final int TIMEOUT_SECONDS = 30;

  /** A user that starts the daemon in the current directory. */
  public static DaemonUser named(String name) {
    return new DaemonUser(
        name, "", List.of(), List.of(), Path.of("").toAbsolutePath(), Place.UNKNOWN);
  }

  /**
   * The user of the systemd service, if {@code file} is for that service, or may be staged for it.
   * One with a data directory of its own is for another daemon. Blocks.
   */
  public static Optional<DaemonUser> ofService(Path file, DaemonConfig config) throws IOException {
    return Files.isDirectory(Path.of("/run/systemd/system"))
        ? ofUnit(
            output("systemctl", "show", "--property=" + PROPERTIES, "ring-daemon.service"),
            file,
            config)
        : Optional.empty();
  }

  /** {@code shown}: the unit's properties, as {@code systemctl show} prints them. */
  static Optional<DaemonUser> ofUnit(String shown, Path file, DaemonConfig config) {
    Map<String, String> unit = new HashMap<>();
    shown
        .lines()
        .map(line -> line.split("=", 2))
        .filter(pair -> pair.length == 2)
        .forEach(pair -> unit.put(pair[0], pair[1]));
    Path whole = file.toAbsolutePath().normalize();
    boolean used =
        whole.startsWith(SERVICE_FOLDER)
            || unit.getOrDefault("ExecStart", "").contains(whole + " ");
    String user = unit.getOrDefault("User", "");
    boolean mayBeStaged =
        config.dataDir().equals(ConfigTree.bind(List.of()).dataDir())
            || Path.of(config.dataDir()).equals(SERVICE_DATA);
    if (!(used || mayBeStaged) || user.isEmpty()) {
      return Optional.empty();
    }
    List<String> hidden = new ArrayList<>();
    if (unit.getOrDefault("ProtectHome", "").equals("yes")) { // "tmpfs" allows exceptions
      hidden.addAll(List.of("/home", "/root", "/run/user"));
    }
    if (unit.getOrDefault("PrivateTmp", "").equals("yes")) {
      hidden.addAll(List.of("/tmp", "/var/tmp"));
    }
    String directory = unit.getOrDefault("WorkingDirectory", "");
    return Optional.of(
        new DaemonUser(
            user,
            unit.getOrDefault("Group", ""),
            words(unit.getOrDefault("SupplementaryGroups", "")),
            hidden.stream().map(Path::of).toList(),
            Path.of(directory.startsWith("/") ? directory : "/"),
            used ? Place.INSTALLED : Place.STAGED));
  }

  /**
   * Throws a {@link ConfigException} with every file that this user can't use: those that were
   * {@code read} unless the first is staged, and those that their content {@code config} names.
   * Needs root. Blocks.
   *
   * @throws IOException if no process can be started as this user
   */
  public void refuseUnusable(List<Path> read, DaemonConfig config) throws IOException {
    List<NeededFile> files = new ArrayList<>(NeededFile.of(config));
    List<String> become = become();
    List<Path> whole = read.stream().map(it -> it.toAbsolutePath().normalize()).toList();
    if (!isStaged(whole.getFirst(), become)) {
      files.addAll(
          0, whole.stream().map(it -> new NeededFile("configuration", it, false)).toList());
    }
    List<String> problems = new ArrayList<>();
    for (NeededFile needed : files) {
      problem(become, needed).ifPresent(why -> problems.add(needed.option() + ": " + why));
    }
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
  }

  /** Tools such as Ansible stage a file in a private folder. */
  private boolean isStaged(Path file, List<String> become) throws IOException {
    return place == Place.UNKNOWN
        ? !file.startsWith(SERVICE_FOLDER)
            && !may(become, "-x", Objects.requireNonNull(file.getParent()))
        : place == Place.STAGED;
  }

  private Optional<String> problem(List<String> become, NeededFile needed) throws IOException {
    Path path = directory.resolve(needed.path());
    if (!Files.exists(path)) {
      return Optional.of(
          "%s: the daemon looks for it in %s: give its whole path"
              .formatted(needed.path(), directory));
    }
    Path real = path.toRealPath();
    for (Path folder : hidden) {
      if (path.startsWith(folder) || real.startsWith(folder)) {
        return Optional.of(
            "%s: systemd hides %s from the service: move the file to %s"
                .formatted(path, folder, SERVICE_FOLDER));
      }
    }
    if (may(become, needed.program() ? "-x" : "-r", path)) {
      return Optional.empty();
    }
    for (Path named : List.of(path, real)) {
      for (int depth = 1; depth < named.getNameCount(); depth++) {
        Path folder = Path.of("/").resolve(named.subpath(0, depth));
        if (!may(become, "-x", folder)) {
          return Optional.of(
              "%s: user %s may not enter %s: allow that, or move the file"
                  .formatted(path, name, folder));
        }
      }
    }
    return Optional.of(
        needed.program()
            ? "%s: user %s may not run it: chmod a+rx %s".formatted(path, name, real)
            : "%s: user %s may not read it: chown %s %s".formatted(path, name, name, real));
  }

  /** The beginning of a command that runs as this user. */
  private List<String> become() throws IOException {
    List<String> all = new ArrayList<>(words(output("id", "-G", "--", name)));
    String primary = group.isEmpty() ? all.getFirst() : group;
    all.addAll(groups);
    return List.of(
        "setpriv", "--reuid=" + name, "--regid=" + primary, "--groups=" + String.join(",", all));
  }

  private static boolean may(List<String> become, String test, Path path) throws IOException {
    Stream<String> ask =
        Stream.of("sh", "-c", "test \"$1\" \"$2\"; echo $?", "sh", test, path.toString());
    return output(Stream.concat(become.stream(), ask).toArray(String[]::new)).endsWith("0");
  }

  private static List<String> words(String text) {
    return Stream.of(text.split(" ", -1)).filter(word -> !word.isEmpty()).toList();
  }

  /**
   * What a program prints, which must fit into a pipe. Fails with that text if the program does.
   */
  private static String output(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        throw new IOException(command[0] + " didn't end within " + TIMEOUT_SECONDS + " s");
      }
      String text =
          new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
      if (process.exitValue() != 0) {
        throw new IOException(text);
      }
      return text;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException(command[0] + " was interrupted");
    } finally {
      process.destroyForcibly();
    }
  }
}
