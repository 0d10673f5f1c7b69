package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.ClientOptions;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Progress;
import io.ringdaemon.daemon.console.RawAnswer;
import io.ringdaemon.daemon.console.Table;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/**
 * {@code debug}: collects information for a bug report in one file. The file names what couldn't be
 * collected.
 */
@Command(
    name = "debug",
    description = {
      "Collect information for a bug report",
      "",
      "Writes a ZIP file with version, configuration, members, rings, leaders, events, metrics and a"
          + " thread dump. Secrets are removed, names and addresses aren't. Check it before you send"
          + " it."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon debug",
      "  ring-daemon debug --file=/tmp/ring-1.zip --url=http://10.0.0.5:7980",
      "",
      "Exit codes: 0 success, 1 can't write the file, 2 wrong usage, 3 can't reach the daemon"
    })
final class DebugCommand extends CliCommand {
  private static final Duration BETWEEN_METRICS = Duration.ofSeconds(2);

  @Mixin(name = ClientCommand.CONNECTION)
  private ClientOptions daemon;

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description =
          "Output file. Default: ring-daemon-debug-NODE-TIME.zip in the current directory.")
  private Optional<Path> file = Optional.empty();

  /** Paths to request, by file name in the archive. */
  private final Map<String, String> paths = new LinkedHashMap<>();

  private final StringBuilder notes = new StringBuilder();

  @Override
  public Integer call() {
    DaemonClient client = daemon.client(ticker());
    JsonNode version = client.get("/version").orFail().body();
    Instant now = InstantSource.system().instant().truncatedTo(ChronoUnit.SECONDS);
    Path target = file.orElseGet(() -> defaultName(version, now));
    notes.append(
        "ring-daemon debug of %s at %s, by %s%n%n".formatted(client, now, VersionCommand.line()));
    choose(client);
    try (OutputStream out = created(target);
        ZipOutputStream zip = new ZipOutputStream(out)) {
      gather(client, zip);
      put(zip, "README.txt", notes.toString().getBytes(StandardCharsets.UTF_8));
    } catch (FileAlreadyExistsException exists) {
      throw new CommandFailure(
          ExitCode.USAGE, target + " already exists. Choose another file with --file=FILE.");
    } catch (NoSuchFileException absent) {
      throw new CommandFailure(ExitCode.NO, "Can't write " + target + ": no such directory.");
    } catch (AccessDeniedException denied) {
      throw new CommandFailure(ExitCode.NO, "Can't write " + target + ": permission denied.");
    } catch (IOException unwritable) {
      throw new CommandFailure(
          ExitCode.NO, "Can't write " + target + ": " + unwritable.getMessage());
    }
    out().println("Wrote " + target + ".");
    out().println("Secrets are removed, names and addresses aren't. Check it before you send it.");
    out().flush();
    return ExitCode.OK;
  }

  private static Path defaultName(JsonNode version, Instant now) {
    String node = Table.field(version, "node").replaceAll("[^A-Za-z0-9._-]", "_");
    String time = now.toString().replaceAll("[:-]", "");
    return Path.of("ring-daemon-debug-%s-%s.zip".formatted(node, time));
  }

  /** Readable by the owner only, because it describes the host in detail. */
  private static OutputStream created(Path target) throws IOException {
    Files.createFile(
        target, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    return Files.newOutputStream(target);
  }

  private void choose(DaemonClient client) {
    paths.put("metrics-1.txt", "/metrics");
    paths.put("version.json", "/version");
    paths.put("health.json", "/api/v1/health");
    paths.put("config.yaml", "/config");
    paths.put("ready.txt", "/ready");
    paths.put("threads.txt", "/debug/threads");
    paths.put("members.json", "/api/v1/members");
    paths.put("rings.json", ClientCommand.RINGS);
    int number = 0;
    for (JsonNode ring : client.get(ClientCommand.RINGS).body().path("rings")) {
      String name = Table.field(ring, "ring");
      String folder = "ring-" + ++number + "-" + name.replaceAll("[^A-Za-z0-9._-]", "_") + "/";
      String path = ClientCommand.ringPath(name);
      paths.put(folder + "ring.json", path);
      paths.put(folder + "leader.json", path + "/leader");
      paths.put(folder + "events.json", path + "/events");
      paths.put(folder + "ownership.json", path + "/ownership");
    }
  }

  private void gather(DaemonClient client, ZipOutputStream zip) throws IOException {
    Progress progress = new Progress(err(), paths.size() + 1);
    for (Map.Entry<String, String> one : paths.entrySet()) {
      progress.next(one.getKey());
      ask(client, zip, one.getKey(), one.getValue());
    }
    progress.next("metrics-2.txt");
    ticker().pause(BETWEEN_METRICS);
    ask(client, zip, "metrics-2.txt", "/metrics");
    progress.clear();
  }

  private void ask(DaemonClient client, ZipOutputStream zip, String name, String path)
      throws IOException {
    RawAnswer answer;
    try {
      answer = client.raw(path);
    } catch (CommandFailure failure) {
      note(name, "missing. GET " + path + ": " + failure.getMessage());
      return;
    }
    put(zip, name, answer.bytes());
    if (!answer.ok()) {
      note(name, "GET " + path + " failed: " + answer.problem());
    }
  }

  private void put(ZipOutputStream zip, String name, byte[] bytes) throws IOException {
    zip.putNextEntry(new ZipEntry(name));
    zip.write(bytes);
    zip.closeEntry();
    note(name, bytes.length + " bytes");
  }

  private void note(String name, String what) {
    notes.append(name).append(": ").append(what).append(System.lineSeparator());
  }
}
