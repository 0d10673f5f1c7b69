package io.ringdaemon.web.page;

import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.Registrant;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Preview;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.token.Tokens;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.PreviewWording;
import io.ringdaemon.web.health.Status;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.page.RingPage.Fact;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * An instance: its health, what it reports about itself, the keys it owns, and its events.
 *
 * @param nodeHref the ring's page on the node of this instance; empty if it is this node or unknown
 * @param share of its tokens
 * @param keys what would move without it; empty if the ring divides no keys
 * @param ranges the first key ranges it owns, of {@code allRanges}
 */
public record InstancePage(
    Frame frame,
    Optional<Outcome> outcome,
    String ring,
    String action,
    InstanceRow row,
    Finding.Level level,
    boolean mayChange,
    String what,
    String nodeHref,
    List<Fact> facts,
    String share,
    String keys,
    List<Range> ranges,
    int allRanges,
    List<RingPage.EventRow> events) {
  private static final int MAX_RANGES = 1_000;
  private static final String NOT_REPORTED = "not reported";

  /** Keys from {@code start} to {@code end}, the token that owns them, and their share. */
  public record Range(String start, String end, String token, String share) {}

  static String render(PageData data, RingStatus status, Instance one, Optional<Outcome> outcome) {
    return Templates.render(data, "instance", of(data, status, one, outcome));
  }

  static InstancePage of(
      PageData data, RingStatus status, Instance one, Optional<Outcome> outcome) {
    List<Ring.Arc> arcs = status.ring().arcs(one.id());
    InstanceRow row = InstanceRow.in(status).apply(one);
    String node = one.desc().origin().node().name();
    String alarm = Status.of(one).isProblem() ? row.status().toLowerCase(Locale.ROOT) : "";
    return new InstancePage(
        Frame.of(data, Paths.ring(status.name()), row.name(), alarm)
            .following(status)
            .at(Paths.instance(status.name(), one.id())),
        outcome,
        Wording.shown(status.name()),
        Paths.ring(status.name()),
        row,
        Status.of(one).level(),
        data.mayChange(),
        what(row),
        Paths.onNode(data.members(), node, Paths.ring(status.name())),
        facts(one, status),
        Wording.percent(status.ring().shares()[status.ring().ordinal(one.id())]),
        status.onlyElects() ? "" : keys(status.ring(), one),
        arcs.stream().limit(MAX_RANGES).map(InstancePage::range).toList(),
        arcs.size(),
        RingPage.rows(
            "",
            status.events().stream().filter(event -> event.instance().equals(one.id())).toList(),
            status.now()));
  }

  private static String keys(Ring ring, Instance one) {
    Preview preview = Preview.of(ring, List.of(one.id()), 0);
    return preview.moved() == 0
        ? "It handles no keys now."
        : "If it stopped: " + PreviewWording.removal(preview);
  }

  private static String what(InstanceRow row) {
    return row.status() + (row.note().isEmpty() ? "." : " " + row.note() + ".");
  }

  private static Range range(Ring.Arc arc) {
    long last = arc.end() == 0 ? Tokens.CIRCLE - 1 : arc.end() - 1;
    return new Range(
        Wording.number(arc.start()),
        Wording.number(last),
        Wording.number(arc.end()),
        Wording.fine(arc.share()));
  }

  private static List<Fact> facts(Instance one, RingStatus status) {
    InstanceDesc desc = one.desc();
    Instant now = status.now();
    List<Fact> facts = new ArrayList<>();
    facts.add(new Fact("Address", orElse(desc.addr(), NOT_REPORTED)));
    facts.add(
        new Fact(
            "Zone", orElse(desc.registrant().map(Registrant::zone).orElse(one.zone()), "none")));
    facts.add(
        new Fact("State", one.desc().stateName() + " for " + When.of(one.stateSince(), now).age()));
    facts.add(new Fact("Last contact", InstanceRow.lastContact(one, status)));
    facts.add(new Fact("Registered", moment(desc.registered(), now)));
    facts.add(
        new Fact(
            "Read-only",
            desc.readOnly().on() ? "yes, since " + moment(desc.readOnly().updated(), now) : "no"));
    facts.add(new Fact("Node", orElse(desc.origin().node().name(), "not a ring-daemon instance")));
    if (desc.registrant().isPresent()) {
      facts.add(new Fact("Incarnation", Wording.shown(one.incarnation())));
      facts.add(new Fact("Weight", Integer.toString(desc.registrant().get().weight())));
      one.labels()
          .forEach((name, value) ->
              facts.add(new Fact("Label " + Wording.shown(name), Wording.sentence(value))));
    } else if (desc.origin().node().life() > 0) {
      facts.add(new Fact("Process started", moment(desc.origin().node().life() / 1000, now)));
    }
    facts.add(new Fact("Protocol version", versions(desc.versions())));
    int claimed = desc.tokens().size();
    String lost = one.owned().size() == claimed ? "" : " (claims " + Wording.number(claimed) + ")";
    facts.add(new Fact("Tokens", Wording.number(one.owned().size()) + lost));
    return facts;
  }

  /** A ring-daemon's other components are settings. Those of other programs have only numbers. */
  private static String versions(Map<Long, Long> versions) {
    if (versions.containsKey(InstanceDesc.RING_DAEMON)) {
      return String.valueOf(versions.get(InstanceDesc.RING_DAEMON));
    }
    List<String> all =
        versions.entrySet().stream()
            .map(entry -> entry.getKey() + ": " + entry.getValue())
            .toList();
    return all.isEmpty() ? NOT_REPORTED : String.join(", ", all);
  }

  private static String moment(long unix, Instant now) {
    if (unix == 0) {
      return NOT_REPORTED;
    }
    When when = When.of(Instant.ofEpochSecond(unix), now);
    return when.utc() + " (" + when.relative() + ")";
  }

  private static String orElse(String text, String none) {
    return text.isEmpty() ? none : Wording.shown(text);
  }
}
