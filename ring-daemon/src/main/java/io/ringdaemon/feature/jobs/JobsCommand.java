package io.ringdaemon.feature.jobs;

import io.ringdaemon.daemon.console.Ages;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code jobs [NAME]}: lists jobs or the runs of one, or changes one. */
@Command(
    name = "jobs",
    description = {
      "List, pause or remove jobs",
      "",
      "Shows the last run of each job, or the latest runs of one. Below them are due times, the turns that were"
          + " skipped and, for operators, the standard error of the last failed run."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon jobs",
      "  ring-daemon jobs backup --pause",
      "",
      "Exit codes: 0 success, 1 no such job or refused, 2 wrong usage, 3 can't reach the daemon"
    })
public final class JobsCommand extends ClientCommand {
  @Parameters(paramLabel = "NAME", arity = "0..1", description = "The job. Default: all.")
  private Optional<String> name = Optional.empty();

  @Option(names = "--pause", description = "Begin no more runs, and stop a service.")
  private boolean pause;

  @Option(names = "--resume", description = "Undo --pause.")
  private boolean resume;

  @Option(names = "--remove", description = "Forget the job. It returns if a host asks for it.")
  private boolean remove;

  @Option(
      names = "--fold",
      description =
          "In etcd and Consul: make all jobs one value again, as daemons without gossip need it.")
  private boolean fold;

  @Override
  protected int ask(DaemonClient daemon) {
    String path = "/api/v1/jobs" + name.map(it -> "/" + PercentEncoding.encode(it)).orElse("");
    if (Stream.of(pause, resume, remove).filter(set -> set).count() > name.stream().count()) {
      throw new CommandFailure(
          ExitCode.USAGE, "Name a job, and use only one of --pause, --resume and --remove.");
    }
    if (fold) {
      return fold(daemon);
    }
    if (remove) {
      daemon.change("DELETE", path, null).orFail();
      err().println("Removed the job " + name.orElseThrow() + ".");
      return ExitCode.OK;
    }
    if (pause || resume) {
      daemon.change("POST", path + (pause ? "/pause" : "/resume"), null).orFail();
    }
    JsonNode body = daemon.get(path).orFail().body();
    Table table =
        new Table("JOB", "EVERY", "STATUS", "HOST", "BEGAN", "ENDED", "RESULT", "EXIT", "REASON");
    for (JsonNode job : name.isPresent() ? List.of(body) : body.path("jobs")) {
      for (JsonNode run : job.path("runs")) {
        table.row(
            Table.field(job, "job"),
            Table.field(job, "every"),
            run.equals(job.path("runs").get(0)) ? Table.field(job, "status") : "",
            Table.field(run, "host"),
            Ages.NOW.of(Table.field(run, "beganAt")),
            Ages.NOW.of(Table.field(run, "endedAt")),
            Table.field(run, "state"),
            Table.field(run, "exitCode"),
            Table.field(run, "reason"));
      }
    }
    warnIfOutdated(body);
    showRings(body);
    print(body, table);
    if (!json() && !pause && !resume) {
      out().flush();
      if (name.isPresent()) {
        new JobNotes(daemon, out()).printOne(body);
      } else {
        new JobNotes(daemon, err()).printAll(body.path("jobs")); // scripts read a line per job
      }
    }
    return ExitCode.OK;
  }

  private int fold(DaemonClient daemon) {
    if (name.isPresent()) {
      throw new CommandFailure(ExitCode.USAGE, "--fold is for all jobs. Leave out the name.");
    }
    daemon.change("POST", "/api/v1/job-table/fold", null).orFail();
    err().println("The jobs are one value now.");
    return ExitCode.OK;
  }

  /** Not in columns, because scripts count those. */
  private void showRings(JsonNode body) {
    if (body.hasNonNull("ring")) {
      err().println("Ring: " + ring(body));
    }
    for (JsonNode job : body.path("jobs")) {
      if (!job.path("ring").equals(body.path("ring"))) {
        err().println(Table.field(job, "job") + " is still in the ring " + ring(job));
      }
    }
    err().flush();
  }

  private static String ring(JsonNode of) {
    return Table.field(of, "ring") + " (" + Table.field(of, "strength") + ")";
  }
}
