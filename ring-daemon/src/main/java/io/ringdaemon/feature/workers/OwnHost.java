package io.ringdaemon.feature.workers;

import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Printable;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a worker's own daemon adds to its renewals. The worker gets it as a text, and gives that to
 * a stand-in. So it keeps its host even if it has to join again there.
 *
 * @param address the worker's; may be empty
 */
record OwnHost(String node, String address, boolean drained) {
  private static final int MAX_PART = 300;

  private static final Pattern TEXT =
      Pattern.compile(
          "(?<state>drained|active)/(?<address>[^/]{0,%d})/(?<node>.{1,%d})"
              .formatted(MAX_PART, MAX_PART));

  static Optional<OwnHost> parse(String text) {
    Matcher parts = TEXT.matcher(text);
    return parts.matches() && Printable.text(text).equals(text)
        ? Optional.of(
            new OwnHost(
                parts.group("node"),
                parts.group("address"),
                parts.group("state").equals("drained")))
        : Optional.empty();
  }

  String text() {
    return String.join("/", drained ? "drained" : "active", address, node);
  }

  void addTo(PoolWorker.Builder worker) {
    worker.setNode(node).setAddress(address).setDrained(drained);
  }
}
