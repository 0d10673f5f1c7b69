package io.ringdaemon.web.health;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Whether a ring is healthy. If it isn't: what is wrong, worst first, with cause, effect and what
 * to do.
 *
 * @param findings never empty
 */
public record Verdict(List<Finding> findings, Replicas replicas) {
  /** The {@link Finding.Reporting#kind} of the findings that repeat a problem of this node. */
  private static final String OF_NODE = "node";

  /** The worst. */
  public Finding first() {
    return findings.getFirst();
  }

  public List<Finding> others() {
    return findings.subList(1, findings.size());
  }

  /** The worst problems in short, for a title: {@code 1 down, no leader}; empty if healthy. */
  public String alarm() {
    return String.join(
        ", ", findings.stream().map(Finding::tag).filter(tag -> !tag.isEmpty()).limit(2).toList());
  }

  /** The findings without the problems of this node, which concern all its rings. Never empty. */
  public List<Finding> aboutRing() {
    List<Finding> found = findings.stream().filter(it -> !it.isOfKind(OF_NODE)).toList();
    return found.isEmpty()
        ? List.of(Finding.banner(Level.WELL, "", "No problems in this ring.", "", ""))
        : found;
  }

  public static Verdict of(RingStatus status, NodeStatus node) {
    var facts = RingCheck.Facts.of(status, node);
    List<Finding> own = new ArrayList<>(status.problems());
    node.problems().stream()
        .filter(Finding::isWarning)
        .map(it -> ofNode(it, node))
        .forEach(own::add);
    List<Finding> findings = new ArrayList<>(inRing(facts));
    findings.addAll(status.own().store() ? 0 : findings.size(), own); // the store causes the rest
    findings.addAll(Differences.of(status.ring(), node.name()));
    if (findings.isEmpty()) {
      findings.add(healthy(status, facts.replicas()));
    }
    findings.sort(Comparator.comparing(Finding::level).reversed());
    return new Verdict(List.copyOf(findings), facts.replicas());
  }

  private static List<Finding> inRing(RingCheck.Facts facts) {
    int size = facts.status().ring().instances().size();
    if (size == 0) {
      return List.of(empty(facts.status()));
    }
    List<Finding> findings = new ArrayList<>(new LeaderCheck(facts).found());
    boolean causesTheRest = 2 * facts.down().size() >= size;
    findings.addAll(causesTheRest ? 0 : findings.size(), new DownCheck(facts).found());
    findings.addAll(new ReplicaCheck(facts).found());
    findings.addAll(new InstanceCheck(facts).found());
    findings.addAll(facts.status().onlyElects() ? List.of() : facts.layout().findings());
    return List.copyOf(findings);
  }

  private static Finding ofNode(Finding own, NodeStatus node) {
    return new Finding(
            own.code(),
            own.level(),
            "node problem",
            "This node: " + own.what(),
            own.effect(),
            own.action())
        .ofKind(OF_NODE)
        .withSubject(own.subject().isEmpty() ? node.name() : own.subject())
        .stoppingWorkIf(own.stopsWork());
  }

  private static Finding empty(RingStatus status) {
    return Finding.notice(
        ProblemCode.TOO_FEW_REPLICAS,
        "This ring has no instances yet.",
        "Key lookups fail until one joins.",
        status.isDiscovered()
            ? ""
            : "If you just started the daemon, wait a few seconds. Otherwise, check on the Members"
                + " page that this node can reach the others.");
  }

  private static Finding healthy(RingStatus status, Replicas replicas) {
    int size = status.ring().instances().size();
    String up =
        size == 1
            ? "Its only instance is up"
            : size == 2 ? "Both instances are up" : "All %,d instances are up".formatted(size);
    return Finding.banner(
        Level.WELL,
        "",
        "Healthy."
            + status.leaderId().map(id -> " " + Wording.shown(id) + " is the leader.").orElse(""),
        replicas.wanted() == 1 || size < replicas.wanted() || status.onlyElects()
            ? up + "."
            : up + ", and every key has " + replicas.wanted() + " replicas.",
        "");
  }
}
