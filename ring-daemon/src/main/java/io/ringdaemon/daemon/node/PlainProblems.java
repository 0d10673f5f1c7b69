package io.ringdaemon.daemon.node;

import io.ringdaemon.election.Alert;
import io.ringdaemon.gossip.mesh.MeshProblem;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.MemberFindings;
import io.ringdaemon.web.health.Wording;

/**
 * Makes findings of the problems that ring-core and ring-gossip report. Where a problem's text says
 * what to do, the finding adds only the effect.
 */
public final class PlainProblems {
  private PlainProblems() {}

  public static Finding critical(ProblemCode code, String text, String effect, String action) {
    return of(code, Level.ALARM, text, effect, action);
  }

  private static Finding of(
      ProblemCode code, Level level, String text, String effect, String action) {
    return new Finding(code, level, "alert", Wording.stop(Wording.sentence(text)), effect, action);
  }

  public static Finding of(Alert alert) {
    String text = alert.text();
    return switch (alert.kind()) {
      case NOT_SAVED ->
          critical(
              ProblemCode.DISK_FAILING,
              text,
              "Its keys may move when the daemon restarts.",
              "Fix data_dir.");
      case RIVAL ->
          critical(
              ProblemCode.NAME_CONFLICT,
              text,
              "This node owns no keys, and can't lead.",
              "Give each host its own node_name and instance_id.");
      case OLDER_DAEMON ->
          critical(
              ProblemCode.OLDER_RELEASE,
              text,
              "Daemons of these releases can't work together, so work may run twice.",
              "");
      case CANNOT_LEAD ->
          critical(ProblemCode.CANNOT_LEAD, text, "Only other hosts can take over.", "");
      case NOT_SET_UP ->
          critical(
              ProblemCode.CANNOT_LEAD,
              text,
              "It doesn't lead and grants no work, so that it repeats no job of other hosts.",
              "Run \"ring-daemon init --hosts=ADDRESS,...\" on the first or only host, and \"ring-daemon init --join\" on the others.");
      case CLOCK_WRONG ->
          critical(ProblemCode.CLOCK_WRONG, text, "Only other hosts can take over.", "");
      case SETTINGS_DIFFER ->
          critical(
              ProblemCode.SETTINGS_DIFFER,
              text,
              "The hosts may disagree until their settings are the same.",
              "");
      case VOTER_MISSING ->
          critical(ProblemCode.VOTER_MISSING, text, "The ring survives fewer failures.", "");
      case STEP_DOWNS ->
          of(ProblemCode.LEADER_FLAPPING, Level.WARNING, text, "Each election delays work.", "");
      case STALLS ->
          of(ProblemCode.HOST_STALLING, Level.WARNING, text, "Their requests are slow.", "");
    };
  }

  static Finding of(MeshProblem problem) {
    String text = problem.text();
    return switch (problem.kind()) {
      case DETOUR ->
          of(
              ProblemCode.GOSSIP_FAILING,
              Level.WARNING,
              text,
              "The two hosts depend on that detour.",
              "");
      case NO_SEED -> gossipFails(text).ofKind(MemberFindings.NO_SEED);
      case FAILING -> gossipFails(text);
    };
  }

  private static Finding gossipFails(String text) {
    return critical(
        ProblemCode.GOSSIP_FAILING,
        text,
        "This node may miss changes of other hosts, and they may miss its own.",
        "Check the other hosts, the gossip port between them, and their keys.");
  }

  public static Finding ofStore(String text) {
    return critical(
        ProblemCode.STORE_UNAVAILABLE,
        text,
        "Lookups use the last known ring. Changes wait, and leaders stop.",
        "Check the store, the network and the credentials.");
  }
}
