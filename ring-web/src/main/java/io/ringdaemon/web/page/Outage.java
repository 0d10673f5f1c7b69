package io.ringdaemon.web.page;

import io.ringdaemon.web.Card;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.health.PlannedAbsence;
import io.ringdaemon.web.health.ProblemList;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * The hosts that are down, and not in maintenance. Together they are one problem, and each finding
 * that is only about them is a consequence of it.
 *
 * @param hosts since when each is down, by the name of its node; or since when this daemon runs, if
 *     it has never heard that node
 */
record Outage(Map<String, Instant> hosts, Instant started, Level level) {
  /** How much later than the leader this node may notice that a host is down. */
  private static final Duration DETECTION = Duration.ofMinutes(2);

  static Outage of(PageData data, ProblemList list) {
    Map<String, Instant> hosts = new TreeMap<>();
    List<MemberStatus> all = MembersPage.hosts(data.snapshot());
    all.stream()
        .filter(it -> it.state().equals("dead"))
        .forEach(it -> hosts.put(it.name(), it.since()));
    all.stream().filter(MemberStatus::up).forEach(it -> hosts.remove(it.name()));
    hosts.keySet().retainAll(list.downHosts());
    hosts.keySet().removeIf(new PlannedAbsence(data.snapshot())::covers);
    Level level =
        list.problems()
            .map(ProblemList.Problem::finding)
            .filter(it -> it.code() == ProblemCode.HOST_DOWN)
            .map(Finding::level)
            .reduce(Level.WARNING, BinaryOperator.maxBy(Comparator.naturalOrder()));
    return new Outage(hosts, data.node().started(), level);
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
    Instant first = Collections.min(hosts.values());
    return new Finding(
            ProblemCode.HOST_DOWN,
            level,
            hosts.size() + " down",
            Wording.names(List.copyOf(hosts.keySet())) + (single ? " is down." : " are down."),
            (single ? "It" : "The first one")
                + (first.equals(started)
                    ? " hasn't answered since this daemon started at "
                    : " went down at ")
                + When.at(first, now)
                + ".",
            single
                ? "Check that host, its daemon and the network."
                : "Check these hosts, their daemons and the network.")
        .about(hosts.keySet());
  }
}
