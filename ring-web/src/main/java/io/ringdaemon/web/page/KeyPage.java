package io.ringdaemon.web.page;

import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.KeyStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.page.RingPage.Fact;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A key of the gossip store: its decoded value, its version, who changed it lately.
 *
 * @param value its first lines
 * @param cut how many characters are left out
 * @param changes the last messages that changed it here
 * @param ring where it is shown as a ring, if it is one of this node's
 */
public record KeyPage(
    Frame frame,
    String name,
    boolean deleted,
    List<Fact> facts,
    String value,
    int cut,
    String plain,
    String deletion,
    List<GossipBox.MessageRow> changes,
    String ring) {
  private static final int MAX = 100_000;

  static String render(PageData data, KeyStatus key, Optional<GossipStatus> gossip) {
    return Templates.render(data, "key", of(data, key, gossip));
  }

  static KeyPage of(PageData data, KeyStatus key, Optional<GossipStatus> gossip) {
    When updated = When.of(key.updated(), data.now());
    String name = Wording.shown(key.key());
    StringBuilder shown = new StringBuilder();
    int length = 0;
    for (String part : key.text()) {
      shown.append(part, 0, Math.min(part.length(), MAX - shown.length()));
      length += part.length();
    }
    return new KeyPage(
        Frame.of(data, "/memberlist", name, "").at(Paths.viewKey(key.key())),
        name,
        key.deleted(),
        List.of(
            new Fact("Codec", Wording.shown(key.codec())),
            new Fact("Local version", Long.toString(key.version())),
            new Fact("Last changed", updated.utc() + " (" + updated.relative() + ")"),
            new Fact("Entries", Integer.toString(key.entries())),
            new Fact("Tombstones", Integer.toString(key.tombstones())),
            new Fact("Size", String.format(Locale.ROOT, "%,d bytes", key.bytes()))),
        Wording.lines(shown.toString()),
        length - shown.length(),
        Paths.viewKey(key.key()) + "&format=text",
        Paths.deleteKey(key.key()),
        gossip.map(status -> changes(status, key, data.now())).orElse(List.of()),
        ring(data, key).map(Paths::ring).orElse(""));
  }

  private static List<GossipBox.MessageRow> changes(
      GossipStatus gossip, KeyStatus key, Instant now) {
    return gossip.messages().stream()
        .filter(message -> !message.sent() && message.changed().contains(key.key()))
        .map(message -> GossipBox.row(message, now))
        .toList();
  }

  private static Optional<String> ring(PageData data, KeyStatus key) {
    return data.rings().stream()
        .filter(ring -> ring.isAt(key.key()))
        .map(RingStatus::name)
        .findFirst();
  }
}
