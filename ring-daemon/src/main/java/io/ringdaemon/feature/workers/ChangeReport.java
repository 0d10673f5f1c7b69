package io.ringdaemon.feature.workers;

import io.ringdaemon.proto.PoolChange;
import io.ringdaemon.proto.PoolResult;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** What an edit has done to a list, as JSON, for the API and for dry runs alike. */
public final class ChangeReport {
  private ChangeReport() {}

  public static ObjectNode json(PoolResult result, int restarted) {
    ObjectNode json =
        JsonNodeFactory.instance
            .objectNode()
            .put("added", result.getAdded())
            .put("removed", result.getRemoved());

    PoolChange change = result.getChange();
    json.put("changed", change.getChanged())
        .put("restarted", restarted)
        .put("withoutData", change.getWithoutData());
    change.getFirstAddedList().forEach(json.putArray("firstAdded")::add);
    change.getFirstRemovedList().forEach(json.putArray("firstRemoved")::add);
    change.getFirstChangedList().forEach(json.putArray("firstChanged")::add);
    return json;
  }
}
