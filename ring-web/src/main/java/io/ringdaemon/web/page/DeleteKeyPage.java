package io.ringdaemon.web.page;

import io.ringdaemon.web.KeyStatus;
import io.ringdaemon.web.health.Wording;

/**
 * Asks before a key of the gossip store is deleted.
 *
 * @param effect what is lost with it
 * @param wrong what was wrong with the last try; empty: this is the first
 */
public record DeleteKeyPage(
    Frame frame, String id, String name, int entries, String effect, String wrong) {

  static String render(PageData data, KeyStatus key, String wrong) {
    String name = Wording.shown(key.key());
    return Templates.render(
        data,
        "deleteKey",
        new DeleteKeyPage(
            Frame.of(data, "/memberlist", "Delete " + name + "?", "").still(),
            key.key(),
            name,
            key.entries(),
            effect(key.codec()),
            wrong));
  }

  /** Only rings and their leaders are known to come back. */
  private static String effect(String codec) {
    return switch (codec) {
      case "ringDesc", "applicationRingDesc" ->
          "This key stores a ring. Running instances will rejoin immediately. The others are removed.";
      case "leaderRecord" -> "This key says who leads a ring. Its daemons will write it again.";
      case "partitionRingDesc" ->
          "This key stores a partition ring. The states and locks of its partitions are lost. Running owners create their partitions again, and those become active and get keys.";
      case "poolTable" ->
          "This key stores pools or elections. Their lists, settings and history can be lost for good, and their work stops. To remove only one, use \"ring-daemon pool NAME --remove\" or \"ring-daemon elections NAME --remove\".";
      case "jobTable" ->
          "This key stores jobs. Their runs and pauses can be lost for good, so a job may run twice in its period. To remove only one, use the page of jobs.";
      case "lockTable", "locks", "lockRevision" ->
          "This key stores sessions, locks and their values. They can be lost for good, so a lock may be granted while its holder still works.";
      case "electedReplicas", "replicaDesc" ->
          "This key stores which Prometheus replicas are elected. Others may be elected next, which can lose or double samples.";
      case "maintenance" ->
          "This key stores which hosts are in maintenance. Without it, two hosts may be told at once that they can be turned off.";
      default -> "What it stores can be lost for good. Delete it only if nothing uses it any more.";
    };
  }
}
