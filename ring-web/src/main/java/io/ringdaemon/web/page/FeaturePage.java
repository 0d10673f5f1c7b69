package io.ringdaemon.web.page;

import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.health.Wording;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The page of a {@link Feature}, or of one of its items. One template shows them all, so a feature
 * needs no HTML. An open page updates itself.
 *
 * @param subject what the page is about, in a sentence or two
 * @param findings the worst is the headline
 * @param tiles up to four figures
 */
public record FeaturePage(
    Feature.Summary feature,
    String subject,
    List<Finding> findings,
    List<Tile> tiles,
    List<Table<?>> tables,
    Optional<Item> item) {
  /** Shorter tables need no search. */
  private static final int SEARCH_FROM = 11;

  /**
   * What the page of one item has besides.
   *
   * @param parent the item that it belongs to
   * @param actions only operators see them
   */
  public record Item(
      String name,
      Address address,
      Optional<Item> parent,
      List<Table.Action> actions,
      List<Output> outputs,
      Timeline timeline) {
    public Item(String name, Address address) {
      this(name, address, Optional.empty(), List.of(), List.of(), Timeline.NONE);
    }

    /** An item that belongs to this one. */
    public Item child(String name, Address address, List<Output> outputs) {
      return new Item(name, address, Optional.of(this), List.of(), outputs, Timeline.NONE);
    }
  }

  /**
   * Text as it is, such as what a program has printed. {@code text} may be empty; then {@code note}
   * says why.
   */
  public record Output(String title, String note, String text) {}

  /** What the template shows. {@code search} is empty if the page offers none. */
  public record View(
      Frame frame,
      FeaturePage page,
      Address address,
      List<Table.Action> actions,
      Optional<String> search,
      List<Table.View> tables) {
    /** The page that says more about a finding; empty if there is none, or it is this one. */
    public String details(Finding finding) {
      String href = finding.details().href();
      return href.equals(address.href()) ? "" : href;
    }
  }

  public FeaturePage {
    findings = findings.stream().sorted(Comparator.comparing(Finding::level).reversed()).toList();
  }

  public FeaturePage(
      Feature.Summary feature,
      String subject,
      List<Finding> findings,
      List<Tile> tiles,
      List<Table<?>> tables) {
    this(feature, subject, findings, tiles, tables, Optional.empty());
  }

  /** The problems of a feature, or the sentence {@code well} if it has none. */
  public static List<Finding> problemsOr(Feature.Summary feature, String well) {
    return feature.problems().isEmpty()
        ? List.of(Finding.banner(Finding.Level.WELL, "", well, "", ""))
        : feature.problems();
  }

  /** The same page, with a warning first if there is a reason {@code why} it may be out of date. */
  public FeaturePage outdated(Optional<String> why) {
    List<Finding> all = new ArrayList<>(findings);
    why.ifPresent(
        text -> {
          all.removeIf(it -> it.level() == Finding.Level.WELL);
          all.add(
              0,
              Finding.banner(
                  Finding.Level.WARNING,
                  "old copy",
                  text,
                  "Later changes are missing here.",
                  "Ask another daemon."));
        });
    return new FeaturePage(feature, subject, all, tiles, tables, item);
  }

  /** Renders the page; with {@code ?q=} only the rows that contain a text. */
  public Response render(DaemonState state, Request request) {
    PageData data = PageData.of(state.snapshot(), request);
    String search = request.query().text("q");
    String alarm = findings.isEmpty() ? "" : findings.get(0).tag();
    String heading = item.map(it -> Wording.shown(it.name)).orElse(feature.title());
    Address address = item.map(Item::address).orElse(new Address(feature.path()));
    Address shown = address.with("q", search);
    for (Table<?> table : tables) {
      shown = shown.with(table.pageField(), request.query().text(table.pageField()));
    }
    List<Table.View> views = new ArrayList<>();
    for (Table<?> table : tables) {
      views.add(table.view(shown));
    }
    boolean searchable =
        !search.isEmpty() || tables.stream().anyMatch(it -> it.size() >= SEARCH_FROM);
    View view =
        new View(
            Frame.of(data, feature.path(), heading, alarm).at(shown.href()),
            this,
            address,
            item.map(Item::actions).orElse(List.of()),
            searchable ? Optional.of(search) : Optional.empty(),
            views);
    return PageRoutes.renewed(request, Response.html(200, Templates.render(data, "feature", view)));
  }

  /** The answer to a {@link Table.Action} that was executed: the browser loads the page again. */
  public static Response again() {
    return Response.empty(302).with("Location", "#");
  }
}
