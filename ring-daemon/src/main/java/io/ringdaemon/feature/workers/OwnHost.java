package io.ringdaemon.feature.workers;

import io.ringdaemon.gossip.mesh.peers.ClusterLabel;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.http.HttpProblem;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a worker's own daemon adds to its renewals. The worker sends this to a fallback daemon,
 * which then records the worker's real host.
 *
 * @param address the worker's; may be empty
 * @param cluster the label of the daemon's cluster
 */
record OwnHost(String node, String address, boolean drained, String cluster) {
  private static final int MAX_PART = 300;

  private static final Pattern TEXT =
      Pattern.compile(
          "cluster=(?<cluster>(?:[0-9a-f]{2}){0,1024})/(?<state>drained|active)/(?<address>[^/]{0,%d})/(?<node>.{1,%d})"
              .formatted(MAX_PART, MAX_PART));

  static Optional<OwnHost> parse(String text) {
    Matcher parts = TEXT.matcher(text);
    return parts.matches() && Printable.text(text).equals(text)
        ? Optional.of(
            new OwnHost(
                parts.group("node"),
                parts.group("address"),
                parts.group("state").equals("drained"),
                new String(
                    HexFormat.of().parseHex(parts.group("cluster")), StandardCharsets.UTF_8)))
        : Optional.empty();
  }

  String text() {
    String label = HexFormat.of().formatHex(cluster.getBytes(StandardCharsets.UTF_8));
    return String.join("/", "cluster=" + label, drained ? "drained" : "active", address, node);
  }

  /**
   * Throws a problem if the worker belongs to another cluster than the stand-in, which has {@code
   * label}.
   */
  void addTo(PoolWorker.Builder worker, ClusterLabel label) {
    if (!label.accepts(cluster)) {
      throw new HttpProblem(
              409,
              "This daemon belongs to the cluster \"%s\", and doesn't stand in for one of \"%s\". Correct pools.fallback_urls on %s."
                  .formatted(label.text(), Printable.text(cluster), node))
          .ofType("other-cluster");
    }

    worker.setNode(node).setAddress(address).setDrained(drained);
  }
}
