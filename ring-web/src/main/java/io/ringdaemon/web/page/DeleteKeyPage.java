package io.ringdaemon.web.page;

import io.ringdaemon.web.KeyStatus;
import io.ringdaemon.web.health.Wording;

/**
 * Asks before a key of the gossip store is deleted.
 *
 * @param used whether a ring of this node's configuration is kept there
 * @param wrong what was wrong with the last try; empty: this is the first
 */
public record DeleteKeyPage(
    Frame frame, String id, String name, int entries, boolean used, String wrong) {

  static String render(PageData data, KeyStatus key, String wrong) {
    boolean used = data.rings().stream().anyMatch(ring -> ring.isAt(key.key()));
    String name = Wording.shown(key.key());
    return Templates.render(
        data,
        "deleteKey",
        new DeleteKeyPage(
            Frame.of(data, "/memberlist", "Delete " + name + "?", "").still(),
            key.key(),
            name,
            key.entries(),
            used,
            wrong));
  }
}
