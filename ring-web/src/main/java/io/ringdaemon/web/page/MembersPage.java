package io.ringdaemon.web.page;

import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.internal.Build;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.HostPlans;
import io.ringdaemon.web.KeyStatus;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.ProblemCode;
import io.ringdaemon.web.Snapshot;
import io.ringdaemon.web.health.MemberFindings;
import io.ringdaemon.web.health.PlannedAbsence;
import io.ringdaemon.web.health.ProblemList;
import io.ringdaemon.web.health.Uncertainty;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The hosts that the cluster expects, those that have left, and the gossip store. */
public record MembersPage(
    Frame frame,
    Optional<Outcome> outcome,
    Finding verdict,
    List<Finding> others,
    List<MemberRow> members,
    boolean zones,
    List<KeyRow> keys,
    Optional<GossipBox> gossip) {

  private static final Set<ProblemCode> OF_ABSENCE =
      Set.of(ProblemCode.HOST_DOWN, ProblemCode.HOST_SUSPECT, ProblemCode.VOTER_MISSING);

  /** A key of the gossip store. */
  public record KeyRow(
      String key,
      String href,
      String codec,
      long version,
      String size,
      int entries,
      int tombstones,
      When updated,
      boolean deleted,
      String deletion) {}

  static String render(
      PageData data,
      List<KeyStatus> keys,
      Optional<GossipStatus> gossip,
      Optional<Outcome> outcome) {
    return Templates.render(data, "members", of(data, keys, gossip, outcome));
  }

  private static MembersPage of(
      PageData data,
      List<KeyStatus> keys,
      Optional<GossipStatus> gossip,
      Optional<Outcome> outcome) {
    List<MemberRow> members = rows(data, data.snapshot().plans().wouldStop(data.snapshot()));
    Finding.Level harm =
        data.problems()
            .problems()
            .map(ProblemList.Problem::finding)
            .filter(it -> OF_ABSENCE.contains(it.code()))
            .map(Finding::level)
            .max(Comparator.naturalOrder())
            .orElse(Finding.Level.NOTICE);
    List<Finding> findings =
        Stream.concat(Stream.of(verdict(data, members, harm)), ownProblems(data))
            .sorted(Comparator.comparing(Finding::level).reversed())
            .toList();
    Finding verdict = findings.getFirst();
    return new MembersPage(
        Frame.of(data, "/memberlist", "Members", verdict.tag()),
        outcome,
        verdict,
        findings.subList(1, findings.size()),
        members,
        members.stream().anyMatch(member -> !member.zone().isEmpty()),
        keys.stream()
            .map(key ->
                new KeyRow(
                    Wording.shown(key.key()),
                    Paths.viewKey(key.key()),
                    Wording.shown(key.codec()),
                    key.version(),
                    size(key.bytes()),
                    key.entries(),
                    key.tombstones(),
                    When.of(key.updated(), data.now()),
                    key.deleted(),
                    Paths.deleteKey(key.key())))
            .toList(),
        gossip.map(status -> GossipBox.of(status, data.now())));
  }

  /** Those of the features that have no page of their own, such as a maintenance. */
  private static Stream<Finding> ownProblems(PageData data) {
    return data.snapshot().features().stream()
        .filter(feature -> feature.path().equals("/memberlist"))
        .flatMap(feature -> feature.problems().stream());
  }

  static List<MemberRow> rows(PageData data) {
    return rows(data, Map.of());
  }

  private static List<MemberRow> rows(PageData data, Map<String, HostPlans.Loss> wouldStop) {
    Map<String, Instant> maintenance = data.snapshot().plans().maintenance();
    PlannedAbsence planned = new PlannedAbsence(data.snapshot());
    var disagreements = MemberFindings.disagreements(data.rings());
    List<MemberStatus> self = data.members().stream().filter(MemberStatus::self).toList();
    Set<String> voters = new HashSet<>();
    voters(data).forEach(it -> voters.add(it.node().isEmpty() ? it.address() : it.node()));
    return hosts(data.snapshot()).stream()
        .map(member ->
            MemberRow.of(
                member,
                planned.covers(member.name()),
                data.now(),
                Paths.onNode(
                    Stream.concat(self.stream(), Stream.of(member)).toList(),
                    member.name(),
                    "/memberlist"),
                disagreements.apply(member),
                Stream.of(
                        Stream.of("Voter.").filter(any -> voters.contains(member.name())),
                        Stream.ofNullable(maintenance.get(member.name()))
                            .map(end -> maintenance(end, data.now())),
                        Stream.ofNullable(wouldStop.get(member.name()))
                            .filter(any -> member.up())
                            .flatMap(MembersPage::answer))
                    .flatMap(lines -> lines)
                    .toList()))
        .toList();
  }

  private static Stream<VoterStatus> voters(PageData data) {
    return data.rings().stream().flatMap(ring -> ring.voters().stream());
  }

  /**
   * With the hosts that don't gossip with this one, and are known by their heartbeats in a store.
   */
  static List<MemberStatus> hosts(Snapshot now) {
    Map<String, MemberStatus> others = new TreeMap<>();
    now.rings().stream()
        .filter(ring -> ring.gossipKey().isEmpty())
        .flatMap(ring -> ring.ring().instances().stream())
        .filter(one -> !one.host().isEmpty())
        .forEach(one -> others.computeIfAbsent(one.host(), any -> byHeartbeat(one)));
    now.members().forEach(member -> others.remove(member.name()));
    return Stream.concat(now.members().stream(), others.values().stream()).toList();
  }

  private static MemberStatus byHeartbeat(Instance one) {
    return new MemberStatus(
        one.host(),
        Instant.EPOCH,
        one.address(),
        one.health().down() ? "dead" : "alive",
        "",
        one.health().since(),
        Instant.ofEpochSecond(one.desc().timestamp()),
        "",
        Build.parse(""),
        false);
  }

  private static String maintenance(Instant end, Instant now) {
    return (end.isAfter(now) ? "In maintenance until " : "Its maintenance should have ended at ")
        + When.at(end, now)
        + ".";
  }

  private static Stream<String> answer(HostPlans.Loss loss) {
    if (loss.equals(HostPlans.Loss.PENDING)) {
      return Stream.of("It hasn't said yet what would stop without it.");
    }
    String known =
        loss.stops().isEmpty()
            ? "Nothing would stop without it."
            : "Without it: " + String.join(" ", loss.stops());
    return loss.unknown().isEmpty()
        ? Stream.of(known)
        : Stream.of(known, "Unknown: " + String.join(" ", loss.unknown()));
  }

  /** {@code harm}: the level at which the list of problems has members that don't answer. */
  static Finding verdict(PageData data, List<MemberRow> members, Finding.Level harm) {
    boolean warns = harm != Finding.Level.NOTICE;
    List<String> down = named(members, "down");
    List<String> suspect =
        Stream.of("suspect", MemberStatus.UNHEARD)
            .flatMap(it -> named(members, it).stream())
            .toList();
    int up = named(members, "up").size();
    if (!down.isEmpty()) {
      return new Finding(
          ProblemCode.HOST_DOWN,
          harm,
          warns ? down.size() + " down" : "",
          Wording.names(down) + (down.size() == 1 ? " is down." : " are down."),
          up == 1 ? "Only this node is up." : up + " members are up.",
          down.size() == 1
              ? "Check that host, its daemon and the network."
              : "Check these hosts, their daemons and the network.");
    }
    if (!suspect.isEmpty()) {
      boolean single = suspect.size() == 1;
      return Finding.banner(
          harm,
          warns ? suspect.size() + " suspect" : "",
          Wording.names(suspect) + (single ? " isn't answering." : " aren't answering."),
          (single ? "It" : "They") + " will answer again, or soon count as down.",
          "");
    }
    List<String> away = named(members, "in maintenance");
    if (!away.isEmpty()) {
      String what =
          Wording.names(away)
              + (away.size() == 1 ? " is" : " are")
              + " away for planned maintenance.";
      return Finding.banner(
          Finding.Level.NOTICE, "", what, "All other members are up.", PlannedAbsence.UNDO);
    }
    List<String> left = named(members, "left");
    List<String> missed =
        voters(data)
            .filter(it -> !it.problem().isEmpty())
            .map(it -> Wording.shown(it.node()))
            .filter(left::contains)
            .distinct()
            .toList();
    if (!missed.isEmpty()) {
      return new Finding(
          ProblemCode.VOTER_MISSING,
          harm,
          "voter missing",
          Wording.names(missed)
              + (missed.size() == 1 ? " is a voter, and was" : " are voters, and were")
              + " shut down.",
          up == 1 ? "Only this node is up." : up + " members are up.",
          "Start the daemon there, or give the vote to another host with \"ring-daemon voters\".");
    }
    String well = up <= 1 ? "This is the only node so far." : "All " + up + " members are up.";
    return Uncertainty.ofStart(data.snapshot())
        .map(Uncertainty::banner)
        .orElse(Finding.banner(Finding.Level.WELL, "", well, "", ""));
  }

  private static List<String> named(List<MemberRow> members, String state) {
    return members.stream()
        .filter(member -> member.state().equals(state))
        .map(MemberRow::name)
        .toList();
  }

  private static String size(long bytes) {
    return bytes < 10_000 ? bytes + " B" : bytes / 1024 + " KiB";
  }
}
