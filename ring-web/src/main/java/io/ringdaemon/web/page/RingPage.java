package io.ringdaemon.web.page;

import io.ringdaemon.election.Leadership;
import io.ringdaemon.election.Majority.VoterStatus;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.Predecessor;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.Replicas;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.Verdict;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The page of a ring, for operators and for people who see a hash ring for the first time: whether
 * it is healthy and what to do, four figures, the instances, and the owners of a key.
 *
 * @param action the URL that its forms post to
 * @param mayChange whether the reader may forget instances
 * @param asksBeforeForgetting by the ID of an instance that is down
 * @param circle empty if no instance owns keys
 * @param zones empty in a small ring, or if there are no zones
 * @param outcome of the last change; empty if nothing was forgotten just now
 */
public record RingPage(
    Frame frame,
    String name,
    String action,
    boolean mayChange,
    boolean elects,
    Verdict verdict,
    List<Tile> tiles,
    List<String> notes,
    KeyBox key,
    RingTable table,
    List<VoterRow> voters,
    Predicate<String> asksBeforeForgetting,
    Optional<Circle> circle,
    Optional<Zones> zones,
    Optional<Outcome> outcome,
    List<EventRow> events,
    List<Fact> details) {
  static final int MAX_EVENTS = 50;
  private static final Duration SAME_EVENT = Duration.ofSeconds(2);

  /** The page that asks whether to forget an instance. */
  public String confirm(String id) {
    return action + "?confirm=" + PercentEncoding.encode(id);
  }

  /** A value with its name. */
  public record Fact(String name, String value) {}

  /** A voter; {@code node} is empty if it is unknown. {@code style} is the class of its status. */
  public record VoterRow(String node, String address, String status, String style, String note) {}

  /** An event; {@code ring} is empty on the ring's own page, and {@code moved} if no key moved. */
  public record EventRow(When at, String ring, String instance, String text, String moved) {}

  /** The query of its search and filters; empty if there are none. */
  public String filters() {
    return frame.reload().equals("?") ? "" : frame.reload();
  }

  static String render(
      PageData data, RingStatus status, RingQuery query, Optional<Outcome> outcome) {
    return Templates.render(data, "ring", of(data, status, query, outcome));
  }

  /** A host in maintenance may have left the ring, so that nothing else says where it is. */
  private static Verdict withMaintenance(Verdict verdict, PageData data) {
    List<Finding> findings = new ArrayList<>(verdict.findings());
    data.maintenance().stream()
        .filter(it ->
            it.isWarning()
                || verdict.findings().stream()
                    .noneMatch(other -> other.hosts().contains(it.subject())))
        .forEach(findings::add);
    findings.sort(Comparator.comparing(Finding::level).reversed());
    return new Verdict(findings, verdict.replicas());
  }

  static RingPage of(PageData data, RingStatus status, RingQuery query, Optional<Outcome> outcome) {
    Ring ring = status.ring();
    Verdict verdict = withMaintenance(data.verdict(status), data);
    String path = Paths.ring(status.name());
    Frame frame =
        Frame.of(data, path, Wording.shown(status.name()), verdict.alarm())
            .following(status)
            .at(query.but());
    KeyBox key = KeyBox.of(status, query);
    return new RingPage(
        key.asked() || query.filters() || outcome.isPresent() ? frame.unhurried() : frame,
        Wording.shown(status.name()),
        path,
        data.mayChange(),
        status.leadership().isPresent(),
        verdict,
        status.onlyElects()
            ? List.of(leader(status), instances(ring))
            : List.of(
                leader(status),
                instances(ring),
                lookups(verdict.replicas()),
                replicas(status, verdict)),
        RingNotes.of(status),
        key,
        RingTable.of(ring, query, status),
        status.voters().stream().map(RingPage::voter).toList(),
        id -> !data.doubtsOfForgetting(status, ring.instance(id).stream().toList()).isEmpty(),
        ring.tokenCount() > 0 ? Optional.of(Circle.of(status, key, query)) : Optional.empty(),
        ring.instances().size() > Circle.MAX_LETTERS
                && ring.zones().size() > 1
                && !ring.options().hostsAreZones()
            ? Optional.of(Zones.of(ring, query, status))
            : Optional.empty(),
        outcome,
        rows("", status.events().stream().limit(MAX_EVENTS).toList(), status.now()),
        details(status));
  }

  static List<EventRow> rows(String ring, List<RingStatus.Event> newestFirst, Instant now) {
    List<RingStatus.Event> events = List.copyOf(newestFirst); // which computes each only once
    return events.stream()
        .filter(event -> events.stream().noneMatch(other -> saysMore(other, event)))
        .map(event ->
            new EventRow(
                When.of(event.at(), now),
                Wording.shown(ring),
                Wording.shown(event.instance()),
                Wording.sentence(event.text()),
                event.moved() == 0 ? "" : Wording.fine(event.moved()) + " of the keys moved"))
        .toList();
  }

  /**
   * Whether {@code other} makes {@code event} superfluous: it gives the reason for the same change
   * of leader, the next leader right after a moment without one, or who forgot the same instance.
   */
  private static boolean saysMore(RingStatus.Event other, RingStatus.Event event) {
    boolean same = other.instance().equals(event.instance());
    boolean more =
        switch (event.kind()) {
          case "leader" ->
              event.instance().isEmpty()
                  ? !same && (other.kind().equals("leader") || other.kind().equals("claim"))
                  : same && other.kind().equals("claim");
          case "forgotten" ->
              same && other.kind().equals("forgotten") && other.namesActor() && !event.namesActor();
          default -> false;
        };
    return more && Duration.between(event.at(), other.at()).abs().compareTo(SAME_EVENT) < 0;
  }

  private static VoterRow voter(VoterStatus voter) {
    String node = Wording.shown(voter.node());
    String address = Wording.shown(voter.address());
    if (!voter.problem().isEmpty()) {
      return new VoterRow(node, address, "Not voting", "alarm", Wording.sentence(voter.problem()));
    }
    return voter.node().isEmpty()
        ? new VoterRow(node, address, "Waiting", "notice", "for its first answer")
        : new VoterRow(node, address, "Voting", "well", "");
  }

  private static Tile leader(RingStatus status) {
    boolean ofApplications = status.ring().options().isOfApplications();
    if (status.leadership().isEmpty()) {
      return ofApplications
          ? new Tile("Leader", "None", "No process stands for election.", "")
          : new Tile("Leader", "Off", "This ring doesn't elect a leader.", "");
    }
    String age = "for " + When.of(status.leadership().get().since(), status.now()).age();
    if (status.leaderId().isEmpty()) {
      boolean isLate = status.leadership().get().isClaimedBySelf();
      return new Tile(
          "Leader",
          "None",
          isLate ? "This daemon is late in confirming its lead." : age,
          ofApplications ? "" : "alarm");
    }
    String before =
        status
            .predecessor()
            .map(Predecessor::leaderId)
            .filter(id -> !status.leaderId().get().equals(id))
            .map(id -> ", before that " + Wording.shown(id))
            .orElse("");
    return new Tile(
        "Leader",
        Wording.shown(status.leaderId().get()),
        (status.selfLeads() ? "this node, " : "") + age + before,
        "");
  }

  private static Tile instances(Ring ring) {
    Map<Status, Integer> counts = new EnumMap<>(Status.class);
    ring.instances().forEach(one -> counts.merge(Status.of(one), 1, Integer::sum));
    List<String> notes = new ArrayList<>();
    counts.forEach((status, count) -> {
      if (status != Status.HEALTHY) {
        notes.add(Wording.number(count) + " " + status.word());
      }
    });
    int all = ring.instances().size();
    int down = counts.getOrDefault(Status.DOWN, 0);
    return new Tile(
        "Instances",
        all == 0 ? "None" : Wording.number(all - down) + " of " + Wording.number(all) + " up",
        notes.isEmpty() && all > 0 ? "all healthy" : String.join(", ", notes),
        down > 0 ? "alarm" : "");
  }

  private static Tile lookups(Replicas replicas) {
    return replicas.lookups()
        ? new Tile("Key lookups", "Working", "every key has a healthy owner", "")
        : new Tile("Key lookups", "Failing", "no key has a healthy owner", "alarm");
  }

  private static Tile replicas(RingStatus status, Verdict verdict) {
    Replicas replicas = verdict.replicas();
    boolean lacksQuorum = replicas.lost() > 0 && status.usesReplicas();
    String note;
    if (replicas.wanted() == 1) {
      note = status.isDiscovered() ? "assumed" : "keys aren't replicated";
    } else if (!replicas.lookups()) {
      note = "none healthy";
    } else {
      // Lookups skip the instances that are down. Replicated writes don't, and can lack a quorum.
      int owners =
          status.ring().tokenCount() == 0 ? replicas.wanted() : status.ring().liveOwners(0).size();
      note =
          (owners < replicas.wanted() ? "each key has only " : "each key has ")
              + Wording.count(owners, "healthy owner", "healthy owners");
      if (lacksQuorum) {
        note +=
            "; replicated writes fail for %s of keys".formatted(Wording.percent(replicas.lost()));
      }
    }
    return new Tile(
        "Replicas per key",
        Integer.toString(replicas.wanted()),
        note,
        (lacksQuorum || !replicas.lookups()) && !verdict.alarm().isEmpty() ? "alarm" : "");
  }

  private static List<Fact> details(RingStatus status) {
    Ring ring = status.ring();
    List<Fact> facts = new ArrayList<>();
    if (status.leadership().isPresent()) {
      Leadership leadership = status.leadership().get();
      facts.add(new Fact("Leader epoch", Long.toString(leadership.epoch())));
      facts.add(new Fact("Election policy", leadership.policy()));
      facts.add(new Fact("Leader guarantee", leadership.strength()));
    }
    List<String> zones =
        ring.zones().stream().filter(zone -> !zone.isEmpty()).map(Wording::shown).toList();
    String place = ring.options().hostsAreZones() ? "host" : "zone";
    String perZone = ring.options().zoneAware() ? " (one replica per " + place + ")" : "";
    facts.add(
        new Fact(
            Wording.capital(place) + "s",
            zones.isEmpty() ? "none" : Wording.names(zones) + perZone));
    facts.add(new Fact("Tokens", Wording.number(ring.tokenCount())));
    facts.add(
        new Fact(
            "Storage",
            status.store().equals("memberlist") ? "gossip" : Wording.shown(status.store())));
    facts.add(new Fact("Content hash", ring.version()));
    return facts;
  }
}
