package io.ringdaemon.daemon.warnings;

import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.daemon.disk.KeptFiles;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.table.internal.TableAges;
import io.ringdaemon.time.Loop;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.http.Router;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reports the {@link KeptFiles}, each with the step that ends its warning. Any thread. */
public final class KeptFileWarnings implements Feature {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final DataDir dir;
  private final Loop loop;
  private volatile boolean stopped;

  public KeptFileWarnings(NodeContext node) {
    this.dir = node.dataDir();
    this.loop = node.world().loop();
    loop.execute(this::check);
  }

  private void check() {
    if (stopped) {
      return;
    }
    if (dir.kept().isIdle()) {
      loop.onBeat(INTERVAL, this::check);
    } else {
      var _ =
          dir.checkKeptFiles().whenComplete((done, failure) -> loop.onBeat(INTERVAL, this::check));
    }
  }

  @Override
  public Optional<Summary> summary() {
    List<Finding> problems = new ArrayList<>();
    dir.kept()
        .all()
        .forEach(kept -> problems.add(finding(kept).withSubject(kept.file().toString())));
    dir.kept()
        .failure()
        .ifPresent(why ->
            problems.add(
                warning(
                    ProblemCode.DISK_FAILING,
                    "not saved",
                    "Data can't be set aside for " + why + ".",
                    "That file isn't written until then.",
                    "Fix data_dir.")));
    return problems.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary("Data directory", "/docs/data.md", problems));
  }

  private Finding finding(KeptFiles.Kept kept) {
    Path file = kept.file();
    String detail = kept.detail().isEmpty() ? "" : ": " + kept.detail();
    return switch (kept.kind()) {
      case DAMAGED ->
          warning(
              ProblemCode.DATA_SET_ASIDE,
              "damaged file",
              "The file %s is damaged%s.".formatted(file, detail),
              "Nothing of it is used. This node gets what the other hosts have; what only it had is lost.",
              "Check the disk, and your lists, jobs and keys. Then delete or move the file.");
      case UNREADABLE ->
          warning(
              ProblemCode.DISK_FAILING,
              "unreadable file",
              "This daemon may not read %s.".formatted(file),
              "Nothing of it is used.",
              "Run this as root, and restart the daemon: " + dir.commandForRights());
      case REPLACED ->
          warning(
              ProblemCode.DATA_SET_ASIDE,
              "replaced data",
              "Other hosts went on without data that this one had, with an empty table or a restored store. Its copy is kept in %s."
                  .formatted(file),
              "Confirmed changes may be lost, and work may have run twice.",
              "Go back to that copy as docs/data.md says, or delete the file.");
      case UNDONE ->
          warning(
              ProblemCode.DATA_SET_ASIDE,
              "undone edit",
              "Edits were undone by another leader%s.".formatted(detail),
              "It had missed them. This host's version is kept in %s.".formatted(file),
              "Read that file, and make the edits again that you still want. Then delete it.");
      case HOLD ->
          warning(
              ProblemCode.DATA_SET_ASIDE,
              "old data",
              "A saved table is older than %d days, so %s keeps it on hold."
                  .formatted(TableAges.MAX_COPY.toDays(), file),
              "It could bring back what was deleted since. Its work waits, unless other hosts have a current table.",
              "Check the clock, and start the other hosts. To use the old table, run this on each host while its daemon runs: rm "
                  + file);
    };
  }

  private static Finding warning(
      ProblemCode code, String label, String what, String effect, String action) {
    return new Finding(code, Finding.Level.WARNING, label, what, effect, action);
  }

  @Override
  public void routes(Router router, DaemonState state) {}

  @Override
  public CompletionStage<Void> stop() {
    stopped = true;
    return CompletableFuture.completedFuture(null);
  }
}
