package io.ringdaemon.daemon.assembly;

import io.ringdaemon.daemon.local.TaskFailures;
import io.ringdaemon.daemon.node.NodeContext;
import io.ringdaemon.daemon.node.PlainProblems;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects the problems of the node itself, which belong to no ring and no feature. Any thread. */
final class NodeProblems {
  private final NodeContext node;
  private final HttpCredentials credentials;
  private final Optional<RotationWatch> rotation;
  private final Reloads reloads;
  private final ReplacedJava java = new ReplacedJava(Path.of(System.getProperty("java.home")));
  private volatile String hiddenRings = "";

  NodeProblems(
      NodeContext node,
      HttpCredentials credentials,
      Optional<RotationWatch> rotation,
      Reloads reloads) {
    this.node = node;
    this.credentials = credentials;
    this.rotation = rotation;
    this.reloads = reloads;
  }

  /** Shows from now on why some rings are missing. */
  void reportHiddenRings(String why) {
    hiddenRings = why;
  }

  /**
   * Finds them.
   *
   * @param sharedNames rings of daemons for whose names applications have registered too
   * @param isLastHost the other host has left for good, so no seed is expected to answer
   */
  List<Finding> find(List<String> sharedNames, boolean isLastHost) {
    List<Finding> found = new ArrayList<>();
    node.gossip().ifPresent(it -> found.addAll(it.findings(!isLastHost)));
    for (String text : rotation.map(RotationWatch::alerts).orElse(List.of())) {
      found.add(
          PlainProblems.critical(
              ProblemCode.ROTATION_UNFINISHED, text, "The old secrets are still accepted.", ""));
    }
    for (String text : credentials.alerts(node.world().now())) {
      found.add(
          PlainProblems.critical(
              ProblemCode.CREDENTIALS_AT_RISK,
              text,
              "Clients may be locked out, or strangers let in.",
              ""));
    }
    if (!node.dataDir().trouble().isEmpty()) {
      found.add(
          PlainProblems.critical(
              ProblemCode.DISK_FAILING,
              node.dataDir().trouble(),
              "Tokens and epochs can't be saved, so this node doesn't become the leader.",
              "Fix data_dir and restart the daemon."));
    }
    reloads.refusal().ifPresent(found::add);
    if (!hiddenRings.isEmpty()) {
      found.add(
          PlainProblems.critical(
              ProblemCode.RINGS_MISSING, hiddenRings, "Their problems aren't reported here.", ""));
    }
    sharedNames.stream().map(NodeProblems::sharedName).forEach(found::add);
    java.notice().ifPresent(found::add);
    return found;
  }

  private static Finding sharedName(String ring) {
    return PlainProblems.critical(
            ProblemCode.NAME_CONFLICT,
            "Applications on other hosts have registered in a ring \"%s\", but here that is the name of a ring of daemons"
                .formatted(ring),
            "This node shows only that one.",
            "Give the applications' ring another name: renaming a ring of daemons leaves its jobs, pools and locks behind.")
        .withSubject(ring);
  }

  static Feature.Summary failedTask(String failure) {
    var finding =
        new Finding(
            ProblemCode.INTERNAL_ERROR,
            Finding.Level.WARNING,
            "internal error",
            "Internal error: " + failure + ".",
            "The task is repeated. While it fails, a check or an update is missing.",
            "Report it with the log. This warning ends %d minutes after the last failure."
                .formatted(TaskFailures.SHOWN.toMinutes()));
    return new Feature.Summary("Internal errors", "/health", List.of(finding));
  }
}
