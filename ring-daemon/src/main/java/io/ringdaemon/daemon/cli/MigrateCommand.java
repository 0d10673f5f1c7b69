package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.assembly.Migration;
import io.ringdaemon.daemon.assembly.Migration.Entry;
import io.ringdaemon.daemon.assembly.Migration.Side;
import io.ringdaemon.daemon.assembly.Migration.StoreUnreachable;
import io.ringdaemon.daemon.config.ConfigCheck;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.StoreSpec;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Progress;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.daemon.local.LogFormat;
import io.ringdaemon.daemon.local.LogLevel;
import io.ringdaemon.daemon.local.LogSetup;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code migrate}: copies rings to another store and verifies the copy. */
@Command(
    name = "migrate",
    customSynopsis = "ring-daemon migrate --from=STORE --to=STORE [OPTIONS]",
    description = "Copy rings to another store and verify the copy",
    sortOptions = false,
    footer = {
      "",
      "STORE is etcd, consul or memberlist, at the address in the configuration, or",
      "etcd://HOST:PORT[,...], consul://HOST:PORT, memberlist://HOST:PORT[,...]. Nothing is deleted.",
      "If both stores have an instance, the newer entry wins. Daemons can keep running;",
      "docs/store-migration.md explains the steps.",
      "",
      "Examples:",
      "  ring-daemon migrate --from memberlist://127.0.0.1:7946 --to etcd://127.0.0.1:2379",
      "  ring-daemon migrate --from memberlist --to etcd --config.file=ring.yaml --check",
      "",
      "Exit codes: 0 both stores agree, 1 they differ, 2 wrong usage, 3 can't reach a store"
    })
final class MigrateCommand extends CliCommand {
  @Option(names = "--from", required = true, paramLabel = "STORE", description = "Source store.")
  private String from;

  @Option(names = "--to", required = true, paramLabel = "STORE", description = "Target store.")
  private String to;

  @Option(names = "--check", description = "Only compare the stores.")
  private boolean check;

  @Option(
      names = "--ring",
      paramLabel = "NAME",
      description = "The ring. Repeatable. Default: all rings in the configuration.")
  private List<String> rings = List.of();

  @Mixin private ConfigOptions config;

  @Override
  public Integer call() {
    LogSetup.start(LogLevel.ERROR, LogFormat.TEXT);
    StoreSpec left = store(from, "--from");
    StoreSpec right = store(to, "--to");
    DaemonConfig resolved = config.resolve();
    Collection<String> names = rings.isEmpty() ? resolved.rings().keySet() : rings;
    DaemonConfig source = moved(resolved, left, names, "source");
    DaemonConfig target = moved(resolved, right, names, "target");
    try {
      if (!check) {
        copy(source, target, names);
      }
      return compare(source, target, names) ? ExitCode.OK : ExitCode.NO;
    } catch (StoreUnreachable away) {
      throw new CommandFailure(ExitCode.UNREACHABLE, String.valueOf(away.getMessage()));
    }
  }

  private static StoreSpec store(String text, String option) {
    return StoreSpec.parse(text)
        .orElseThrow(() ->
            new CommandFailure(
                ExitCode.USAGE,
                "Invalid %s \"%s\": use memberlist, etcd or consul, optionally with an address such as etcd://HOST:PORT."
                    .formatted(option, text)));
  }

  private DaemonConfig moved(
      DaemonConfig resolved, StoreSpec spec, Collection<String> names, String end) {
    String nodeName = "migrate-" + end + "-" + ProcessHandle.current().pid();
    DaemonConfig moved =
        config.sources(spec.sets(resolved, names, nodeName)).resolve(System.getenv());
    ConfigCheck.refuseUnstartable(moved);
    return moved;
  }

  private void copy(DaemonConfig source, DaemonConfig target, Collection<String> names) {
    try (Side left = new Side(source);
        Side right = new Side(target)) {
      names.forEach(ring -> refuseStoredPools(left, ring));
      var progress = new Progress(err(), names.size());
      for (String ring : names) {
        progress.next("copying " + ring);
        int copied = Migration.copy(left, right, ring);
        progress.clear();
        out().println("%s: copied %d instances".formatted(ring, copied));
        out().flush();
      }
    }
  }

  /** No lock covers both stores, so a copy of a pool would grant its items a second time. */
  private static void refuseStoredPools(Side source, String ring) {
    List<String> pools = Migration.storedPools(source, ring);
    if (!pools.isEmpty()) {
      throw new CommandFailure(
          ExitCode.NO,
          "Nothing was copied, because the ring %s has pools or elections, which can't be moved: %s. A snapshot can move them: see docs/store-migration.md, \"Before you begin\"."
              .formatted(ring, String.join(", ", pools)));
    }
  }

  /** Uses new connections, so that it compares what was really stored. */
  private boolean compare(DaemonConfig source, DaemonConfig target, Collection<String> names) {
    boolean agree = true;
    try (Side left = new Side(source);
        Side right = new Side(target)) {
      var progress = new Progress(err(), names.size());
      for (String ring : names) {
        progress.next("comparing " + ring);
        List<Entry> entries = Migration.compare(left, right, ring);
        var tables = Migration.compareTables(left, right, ring);
        List<String> pools = Migration.pools(left, ring);
        progress.clear();
        if (!pools.isEmpty()) {
          err()
              .println(
                  "ring-daemon: Warning: The pools and elections of %s aren't copied: %s. Their work stops if the ring moves to etcd or Consul, until they are created again there."
                      .formatted(ring, String.join(", ", pools)));
          err().flush();
        }
        Table table = new Table("RING", "INSTANCE", "RESULT", "");
        for (Entry entry : entries) {
          String state = entry.state().name().toLowerCase(Locale.ROOT);
          table.row(ring, entry.id(), state, entry.text());
        }
        if (!entries.isEmpty()) {
          out().print(table.text(Ansi.AUTO.enabled()));
        }
        long good = entries.stream().filter(Entry::agrees).count();
        out()
            .println(
                "%s: %d of %d instances agree%s"
                    .formatted(
                        ring,
                        good,
                        entries.size(),
                        good == entries.size() ? "" : ". The stores differ."));
        agree &= good == entries.size();
        for (Migration.TableState state : tables) {
          out()
              .println(
                  "%s: %d of %d entries of %s agree%s"
                      .formatted(
                          ring,
                          state.entries() - state.behind(),
                          state.entries(),
                          state.name(),
                          state.behind() == 0 ? "" : ". The stores differ."));
          agree &= state.behind() == 0;
        }
      }
    }
    return agree;
  }
}
