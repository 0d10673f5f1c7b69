package io.ringdaemon.web.health;

import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Finding.Level;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * All problems that a node knows of, by where they were found. {@link Judge} gives them their
 * levels.
 */
public record ProblemList(List<Part> parts) {
  /** The seconds that changes may take to arrive, before that is a notice, and a warning. */
  private static final double SLOW_GOSSIP = 2;

  private static final double VERY_SLOW_GOSSIP = 10;

  /** Where problems are found. */
  public enum Source {
    NODE,
    RING,
    PARTITION_RING,
    FEATURE,
    MEMBERS,
    GOSSIP
  }

  /**
   * What was found at one source. It may also say that all is well there.
   *
   * @param name of the node, the ring or the feature
   * @param path of a feature's page; otherwise empty
   */
  public record Part(Source source, String name, String path, List<Finding> findings) {}

  /** A finding that doesn't say that all is well, and where it was found. */
  public record Problem(Part part, Finding finding) {
    /** The host, pool or other thing that it is about; or else the name of its part. */
    public String subject() {
      return finding.subject().isEmpty() ? part.name : finding.subject();
    }

    /** The subjects of its messages. Each listed name and each host that is down gets its own. */
    public List<String> subjects() {
      return subjectsOf(finding, part.name);
    }
  }

  /** See {@link Problem#subjects}. {@code owner}: the name of its part. */
  public static List<String> subjectsOf(Finding finding, String owner) {
    if (!finding.reporting().parts().isEmpty()) {
      return finding.reporting().parts().stream().map(Finding::subject).toList();
    }
    String subject = finding.subject().isEmpty() ? owner : finding.subject();
    return finding.code() != ProblemCode.HOST_DOWN || finding.hosts().isEmpty()
        ? List.of(subject)
        : finding.hosts().stream().map(it -> it.isEmpty() ? subject : it).toList();
  }

  static ProblemList of(
      Snapshot now, Optional<GossipStatus> gossip, Function<RingStatus, Verdict> verdicts) {
    List<Part> rings = new ArrayList<>();
    for (RingStatus ring : now.rings()) {
      rings.add(
          new Part(
              Source.RING,
              ring.name(),
              "",
              verdicts.apply(ring).aboutRing().stream()
                  .map(it -> MemberFindings.withNewAddress(it, ring, now))
                  .toList()));
    }
    String self = now.node().name();
    var members = new MemberFindings(now, rings.stream().flatMap(it -> it.findings.stream()));
    List<Part> parts = new ArrayList<>();
    List<Finding> own = node(now.node()).stream().map(members::withCause).toList();
    parts.add(new Part(Source.NODE, self, "", own));
    parts.addAll(rings);
    for (PartitionRingStatus ring : now.partitionRings()) {
      parts.add(new Part(Source.PARTITION_RING, ring.name(), "", PartitionFindings.of(ring)));
    }
    for (Feature.Summary feature : now.features()) {
      parts.add(new Part(Source.FEATURE, feature.title(), feature.path(), feature.problems()));
    }
    parts.add(new Part(Source.MEMBERS, self, "", members.findings()));
    parts.add(
        new Part(Source.GOSSIP, self, "", gossip.flatMap(ProblemList::slow).stream().toList()));
    var planned = new PlannedAbsence(now);
    return new ProblemList(List.copyOf(parts))
        .withFateOfWork(now)
        .map((owner, finding) -> planned.worded(finding));
  }

  /** The first problem about each host that is down says what has become of that host's work. */
  private ProblemList withFateOfWork(Snapshot now) {
    Set<String> open = downHosts();
    if (open.isEmpty()) {
      return this;
    }
    var work = new StateOfWork(now, this);
    return map((owner, it) -> {
      if (it.code() != ProblemCode.HOST_DOWN || !it.isWarning() || !open.removeAll(it.hosts())) {
        return it;
      }
      // The instances of applications have other names than their hosts, whose work this is about.
      List<String> hosts = it.hosts().stream().filter(host -> !host.isEmpty()).toList();
      String cause =
          now.ring(owner).filter(ring -> ring.ring().options().isOfApplications()).isPresent()
              ? "The daemon on %s is down. ".formatted(Wording.names(hosts))
              : "";
      return it.withText(
          it.what(), (cause + work.noteOn(it).work() + " " + it.effect()).strip(), it.action());
    });
  }

  /** {@code change} gets the name of the part, and a finding. */
  public ProblemList map(BiFunction<String, Finding, Finding> change) {
    return new ProblemList(
        parts.stream()
            .map(it ->
                new Part(
                    it.source,
                    it.name,
                    it.path,
                    it.findings.stream().map(one -> change.apply(it.name, one)).toList()))
            .toList());
  }

  public Stream<Problem> problems() {
    return parts.stream()
        .flatMap(part -> part.findings.stream().map(finding -> new Problem(part, finding)))
        .filter(problem -> problem.finding.level() != Level.WELL);
  }

  /** The hosts whose absence does harm. A finding that is only about them is a consequence. */
  public Set<String> downHosts() {
    Set<String> hosts = new TreeSet<>();
    problems()
        .map(Problem::finding)
        .filter(it -> it.code() == ProblemCode.HOST_DOWN && it.isWarning())
        .forEach(it -> hosts.addAll(it.hosts()));
    hosts.remove("");
    return hosts;
  }

  private static List<Finding> node(NodeStatus node) {
    List<Finding> findings = new ArrayList<>(node.problems());
    for (NodeStatus.NotReady reason : node.notReady()) {
      if (!reason.isListed()) {
        findings.add(
            new Finding(
                ProblemCode.NOT_READY,
                Level.WARNING,
                "",
                "Not ready: " + Wording.stop(Wording.sentence(reason.text())),
                "/ready returns 503, so load balancers and orchestrators are waiting for this node.",
                "After a start this clears within seconds. Otherwise, fix the cause above."));
      }
    }
    return findings;
  }

  private static Optional<Finding> slow(GossipStatus gossip) {
    return gossip.delays() == 0 || gossip.delayP99() <= SLOW_GOSSIP
        ? Optional.empty()
        : Optional.of(
            new Finding(
                ProblemCode.GOSSIP_SLOW,
                gossip.delayP99() > VERY_SLOW_GOSSIP ? Level.WARNING : Level.NOTICE,
                "",
                String.format(
                    Locale.ROOT,
                    "Gossip is slow: 1%% of changes took more than %.1f s to arrive.",
                    gossip.delayP99()),
                "This node notices changes and failures late.",
                "Look for an overloaded node or link on the Members page."));
  }
}
