package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.config.ConfigCheck;
import io.ringdaemon.daemon.config.ConfigFolder;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.ConfigText;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.DaemonUser;
import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.config.MissingOptions;
import io.ringdaemon.daemon.config.ShorthandFlags;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code config}: check or print a configuration without a running daemon. */
@Command(
    name = "config",
    customSynopsis = "ring-daemon config COMMAND [OPTIONS]",
    commandListHeading = "%nCommands:%n",
    description = {"Check or print the configuration", "", "Works without a running daemon."},
    subcommands = {ConfigCommand.Check.class, ConfigCommand.Print.class},
    footer = {
      "",
      "Examples:",
      "  ring-daemon config check ring.yaml",
      "  ring-daemon config print --defaults",
      "",
      "Exit codes: 0 success, 2 the configuration has problems"
    })
final class ConfigCommand extends CliCommand {
  @Override
  public Integer call() {
    throw new ParameterException(commandLine(), "Use \"config check\" or \"config print\".");
  }

  /** {@code config check FILE}. */
  @Command(
      name = "check",
      description = {
        "Check a configuration file",
        "",
        "Reports every problem with its line, the option and what was expected, and names recommended options that the file lacks. Run by root"
            + " beside the systemd service, it also reports files that the service can't read."
      },
      footer = {
        "",
        "Examples:",
        "  ring-daemon config check ring.yaml",
        "  ring-daemon config check ring.yaml --config.expand-env",
        "",
        "Exit codes: 0 success, 2 the file has problems"
      })
  static final class Check extends CliCommand {
    @Parameters(paramLabel = "FILE", description = "The configuration file (YAML).")
    private Path file;

    @Option(
        names = "--config.dir",
        paramLabel = "FOLDER",
        description =
            "Also read this folder's *.yaml files. Default for the package's file: its conf.d.")
    private Optional<Path> folder = Optional.empty();

    @Option(
        names = "--config.expand-env",
        description = "Replace $${VAR} and $${VAR:default} in the file.")
    private boolean expandEnv;

    @Option(
        names = "--as-user",
        paramLabel = "NAME",
        description =
            "Report files that this user can't read. Needs root. Default: the service's user.")
    private Optional<String> asUser = Optional.empty();

    @Override
    public Integer call() {
      var sources =
          new ConfigSources(
                  Optional.of(file),
                  folder.map(ConfigFolder::new),
                  expandEnv,
                  List.of(),
                  ShorthandFlags.NONE)
              .asService();
      DaemonConfig config = sources.resolve(System.getenv());
      ConfigCheck.refuseUnstartable(config);
      checkAsDaemonUser(sources, config);
      ConfigFolder.unread(sources)
          .ifPresent(it -> err().println("ring-daemon: warning: " + it.what() + " " + it.action()));
      ConfigCheck.warnings(config)
          .forEach(warning -> err().println("ring-daemon: warning: " + warning));
      err().print(MissingOptions.advice(sources, System.getenv()));
      err().flush();
      sources.files().forEach(read -> out().println(read + ": OK"));
      return ExitCode.OK;
    }

    private void checkAsDaemonUser(ConfigSources sources, DaemonConfig config) {
      if (!System.getProperty("user.name").equals("root")) {
        if (asUser.isPresent()) {
          throw new ParameterException(commandLine(), "Only root can use --as-user.");
        }
        return;
      }
      try {
        Optional<DaemonUser> user =
            asUser.isPresent() ? asUser.map(DaemonUser::named) : DaemonUser.ofService(file, config);
        if (user.isPresent()) {
          user.get().refuseUnusable(sources.files(), config);
        }
      } catch (IOException failed) {
        String why = "check what the daemon's user may read: " + failed.getMessage();
        if (asUser.isPresent()) {
          throw new CommandFailure(ExitCode.USAGE, "Can't " + why);
        }
        err().println("ring-daemon: warning: can't " + why);
      }
    }
  }

  /** {@code config print}. */
  @Command(
      name = "print",
      description = {
        "Print the configuration as YAML",
        "",
        "Prints what \"ring-daemon run\" would use with the same options."
      },
      footer = {
        "",
        "Examples:",
        "  ring-daemon config print --defaults > ring.yaml",
        "  ring-daemon config print --config.file=ring.yaml --diff",
        "",
        "Exit codes: 0 success, 2 the configuration has problems"
      })
  static final class Print extends CliCommand {
    @Mixin private ConfigOptions config;
    @ArgGroup private Form form = new Form();

    /** At most one of these. */
    static final class Form {
      @Option(names = "--defaults", description = "Print the defaults and explain each option.")
      private boolean defaults;

      @Option(names = "--diff", description = "Print only what differs from the defaults.")
      private boolean difference;
    }

    @Override
    public Integer call() {
      out().print(text());
      out().flush();
      return ExitCode.OK;
    }

    private String text() {
      if (form.defaults) {
        return Defaults.TEXT;
      }
      DaemonConfig resolved = config.resolve();
      List<String> origins = config.sources(List.of()).asService().origins(System.getenv());
      return (form.difference ? ConfigText.difference(resolved) : ConfigText.whole(resolved))
          + (origins.isEmpty()
              ? ""
              : "\n# Where each value is written:\n#   " + String.join("\n#   ", origins) + "\n");
    }
  }
}
