package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.config.ConfigException;
import io.ringdaemon.daemon.config.Defaults;
import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Ticker;
import io.ringdaemon.daemon.local.Background;
import io.ringdaemon.daemon.local.Journal;
import io.ringdaemon.daemon.local.LogLevel;
import io.ringdaemon.daemon.process.Updates;
import io.ringdaemon.daemon.setup.InitCommand;
import io.ringdaemon.daemon.setup.RotateCommand;
import io.ringdaemon.feature.drain.DrainCommand;
import io.ringdaemon.feature.elections.ElectionsCommand;
import io.ringdaemon.feature.hosts.VotersCommand;
import io.ringdaemon.feature.jobs.JobCommand;
import io.ringdaemon.feature.jobs.JobsCommand;
import io.ringdaemon.feature.lead.LeadCommand;
import io.ringdaemon.feature.pools.commands.PoolCommand;
import io.ringdaemon.feature.pools.commands.WorkCommand;
import io.ringdaemon.feature.registrations.RegisterCommand;
import io.ringdaemon.feature.silences.SilenceCommand;
import io.ringdaemon.feature.snapshots.SnapshotCommand;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;

/** The program: reads the command line and runs one command. */
@Command(
    name = "ring-daemon",
    customSynopsis = "ring-daemon COMMAND [OPTIONS]",
    commandListHeading = "",
    description = {
      "Divides work among your processes, in any language.",
      "",
      "  One process leads:         use a client library, see docs/leader.md.",
      "  One server for each key:   use \"register\".",
      "  One worker for each item:  use \"work\".",
      "  One host for each job:     use \"job\".",
      "",
      "One small daemon on each host is all it needs: no etcd, Consul or ZooKeeper."
    },
    footer = {
      "",
      "Run \"ring-daemon COMMAND --help\" for options and examples.",
      "A running daemon serves the manual: http://127.0.0.1:7980/README.md"
    })
public final class Main extends CliCommand {
  /** The commands for one task, under one heading of the help. */
  private record Group(String heading, List<Class<? extends CliCommand>> commands) {}

  private static final List<Group> GROUPS =
      List.of(
          new Group(
              "Set up",
              List.of(
                  InitCommand.class,
                  RunCommand.class,
                  ConfigCommand.class,
                  KeygenCommand.class,
                  JoinCommand.class)),
          new Group(
              "Divide keys among processes",
              List.of(
                  RegisterCommand.class,
                  OwnersCommand.class,
                  RingCommand.class,
                  RingsCommand.class)),
          new Group(
              "Give each item of a list one worker", List.of(WorkCommand.class, PoolCommand.class)),
          new Group(
              "Run a program on one host",
              List.of(JobCommand.class, JobsCommand.class, LeadCommand.class)),
          new Group(
              "Operate",
              List.of(
                  StatusCommand.class,
                  SilenceCommand.class,
                  MembersCommand.class,
                  LeaderCommand.class,
                  ElectionsCommand.class,
                  EventsCommand.class,
                  DrainCommand.class,
                  LeaveCommand.class,
                  ForgetCommand.class,
                  ResignCommand.class,
                  VotersCommand.class,
                  AcceptEtcdCommand.class,
                  RotateCommand.class,
                  SnapshotCommand.class,
                  DebugCommand.class)),
          new Group(
              "Advanced",
              List.of(
                  AttachCommand.class,
                  MigrateCommand.class,
                  ReadOnlyCommand.class,
                  PartitionsCommand.class,
                  PartitionCommand.class)),
          new Group(
              "Help",
              List.of(
                  HelpCommand.class,
                  ManCommand.class,
                  CompletionCommand.class,
                  VersionCommand.class)));

  /** All commands, in the order of the help. */
  private static final List<Class<? extends CliCommand>> COMMANDS = new ArrayList<>();

  static {
    for (Group group : GROUPS) { // a stream would delay the start of every command
      COMMANDS.addAll(group.commands());
    }
  }

  private final Ticker ticker;

  private Main(Ticker ticker) {
    this.ticker = ticker;
  }

  @Override
  protected Ticker ticker() {
    return ticker;
  }

  /** Runs the command in {@code args} and ends the process with its exit code. */
  public static void main(String[] args) {
    // Other programs read our numbers, and some languages have digits of their own.
    Locale.setDefault(Locale.ENGLISH);
    // HttpCall and HttpDialer need these, but the JDK reads them with any first request. They allow
    // the header Host and a proxy's password, and keep the true cause of a failure to connect.
    System.setProperty("jdk.httpclient.allowRestrictedHeaders", "host");
    System.setProperty("jdk.http.auth.tunneling.disabledSchemes", "");
    System.setProperty("jdk.httpclient.disableRetryConnect", "true");
    if (args.length == 1 && (args[0].equals("version") || args[0].equals("--version"))) {
      System.out.println(VersionCommand.line()); // without picocli: a third of the time
      return;
    }
    // Java puts this character in place of those that it can't read in the locale's character set.
    if (String.join("", args).contains("\uFFFD")
        && !"UTF-8".equals(System.getProperty("sun.jnu.encoding"))) {
      System.err.println(
          "ring-daemon: This host has no locale with UTF-8, so arguments can only contain ASCII."
              + " Install C.UTF-8, or another one.");
      System.exit(ExitCode.USAGE);
    }
    boolean runs = args.length > 0 && args[0].equals("run");
    Updates.prepare(runs || (args.length > 0 && args[0].equals("attach")));
    // Loading these takes about as long as reading the command line.
    Background.thread("prepare", runs ? Defaults::load : DaemonClient::prepare).start();
    if (runs) {
      shortenNameCache();
    }
    // Otherwise picocli opens every jar to look for Groovy, and prepares types that no option has.
    System.setProperty("picocli.disable.closures", "true");
    System.setProperty("picocli.converters.excludes", "java[.](sql|time)[.].*");
    int code = execute(args);
    System.out.flush();
    System.exit(code);
  }

  /**
   * Java keeps a name's addresses for 30 s and a failed lookup for 10 s, so a voter that returns at
   * a new address would be missed that long. A time that the operator has set stays. Java reads
   * these properties at its first lookup.
   */
  private static void shortenNameCache() {
    if (Security.getProperty("networkaddress.cache.ttl") == null
        && System.getProperty("sun.net.inetaddr.ttl") == null) {
      Security.setProperty("networkaddress.cache.ttl", "1");
      Security.setProperty("networkaddress.cache.negative.ttl", "1");
    }
  }

  static int execute(String... args) {
    Optional<ClientCommand> frequent = Shortcut.find(args);
    if (frequent.isEmpty()) {
      return commandLineFor(Ticker.SYSTEM, args).execute(args);
    }
    var out = new PrintWriter(System.out, true, Charset.defaultCharset());
    var err = new PrintWriter(System.err, true, Charset.defaultCharset());
    return Shortcut.run(frequent.get(), args[0], out, err);
  }

  /** The command line with all commands. */
  static CommandLine newCommandLine() {
    return newCommandLine(Ticker.SYSTEM, COMMANDS);
  }

  /**
   * With only the command that {@code args} name, if there is such a command: reading the options
   * of all others takes longer than most commands run.
   */
  static CommandLine commandLineFor(Ticker ticker, String... args) {
    String name = args.length == 0 ? "" : args[0];
    for (Class<? extends CliCommand> type : COMMANDS) {
      if (type.getSimpleName().equalsIgnoreCase(name.replace("-", "") + "Command")
          && type.getAnnotation(Command.class).name().equals(name)) {
        return newCommandLine(ticker, List.of(type));
      }
    }
    return newCommandLine(ticker, COMMANDS);
  }

  private static CommandLine newCommandLine(
      Ticker ticker, List<Class<? extends CliCommand>> commands) {
    CommandLine line = new CommandLine(new Main(ticker));
    for (Class<? extends CliCommand> command : commands) {
      line.addSubcommand(
          command); // a reference to this method would keep picocli out of the archive
    }
    return configured(line);
  }

  static CommandLine configured(CommandLine line) {
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.setExpandAtFiles(false); // "@file" can be an argument of the command of "lead"
    layOutHelp(line);
    line.setUsageHelpWidth(100);
    line.setUsageHelpLongOptionsMaxWidth(34);
    line.setParameterExceptionHandler(
        (wrong, args) -> WrongUsage.tell(wrong, wrong.getCommandLine().getErr()));
    line.setExecutionExceptionHandler((failure, command, result) -> fail(failure, command));
    return line;
  }

  private static void layOutHelp(CommandLine line) {
    line.getCommandSpec()
        .usageMessage()
        .abbreviateSynopsis(true)
        .sortOptions(false)
        .parameterListHeading("%n")
        .optionListHeading(line.getSubcommands().isEmpty() ? "%n" : "");
    line.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, Main::options);
    line.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, Main::commands);
    line.getSubcommands().values().forEach(Main::layOutHelp);
  }

  /**
   * The command's own options first, then those of the connection; none above a list of commands.
   */
  private static String options(Help help) {
    if (!help.subcommands().isEmpty()) {
      return "";
    }
    CommandSpec connection = help.commandSpec().mixins().get(ClientCommand.CONNECTION);
    List<OptionSpec> own = new ArrayList<>(help.commandSpec().options());
    if (connection == null) {
      return help.optionListExcludingGroups(own) + help.optionListGroupSections();
    }
    own.removeAll(connection.options());
    return help.optionListExcludingGroups(own)
        + "%nConnection:%n".formatted()
        + help.optionListExcludingGroups(connection.options());
  }

  /** One line for each command. */
  static String commands(Help help) {
    var text = new StringBuilder();
    help.subcommands()
        .forEach((name, command) -> {
          String heading = headingBefore(name);
          text.append(heading.isEmpty() ? "" : "%n%s%n".formatted(heading))
              .append("  %-12s".formatted(name))
              .append(command.commandSpec().usageMessage().description()[0])
              .append(System.lineSeparator());
        });
    return text.toString();
  }

  /** The heading of the group that begins with this command; otherwise empty. */
  static String headingBefore(String command) {
    return GROUPS.stream()
        .filter(group ->
            group.commands().getFirst().getAnnotation(Command.class).name().equals(command))
        .map(Group::heading)
        .findFirst()
        .orElse("");
  }

  /** Without a command: the help, as an error. */
  @Override
  public Integer call() {
    throw new ParameterException(commandLine(), "No command given.");
  }

  static int tell(CommandFailure failure, PrintWriter err) {
    err.println(errorLine(failure.getMessage()));
    err.flush();
    return failure.exitCode();
  }

  private static String errorLine(@Nullable String problem) {
    return Journal.ofStandardError().mark(LogLevel.ERROR, "ring-daemon: " + problem);
  }

  private static int fail(Exception failure, CommandLine command) throws Exception {
    PrintWriter err = command.getErr();
    if (failure instanceof CommandFailure known) {
      return tell(known, err);
    }
    if (failure instanceof ConfigException config) {
      config.problems().forEach(problem -> err.println(errorLine(problem)));
      err.flush();
      return ExitCode.USAGE;
    }
    throw failure;
  }
}
