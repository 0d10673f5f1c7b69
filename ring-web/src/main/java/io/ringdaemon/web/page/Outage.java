package io.ringdaemon.web.page;

import io.ringdaemon.web.Card;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.ProblemList;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * The hosts that are down. Together they are one problem, and each finding that is only about them
 * is a consequence of it.
 *
 * @param hosts since when each is down, by the name of its node
 */
record Outage(Map<String, Instant> hosts) {
  /** How much later than the leader this node may notice that a host is down. */
  private static final Duration DETECTION = Duration.ofMinutes(2);

  static Outage of(PageData data, ProblemList list) {
    Map<String, Instant> hosts = new TreeMap<>();
    // Gossip doesn't list a node that died before this one started, but rings have its last
    // heartbeat.
    data.rings().stream()
        .filter(status -> status.gossipKey().isPresent())
        .flatMap(status -> status.ring().instances().stream())
        .filter(one -> Status.of(one) == Status.DOWN && !one.host().isEmpty())
        .forEach(
            one ->
                hosts.merge(
                    one.host(),
                    Instant.ofEpochSecond(one.desc().timestamp()),
                    BinaryOperator.maxBy(Instant::compareTo)));
    for (MemberStatus member : data.members()) {
      if (member.state().equals("dead")) {
        hosts.put(member.name(), member.since());
      }
    }
    data.members().stream().filter(MemberStatus::up).forEach(it -> hosts.remove(it.name()));
    hosts.keySet().retainAll(list.downHosts());
    return new Outage(hosts);
  }

  boolean explains(Finding finding) {
    return !finding.hosts().isEmpty() && hosts.keySet().containsAll(finding.hosts());
  }

  boolean explains(Card.Takeover takeover) {
    Instant since = hosts.get(takeover.host());
    return since != null && takeover.at().isAfter(since.minus(DETECTION));
  }

  /** Some host must be down. */
  Finding finding(Instant now) {
    boolean single = hosts.size() == 1;
    return new Finding(
        ProblemCode.HOST_DOWN,
        Level.ALARM,
        hosts.size() + " down",
        Wording.names(List.copyOf(hosts.keySet())) + (single ? " is down." : " are down."),
        (single ? "It" : "The first one")
            + " went down at "
            + When.at(Collections.min(hosts.values()), now)
            + ".",
        single
            ? "Check that host, its daemon and the network."
            : "Check these hosts, their daemons and the network.");
  }
}
