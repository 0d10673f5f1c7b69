package io.ringdaemon.web.page;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.NodeStatus;
import io.ringdaemon.web.PartitionRingStatus;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.health.When;
import io.ringdaemon.web.health.Wording;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What surrounds every page.
 *
 * @param title of the document, alarm first
 * @param heading of the page
 * @param refreshSeconds how often a browser without scripts is offered to load the page again; 0:
 *     not. Only offered: pages that change by themselves and can't be stopped are a fault (WCAG
 *     2.2.1)
 * @param reload its address
 * @param watch where the page hears of changes; empty: it stands still
 * @param mark of what it shows: another one there means that it is old
 */
public record Frame(
    String title,
    String heading,
    String node,
    String release,
    When now,
    List<Link> links,
    int refreshSeconds,
    String reload,
    String watch,
    String mark,
    Assets assets,
    Visitor visitor) {
  private static final int SOON = 5;
  private static final int LATER = 20;

  /** So many rings and features fit into the header. With more, one link stands for all rings. */
  private static final int MAX_ENTRIES = 4;

  private static final String[][] PAGES = {
    {"Members", "/memberlist"},
    {"Health", "/health"},
    {"Config", "/config"},
    {"API", "/api"},
    {"Manual", "/README.md"}
  };

  /** A page in the header, with what is wrong there in a word. */
  public record Link(String text, String href, String style, String alarm, boolean here) {}

  /** Who looks at the page. {@code account} is empty if they haven't signed in. */
  public record Visitor(String account, boolean mayChange, boolean maySignIn) {}

  private record RingEntry(String name, String path, Finding worst) {
    boolean warns() {
      return !worst.tag().isEmpty();
    }

    Link link(String here) {
      return new Link(
          Wording.shown(name), path, worst.level().style(), worst.tag(), here.equals(path));
    }
  }

  static Frame of(PageData data, String here, String heading, String alarm) {
    NodeStatus node = data.node();
    if (data.limited()) {
      List<Link> manual =
          List.of(
              new Link("Manual", "/README.md", "", "", !here.equals("/api")),
              new Link("API", "/api", "", "", here.equals("/api")));
      return new Frame(
          heading,
          heading,
          Wording.shown(node.name()),
          node.release(),
          When.of(node.now(), node.now()),
          manual,
          0,
          "?",
          "",
          "",
          Assets.INSTANCE,
          new Visitor(Wording.shown(data.account()), false, false));
    }

    List<Link> links = new ArrayList<>();
    links.add(new Link("Overview", "/", "", "", here.equals("/")));
    List<RingEntry> rings = new ArrayList<>();
    for (RingStatus ring : data.rings()) {
      rings.add(new RingEntry(ring.name(), Paths.ring(ring.name()), data.verdict(ring).first()));
    }
    for (PartitionRingStatus ring : data.partitionRings()) {
      rings.add(
          new RingEntry(
              ring.name(), Paths.partitionRing(ring.name()), data.findings(ring).getFirst()));
    }
    boolean anyAlarm = rings.stream().anyMatch(RingEntry::warns);
    if (rings.size() > 1 && rings.size() + data.snapshot().features().size() > MAX_ENTRIES) {
      links.add(allRings(rings, here));
    } else {
      rings.forEach(ring -> links.add(ring.link(here)));
    }
    Map<String, String> titles = new LinkedHashMap<>(); // by path
    data.snapshot().features().forEach(it -> titles.putIfAbsent(it.path(), it.title()));
    for (String[] page : PAGES) {
      titles.remove(page[1]); // a feature may report its problems on one of these
      titles.put(page[1], page[0]);
    }
    titles.forEach((path, title) -> links.add(link(data, title, path, here)));
    String shownAlarm = alarm.isEmpty() ? "" : "(" + alarm + ") ";
    return new Frame(
        shownAlarm + heading + " · " + Wording.shown(node.name()),
        heading,
        Wording.shown(node.name()),
        node.release(),
        When.of(node.now(), node.now()),
        links,
        anyAlarm ? SOON : LATER,
        "?",
        Paths.watch(""),
        PageStream.mark(data.snapshot()),
        Assets.INSTANCE,
        new Visitor(
            Wording.shown(data.account()),
            data.mayChange(),
            !data.mayChange() && data.maySignIn()));
  }

  /** With a badge for the problems of the features that have this page. */
  private static Link link(PageData data, String title, String path, String here) {
    List<Finding> problems =
        data.snapshot().features().stream()
            .filter(feature -> feature.path().equals(path))
            .flatMap(feature -> feature.problems().stream())
            .filter(Finding::needsAttention)
            .toList();
    String badge =
        switch (problems.size()) {
          case 0 -> "";
          case 1 -> problems.getFirst().tag();
          default -> Wording.count(problems.size(), "problem", "problems");
        };
    return new Link(title, path, worstStyle(problems), badge, here.equals(path));
  }

  private static String worstStyle(List<Finding> problems) {
    return problems.stream()
        .map(Finding::level)
        .max(Enum::compareTo)
        .map(Finding.Level::style)
        .orElse("");
  }

  private static Link allRings(List<RingEntry> rings, String here) {
    List<Finding> problems = rings.stream().filter(RingEntry::warns).map(it -> it.worst).toList();
    return new Link(
        "Rings",
        "/#rings-title",
        worstStyle(problems),
        problems.isEmpty() ? "" : problems.size() + " affected",
        rings.stream().anyMatch(ring -> ring.path.equals(here)));
  }

  /** The page follows this ring alone. */
  Frame following(RingStatus status) {
    return new Frame(
        title,
        heading,
        node,
        release,
        now,
        links,
        refreshSeconds,
        reload,
        Paths.watch(status.name()),
        Long.toString(status.index()),
        assets,
        visitor);
  }

  /** The page has this address. */
  Frame at(String address) {
    return new Frame(
        title,
        heading,
        node,
        release,
        now,
        links,
        refreshSeconds,
        address,
        watch,
        mark,
        assets,
        visitor);
  }

  /** The address at which a browser without scripts loads it again and again. */
  public String reloadOften() {
    return reload
        + (reload.endsWith("?") ? "" : reload.contains("?") ? "&" : "?")
        + "refresh="
        + refreshSeconds;
  }

  /** Where somebody reads an answer, a browser without scripts doesn't load the page again. */
  Frame unhurried() {
    return new Frame(
        title, heading, node, release, now, links, 0, reload, watch, mark, assets, visitor);
  }

  /** Where somebody types or decides, the page stands still. */
  Frame still() {
    return new Frame(title, heading, node, release, now, links, 0, reload, "", "", assets, visitor);
  }
}
