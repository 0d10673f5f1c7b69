package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.console.CliCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.gossip.mesh.security.SecretFileException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code rotate}: one step of a {@link Rotation} on this host. */
@Command(
    name = "rotate",
    customSynopsis = "ring-daemon rotate --begin | --accept | --finish [OPTIONS]",
    description = {
      "Replace the secrets of the join token",
      "",
      "Replaces the key for gossip and the operator's and worker's tokens that init has made, without"
          + " a restart. Use --begin on one host and --accept on the others, then --finish on all."
          + " Each step can be repeated."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon rotate --begin",
      "  ring-daemon rotate --accept",
      "  ring-daemon rotate --finish",
      "",
      "Exit codes: 0 success, 1 refused or failed, 2 wrong usage or token"
    })
public final class RotateCommand extends CliCommand {
  @Option(names = "--begin", description = "Make new secrets, and print their join token.")
  private boolean begin;

  @Option(
      names = "--accept",
      description = "Add the new secrets. Asks for their join token, or reads standard input.")
  private boolean accept;

  @Option(names = "--finish", description = "Remove the old secrets, if all hosts have the new.")
  private boolean finish;

  @Option(
      names = "--force",
      description = "With --finish: cut off hosts that lack the new secrets.")
  private boolean force;

  @Option(names = "--dir", paramLabel = "DIR", description = "The directory that init was given.")
  private Optional<Path> dir = Optional.empty();

  /** Only to refuse them without showing them. */
  @Parameters(hidden = true)
  private List<String> arguments = List.of();

  @Override
  public Integer call() {
    if (!arguments.isEmpty()) {
      throw new ParameterException(
          commandLine(),
          "rotate takes no arguments. Give the token on standard input, where other users can't see it.");
    }
    if (Stream.of(begin, accept, finish).filter(given -> given).count() != 1
        || (force && !finish)) {
      throw new ParameterException(
          commandLine(),
          "Use one of --begin, --accept and --finish, and --force only with --finish.");
    }
    Installation installation = Installation.of(dir);
    try {
      var files = new SetupFiles(installation);
      files.requireSetUp();
      Optional<JoinToken> given = accept ? Optional.of(JoinToken.ask(err())) : Optional.empty();
      Interruption.guard(
          err(),
          interruption ->
              step(
                  new Rotation(installation.dir(), files, interruption),
                  given,
                  installation.dir()));
    } catch (IOException failed) {
      throw new CommandFailure(ExitCode.NO, "Can't replace the secrets: " + DataDir.text(failed));
    } catch (SecretFileException unusable) {
      throw new CommandFailure(ExitCode.NO, "Can't replace the secrets: " + unusable.getMessage());
    }
    out().flush();
    return ExitCode.OK;
  }

  private void step(Rotation rotation, Optional<JoinToken> given, Path own) throws IOException {
    String option = dir.isPresent() ? " --dir=DIR" : "";
    String last =
        "The old secrets still work. Once all hosts have the new ones, run on each: ring-daemon rotate --finish"
            + option;
    if (begin) {
      rotation.begin();
      out()
          .printf(
              "On each other host, run \"ring-daemon rotate --accept%s\" and paste this new join token.%n%n%s%n%n%s%n",
              option, NodeSetup.freshToken(own).text(), last);
    } else if (given.isPresent()) {
      out()
          .println(
              rotation.accept(given.get())
                  ? "This host has the new secrets. " + last
                  : "Nothing has changed: the secrets of this token are this host's only ones.");
    } else {
      out()
          .println(
              rotation.finish(force)
                  ? "The old secrets no longer work on this host. \"ring-daemon status\" names hosts where they do."
                  : "Nothing has changed: this host's last rotation is finished. \"ring-daemon status\" says whether it has missed a later one.");
    }
  }
}
