package io.ringdaemon.web.api;

import io.ringdaemon.ring.Preview;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.http.HttpProblem;
import io.ringdaemon.web.http.Params;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a change of a ring would move. */
record PreviewJson(
    String ring,
    double movedShare,
    @Nullable Replicas replicas,
    @Nullable Added added,
    List<Share> instances) {
  private static final int MAX_ADDED = 20_000;

  record Replicas(double changedShare, int now, int after) {}

  record Added(int count, int tokenCount, double share) {}

  record Share(String id, double now, double after) {}

  /** The query has {@code without}, which can be repeated, and {@code add}. */
  static PreviewJson of(Ring ring, Params query) {
    List<String> without = query.all("without");
    for (String id : without) {
      if (!ring.hasInstance(id)) {
        throw RingApi.unknown(ring.name(), id);
      }
    }
    int added = added(query.first("add").orElse("0"));
    Preview preview = Preview.of(ring, without, added);
    return new PreviewJson(
        ring.name(),
        preview.moved(),
        preview.replicas().map(it -> new Replicas(it.changed(), it.now(), it.after())).orElse(null),
        added == 0 ? null : new Added(added, preview.tokensOfNew(), preview.shareOfNew()),
        preview.instances().stream().map(it -> new Share(it.id(), it.now(), it.after())).toList());
  }

  private static int added(String text) {
    if (!text.matches("[0-9]{1,5}") || Integer.parseInt(text) > MAX_ADDED) {
      throw HttpProblem.invalidParameter(
          "add", "\"add\" must be a number of instances from 0 to " + MAX_ADDED + ".");
    }
    return Integer.parseInt(text);
  }
}
