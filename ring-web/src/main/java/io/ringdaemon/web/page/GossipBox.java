package io.ringdaemon.web.page;

import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.MessageStatus;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/**
 * The state of gossip and its last messages, on the members page.
 *
 * @param delay a sentence
 * @param zone empty if gossip ignores zones
 */
public record GossipBox(String delay, String zone, int queued, List<MessageRow> messages) {
  private static final int MAX_SHOWN = 50;

  /** A message on the page. */
  public record MessageRow(
      String href,
      When at,
      String way,
      String peer,
      String kind,
      int bytes,
      String keys,
      String changed) {}

  static GossipBox of(GossipStatus status, Instant now) {
    return new GossipBox(
        delay(status),
        Wording.shown(status.zone()),
        status.queued(),
        status.messages().stream().limit(MAX_SHOWN).map(one -> row(one, now)).toList());
  }

  private static String delay(GossipStatus status) {
    if (status.delays() == 0) {
      return "No recent changes from other nodes.";
    }
    return String.format(
        Locale.ROOT,
        "Changes reach this node in %s (median) and %s (99th percentile). %s.",
        millis(status.delayP50()),
        millis(status.delayP99()),
        Wording.count(status.delays(), "measurement", "measurements"));
  }

  private static String millis(double seconds) {
    return seconds < 10
        ? String.format(Locale.ROOT, "%,.0f ms", seconds * 1_000)
        : String.format(Locale.ROOT, "%,.0f s", seconds);
  }

  static MessageRow row(MessageStatus message, Instant now) {
    return new MessageRow(
        Paths.viewMessage(message.id()),
        When.of(message.at(), now),
        message.sent() ? "to" : "from",
        Wording.shown(message.peer()),
        Wording.shown(message.kind()),
        message.bytes(),
        Wording.names(message.keys()),
        message.sent() ? "" : message.changed().isEmpty() ? "–" : Wording.names(message.changed()));
  }
}
