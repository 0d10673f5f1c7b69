package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.config.ConfigChange;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.HttpFiles;
import io.ringdaemon.daemon.local.LogSetup;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.node.PlainProblems;
import io.ringdaemon.daemon.runtime.ApplicationRings;
import io.ringdaemon.daemon.runtime.RingRuntime;
import io.ringdaemon.daemon.runtime.StoreCredentials;
import io.ringdaemon.gossip.mesh.security.WatchedFiles;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Applies a changed configuration to a running daemon, and reports what it couldn't apply.
 *
 * <p><b>Threading:</b> any thread.
 */
public final class Reloads {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");

  private final AtomicReference<DaemonConfig> config;
  private final NodeContext node;
  private final Supplier<Map<String, RingRuntime>> rings;
  private final ApplicationRings applications;
  private final HttpCredentials credentials;
  private final StoreCredentials storeCredentials;
  private volatile String refusedReload = "";
  private volatile List<String> awaitRestart = List.of(); // options
  private volatile Optional<Finding> unreadFile = Optional.empty();
  private volatile List<Finding> ofFiles = List.of();
  private volatile Supplier<CompletionStage<String>> reloader =
      () -> refuseReload(List.of("the daemon is still starting"));

  Reloads(
      AtomicReference<DaemonConfig> config,
      NodeContext node,
      Supplier<Map<String, RingRuntime>> rings,
      ApplicationRings applications,
      HttpCredentials credentials,
      StoreCredentials storeCredentials) {
    this.config = config;
    this.node = node;
    this.rings = rings;
    this.applications = applications;
    this.credentials = credentials;
    this.storeCredentials = storeCredentials;
  }

  /**
   * Takes up what can be changed while running, and logs what that was and what waits for a
   * restart; a file of certificates or keys that can't be used changes nothing, see {@link
   * #refuseReload}. Blocks: not on the loop.
   *
   * @return completes with why it was refused, or with an empty text once the rings have it
   */
  public synchronized CompletionStage<String> reload(DaemonConfig next) {
    storeCredentials.check();
    DaemonConfig running = Objects.requireNonNull(config.get());
    Set<String> voting =
        rings.get().entrySet().stream()
            .filter(ring -> ring.getValue().vote().isPresent())
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    ConfigChange change = ConfigChange.between(running, next, voting);
    DaemonConfig now = change.effective();
    try {
      WatchedFiles.Content<HttpFiles.Loaded> http = WatchedFiles.read(now.server().files());
      node.gossip()
          .ifPresent(it -> node.threads().await(it.reload(running.memberlist(), now.memberlist())));
      credentials.use(http);
    } catch (RuntimeException refused) {
      return refuseReload(List.of(String.valueOf(refused.getMessage())));
    }
    applications.restartGrace(now.restartGrace());
    LogSetup.level(now.server().logLevel());
    config.set(now);
    refusedReload = "";
    awaitRestart = change.left();
    LOG.log(
        Level.INFO,
        "The configuration was reloaded. changed_options={0}",
        change.taken().isEmpty() ? "none" : String.join(",", change.taken()));
    if (!change.left().isEmpty()) {
      LOG.log(
          Level.WARNING,
          "The reload is incomplete: only a restart changes {0}.",
          String.join(",", change.left()));
    }
    CompletableFuture<String> done = new CompletableFuture<>();
    node.world()
        .loop()
        .execute( // unlike a stage, the loop logs an exception
            () -> {
              try {
                reloadRings(now, !change.left().isEmpty());
              } finally {
                done.complete("");
              }
            });
    return done;
  }

  private void reloadRings(DaemonConfig now, boolean needsRestart) {
    rings
        .get()
        .forEach((name, ring) -> {
          Optional.ofNullable(now.rings().get(name)).ifPresent(ring::reload);
          ring.restartGrace(now.restartGrace());
          ring.needsRestart(needsRestart);
          ring.hasProblemHooks(!now.onProblem().isEmpty());
        });
  }

  /**
   * Logs why another configuration wasn't taken up, and shows the first reason until a reload
   * succeeds: whoever asked for it sees no answer to a signal.
   */
  public CompletionStage<String> refuseReload(List<String> problems) {
    refusedReload = problems.getFirst();
    problems.forEach(problem ->
        LOG.log(Level.ERROR, "The reload is refused, and nothing has changed: {0}", problem));
    return CompletableFuture.completedFuture(problems.getFirst());
  }

  /** Sets what reads the configuration again when a client asks for that. Any thread. */
  public void reloadBy(Supplier<CompletionStage<String>> reloader) {
    this.reloader = reloader;
  }

  /** Reads the configuration again. Blocks, and then completes as {@link #reload} does. */
  CompletionStage<String> reloadOnRequest() {
    return reloader.get();
  }

  /** Shows that the file has changes that weren't reloaded, or no longer. Any thread. */
  public void reportUnreadFile(Optional<Finding> finding) {
    unreadFile = finding;
  }

  /**
   * Shows what is wrong with the files themselves, such as a secret that every user can read. Any
   * thread.
   */
  public void reportFiles(List<Finding> findings) {
    ofFiles = findings;
  }

  Optional<Feature.Summary> summary() {
    List<Finding> findings = new ArrayList<>();
    List<String> options = awaitRestart;
    if (!options.isEmpty()) {
      findings.add(
          new Finding(
              ProblemCode.CONFIG_NOT_APPLIED,
              Finding.Level.WARNING,
              "restart",
              "Changes of the configuration wait for a restart: "
                  + String.join(", ", options)
                  + ".",
              "The daemon still runs with the earlier values.",
              "Restart it: systemctl restart ring-daemon"));
    }
    unreadFile.ifPresent(findings::add);
    findings.addAll(ofFiles);
    return findings.isEmpty()
        ? Optional.empty()
        : Optional.of(new Feature.Summary("Configuration file", "/config", findings));
  }

  /** Empty unless the last reload was refused. */
  Optional<Finding> refusal() {
    return Optional.of(refusedReload)
        .filter(why -> !why.isEmpty())
        .map(why ->
            PlainProblems.critical(
                ProblemCode.CONFIG_NOT_APPLIED,
                "The last reload was refused, and the old configuration is still in use: " + why,
                "The next start may fail for the same reason.",
                "Correct it and reload again."));
  }
}
