package io.ringdaemon.daemon.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A file that a configuration names and the daemon must be able to use.
 *
 * @param option the option or section that names it
 * @param program whether it is run, and not only read
 */
record NeededFile(String option, Path path, boolean program) {
  /** Keys, certificates, accounts, passwords, and programs that are given by their path. */
  static List<NeededFile> of(DaemonConfig config) {
    List<NeededFile> all = new ArrayList<>();
    read("server", config.server().files().files().stream(), all);
    read("memberlist", config.memberlist().protection().files().stream(), all);
    config
        .rings()
        .forEach((name, ring) -> {
          String at = "rings." + name;
          read(at + ".kvstore", ring.kvstore().files(), all);
          run(at + ".checks", ring.checks().stream().map(CheckConfig::exec), all);
          hooks(
              at + ".leader_election.on_leader_start", ring.leaderElection().onLeaderStart(), all);
          hooks(at + ".leader_election.on_leader_stop", ring.leaderElection().onLeaderStop(), all);
        });
    config
        .partitionRings()
        .forEach((name, ring) ->
            read("partition_rings." + name + ".kvstore", ring.kvstore().files(), all));
    if (config.discoverRings()) {
      read("discovery.kvstore", config.discovery().kvstore().files(), all);
    }
    if (config.ha().enabled()) {
      read("ha.kvstore", config.ha().kvstore().files(), all);
    }
    hooks("on_problem", config.onProblem(), all);
    JobsConfig.OPTIONS.forEach(option -> hooks("jobs." + option, config.jobs().hooks(option), all));
    return all.stream().distinct().toList();
  }

  private static void read(String option, Stream<Path> files, List<NeededFile> all) {
    files.forEach(file -> all.add(new NeededFile(option, file, false)));
  }

  private static void hooks(String option, List<HookConfig> hooks, List<NeededFile> all) {
    run(option, hooks.stream().map(HookConfig::command), all);
  }

  private static void run(String option, Stream<List<String>> commands, List<NeededFile> all) {
    commands
        .filter(words -> !words.isEmpty() && words.getFirst().contains("/"))
        .forEach(words -> all.add(new NeededFile(option, Path.of(words.getFirst()), true)));
  }
}
