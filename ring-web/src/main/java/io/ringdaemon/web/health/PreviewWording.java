package io.ringdaemon.web.health;

import io.ringdaemon.ring.Preview;
import java.util.ArrayList;
import java.util.List;

/** How pages and the check of a drain word a {@link Preview}. */
public final class PreviewWording {
  private PreviewWording() {}

  /** As in {@code b (19.8%) and a (12.0%)}; empty if no instance would get more keys. */
  public static String heirs(Preview preview) {
    return Wording.names(
        preview.heirs().stream()
            .map(it -> "%s (%s)".formatted(Wording.shown(it.id()), Wording.fine(it.gain())))
            .toList());
  }

  /** Sentences about a removal. Without replication, there are none about replicas. */
  public static String removal(Preview preview) {
    if (preview.moved() == 0) {
      return "No key would move, because no lookup leads there now.";
    }
    String heirs = heirs(preview);
    if (heirs.isEmpty()) {
      return "No other instance is healthy and active, so no key would have an owner.";
    }
    List<String> sentences = new ArrayList<>();
    sentences.add(
        "%s of the keys would move, to %s.".formatted(Wording.fine(preview.moved()), heirs));
    preview
        .replicas()
        .filter(it -> it.now() > 1)
        .map(it ->
            it.after() < it.now()
                ? "Each key would have %s instead of %d."
                    .formatted(Wording.count(it.after(), "owner", "owners"), it.now())
                : "With replicas, %s of the keys would get another owner."
                    .formatted(Wording.fine(it.changed())))
        .ifPresent(sentences::add);
    return String.join(" ", sentences);
  }
}
