package io.ringdaemon.web.api;

import io.ringdaemon.web.KeyStatus;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.Snapshot;
import java.util.Comparator;
import java.util.List;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** The members and keys in the JSON of dskit's page {@code /memberlist}. */
final class DskitMembers {
  private DskitMembers() {}

  static ObjectNode of(Snapshot snapshot, List<KeyStatus> keys) {
    ObjectNode page = JsonNodeFactory.instance.objectNode();
    page.put("Now", snapshot.node().now().toString());
    ArrayNode members = page.putArray("SortedMembers");
    snapshot.members().stream()
        .filter(MemberStatus::up)
        .sorted(Comparator.comparing(MemberStatus::name))
        .forEach(member -> {
          int colon = member.addr().lastIndexOf(':');
          members
              .addObject()
              .put("Name", member.name())
              .put("Addr", member.addr().substring(0, colon).replaceAll("[\\[\\]]", ""))
              .put("Port", Integer.parseInt(member.addr().substring(colon + 1)))
              .put("State", member.state().equals("alive") ? 0 : 1);
        });
    ObjectNode store = page.putObject("Store");
    ObjectNode sizes = page.putObject("StoreSizes");
    for (KeyStatus key : keys) {
      store
          .putObject(key.key())
          .put("Version", key.version())
          .put("CodecID", key.codec())
          .put("Deleted", key.deleted())
          .put("UpdateTime", key.updated().toString());
      sizes.put(key.key(), key.bytes());
    }
    return page.put("TotalStoreSize", keys.stream().mapToLong(KeyStatus::bytes).sum());
  }
}
